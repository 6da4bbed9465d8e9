// `meridian tail` against a fake API: its request, its lines, and how it continues.

import { expect, it } from "vitest";
import type { TailEvent } from "../../../../control-plane/api/observe/tail.ts";
import { register } from "../../../../control-plane/cli/commands/tail.node.ts";
import { apiForEachTest, problemReply } from "../fake-api.ts";
import { runCommand } from "../run-command.ts";

const api = apiForEachTest();

const REQUEST: TailEvent = {
  kind: "request",
  region: "apac",
  at: "2026-11-20T10:15:00.120Z",
  requestId: "r",
  method: "GET",
  host: "shop.example",
  path: "/a?b",
  status: 200,
  outcome: "hit",
  route: "all",
  tookMillis: 4,
  client: "203.0.113.0/24",
  country: "JP",
};
const LISTENING: TailEvent = { kind: "listening", regions: ["apac", "weur"], silent: ["weur"] };
const stream = (...lines: readonly TailEvent[]) => ({
  status: 200,
  body: lines.map((line) => `${JSON.stringify(line)}\n`).join(""),
});

it("prints aligned lines, what is not shown, and regions that do not respond", async () => {
  const slow = { ...REQUEST, status: 502, outcome: "revalidated", cause: "expired", tookMillis: 1234, method: "POST" };
  const omitted: TailEvent = { kind: "omitted", region: "apac", omitted: 1_998, shown: 2 };
  const address = await api.start(() => stream(LISTENING, REQUEST, slow, { kind: "quiet" }, omitted));
  const run = await runCommand(register, ["tail", "--status", "5xx", "--method", "get,post", "--api", address]);
  // The stream ends without saying where to continue, as it does when its token is revoked.
  expect(run).toMatchObject({ exit: 3, err: expect.stringContaining("The API has ended the stream") });
  expect(Object.fromEntries(new URL(api.requests[0]?.url ?? "", "http://h").searchParams)).toEqual({
    status: "5xx",
    method: "GET,POST",
  });
  expect(run.err).toContain("Listening to requests in apac, weur.");
  expect(run.out.split("\n")).toEqual([
    "weur does not respond: its requests are not shown",
    "10:15:00.120  apac  200  hit             4 ms  GET   shop.example/a?b  203.0.113.0/24 JP",
    "10:15:00.120  apac  502  revalidated   1.23 s  POST  shop.example/a?b  203.0.113.0/24 JP  expired",
    "apac: 1,998 more requests are not shown (sample: 0.1 %)",
  ]);
});

it("says where a hit was served", async () => {
  const address = await api.start(() => stream({ ...REQUEST, hitFrom: "edge" }, { ...REQUEST, hitFrom: "confirmed" }));
  const { out } = await runCommand(register, ["tail", "--api", address]);
  expect(out).toMatch(/JP {2}at the edge\n.*JP {2}at the edge, confirmed$/);
});

it("hides optional columns in a narrow terminal, and keeps a long URL whole", async () => {
  const path = "/a/rather/long/path/of/an/article-about-brewing";
  const miss = { ...REQUEST, path, outcome: "miss", cause: "new" };
  const address = await api.start(() => stream({ ...LISTENING, silent: [] }, { ...REQUEST, hitFrom: "edge" }, miss));
  const narrow = await runCommand(register, ["tail", "--api", address], { columns: 80 });
  expect(narrow.err).toContain("Hidden columns: client, hit tier.");
  expect(narrow.out.split("\n")).toEqual([
    "10:15:00 apac 200 hit            4 ms GET   shop.example/a?b",
    "10:15:00 apac 200 miss           4 ms GET ",
    `    shop.example${path}  new`,
  ]);
  const wide = await runCommand(register, ["tail", "--api", address], { columns: 120 });
  expect(wide.out).toContain("shop.example/a?b  203.0.113.0/24 JP  at the edge\n");
  expect(wide.err).not.toContain("Hidden");
});

it("continues where a stream has ended, and stops after the given number of requests", async () => {
  const address = await api.start((_, count) => stream(LISTENING, REQUEST, { kind: "ended", after: `end ${count}` }));
  const run = await runCommand(register, ["tail", "--count", "3", "--json", "--api", address]);
  const after = api.requests.map(({ url }) => new URL(url, "http://h").searchParams.get("after"));
  expect(after).toEqual([null, "end 1", "end 2"]);
  const lines = run.out.split("\n").map((line) => JSON.parse(line) as TailEvent);
  expect(lines.filter(({ kind }) => kind === "request")).toEqual([REQUEST, REQUEST, REQUEST]);
});

it("requests a lost stream again, and fails if the API never responded", async () => {
  const ended: TailEvent = { kind: "ended", after: "end" };
  const replies = [stream(LISTENING, REQUEST, ended), "hang up", stream(LISTENING, REQUEST)] as const;
  const address = await api.start((_, count) => replies[count - 1] ?? "hang up");
  const run = await runCommand(register, ["tail", "--count", "2", "--api", address]);
  expect(run).toMatchObject({ exit: 0, err: expect.stringContaining("The connection was lost.") });
  expect(await runCommand(register, ["tail", "--api", address])).toMatchObject({ exit: 1 });
  expect(api.requests).toHaveLength(4);
});

it("prints only lines about requests and regions as JSON", async () => {
  const address = await api.start(() => stream(LISTENING, { kind: "quiet" }, REQUEST));
  const { out } = await runCommand(register, ["tail", "--json", "--api", address]);
  expect(out.split("\n").map((line) => JSON.parse(line).kind)).toEqual(["listening", "request"]);
});

it("fails with the API's reason", async () => {
  const address = await api.start(() => problemReply("malformed-query", "status: must be statuses"));
  const run = await runCommand(register, ["tail", "--status", "x", "--api", address]);
  expect(run).toMatchObject({ exit: 2, err: expect.stringContaining("must be statuses") });
});
