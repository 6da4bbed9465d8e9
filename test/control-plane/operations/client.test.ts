// The API client: the responses that it accepts, its advice after failures, and the tokens that it sends. The most
// important invariant: the local admin token never leaves this machine.

import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { Command } from "commander";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { isLoopback } from "../../../config/runtime/url/loopback.ts";
import { type ApiRoute, json } from "../../../control-plane/api/route.ts";
import { ROUTES } from "../../../control-plane/api/routes.ts";
import { connect } from "../../../control-plane/cli/common-options.node.ts";
import { processTerminal } from "../../../control-plane/cli/terminal.node.ts";
import { ApiClient } from "../../../control-plane/operations/client.node.ts";
import { type CommandFailure, describeFailure } from "../../../control-plane/operations/failure.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import { apiForEachTest, type FakeApi, problemReply } from "../cli/fake-api.ts";

const schema = z.strictObject({ n: z.number(), inner: z.strictObject({ m: z.number() }).optional() });
const route = {
  method: "get",
  path: "/v1/x",
  summary: "",
  access: "public",
  responses: { 200: json(schema, ""), 202: json(schema, "") },
  problems: [],
} as const satisfies ApiRoute;
const api = apiForEachTest();

const call = async (respond: Parameters<FakeApi["start"]>[0], token?: string) => {
  const client = new ApiClient(await api.start(respond), token);
  const result = await client.call(route, {});
  await client.close();
  return result;
};

describe("a response", () => {
  it("is returned as a validated value with its status", async () => {
    expect(await call(() => ({ status: 202, body: { n: 1 } }))).toEqual({
      kind: "response",
      value: { n: 1 },
      status: 202,
    });
  });
  it("may have fields of a later version, at any depth", async () => {
    const body = { n: 1, more: true, inner: { m: 2, more: [] } };
    expect(await call(() => ({ status: 200, body }))).toMatchObject({
      kind: "response",
      value: { n: 1, inner: { m: 2 } },
    });
  });
  it.each([
    ["lacks a field", { status: 200, body: { more: true } }],
    ["has a field of another type", { status: 200, body: { n: "1" } }],
    ["is no JSON", { status: 200, body: "<html>" }],
    ["is an error that is no problem", { status: 502, body: { error: "bad gateway" } }],
  ])("that %s is recognised as not the API's", async (_name, reply) => {
    expect(await call(() => reply)).toMatchObject({ kind: "failed", failure: { kind: "not-the-api" } });
  });
  it("with a status that the route lacks is recognised as not the API's", async () => {
    expect(await call(() => ({ status: 201, body: { n: 1 } }))).toMatchObject({
      failure: { kind: "not-the-api", status: 201 },
    });
  });
  it("is requested without a token if there is none", async () => {
    await call(() => ({ status: 200, body: { n: 1 } }));
    expect(api.requests[0]?.token).toBeUndefined();
  });
});

describe("a call", () => {
  it("puts the route's parameters into the path, and given values into the query", async () => {
    const client = new ApiClient(await api.start(() => ({ status: 200, body: {} })), "t");
    await client.call(ROUTES.receipt, { parameters: { id: "a/b?c" } });
    await client.call(ROUTES.purges, { query: { limit: "5", state: "partial", cursor: undefined } });
    await client.call(ROUTES.purge, { query: { via: "weur" }, body: { tags: ["a"] } });
    await client.close();
    expect(api.requests.map(({ method, url }) => `${method} ${url}`)).toEqual([
      "GET /v1/purges/a%2Fb%3Fc",
      "GET /v1/purges?limit=5&state=partial",
      "POST /v1/purges?via=weur",
    ]);
    expect(api.requests.map(({ body }) => body)).toEqual([undefined, undefined, { tags: ["a"] }]);
  });

  it("does not compile with missing or unknown arguments", () => {
    const client = new ApiClient("http://127.0.0.1:1", undefined);
    const wrong = () => [
      // @ts-expect-error the route has a parameter
      client.call(ROUTES.receipt, {}),
      // @ts-expect-error the route has no such state
      client.call(ROUTES.purges, { query: { state: "done" } }),
      // @ts-expect-error a purge has no such member
      client.call(ROUTES.purge, { query: {}, body: { tag: "a" } }),
      // @ts-expect-error the route answers with a region
      client.call(ROUTES.drain, { parameters: { id: "weur" } }, { as: schema }),
      // @ts-expect-error the route answers with one value, not with lines
      client.follow(ROUTES.stats, {}, 1, () => "more"),
    ];
    expect(wrong).toBeTypeOf("function");
  });

  it.each(Object.values(ROUTES))("has a parameter for each that is in the path $path", (route: ApiRoute) => {
    const named = [...route.path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name);
    expect(Object.keys(route.parameters?.shape ?? {})).toEqual(named);
  });
});

describe("a failure gives advice", () => {
  const told = (failure: CommandFailure) => describeFailure(failure).join("\n");

  it.each([
    ["ECONNREFUSED", "npx meridian up"],
    ["UND_ERR_HEADERS_TIMEOUT", "another region's API"],
    ["ENOTFOUND", "Check --api"],
    ["EPIPE", "broken (EPIPE)"],
  ])("after %s", (code, hint) => {
    expect(told({ kind: "unreachable", api: "http://h", code, detail: "broken" })).toContain(hint);
  });

  it("after a server's silence, to a call and to a stream", async () => {
    const silent = createServer((socket) => socket.resume()).listen(0, "127.0.0.1");
    await once(silent, "listening");
    const client = new ApiClient(`http://127.0.0.1:${(silent.address() as AddressInfo).port}`, undefined);
    const result = await client.call(route, {}, { timeoutMillis: 20 });
    const broken = await client.follow(ROUTES.tail, { query: {} }, 20, () => "more");
    await client.close();
    silent.close();
    expect(result.kind === "failed" && told(result.failure)).toContain("did not respond in time");
    expect(broken && told(broken)).toContain("did not respond in time");
  });

  it("after 401, with and without a token", async () => {
    const refuse = () => problemReply("token-missing", "send one");
    const without = await call(refuse);
    if (without.kind !== "failed") throw new Error("it should have failed");
    expect(told(without.failure)).toContain("--token or MERIDIAN_TOKEN");
    api.stop();
    const given = await call(refuse, "wrong");
    if (given.kind !== "failed") throw new Error("it should have failed");
    expect(told(given.failure)).toContain("For a deployment, set MERIDIAN_TOKEN");
    expect(told(given.failure)).toContain("Create another with: npx meridian token create");
  });

  it("after 403, naming the scope", async () => {
    const result = await call(() => problemReply("scope-missing", "this needs the scope regions"));
    if (result.kind !== "failed") throw new Error("it should have failed");
    expect(told(result.failure)).toContain("the scope regions");
  });
});

describe("a local file that is damaged", () => {
  const at = (name: string, text: string) => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, ".meridian"));
    writeFileSync(join(folder, ".meridian", name), text);
    return () => connect(new Command(), {}, { ...processTerminal(), folder, environment: {} });
  };

  it.each([
    ["run.json", "", "run.json is empty. Restart Meridian (npx meridian up), which replaces it"],
    ["run.json", '{"v":1,', "run.json is damaged (it is not valid JSON). Restart Meridian"],
    ["token", "\n", "token is empty: restart Meridian (npx meridian up), which creates a new one"],
  ])("is named with advice: %s containing %j", (name, text, words) => {
    expect(at(name, text)).toThrow(words);
  });
});

describe("the token", () => {
  const inFolder = () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, ".meridian"));
    writeFileSync(join(folder, ".meridian", "token"), "local-admin\n");
    return folder;
  };
  const tokenFor = async (address: string, folder: string, environment: Record<string, string> = {}) => {
    const client = connect(new Command(), { api: address }, { ...processTerminal(), folder, environment });
    await client.call(route, {});
    await client.close();
    return api.requests.at(-1)?.token;
  };

  it("is the local admin's for an API on this machine, found from any subfolder", async () => {
    const address = await api.start(() => ({ status: 200, body: { n: 1 } }));
    const folder = inFolder();
    mkdirSync(join(folder, "below"));
    expect(await tokenFor(address, join(folder, "below"))).toBe("Bearer local-admin");
  });

  it("is the environment's before the local admin's", async () => {
    const address = await api.start(() => ({ status: 200, body: { n: 1 } }));
    expect(await tokenFor(address, inFolder(), { MERIDIAN_TOKEN: "mine" })).toBe("Bearer mine");
  });

  it.each(["mine\n", "mine\r\n", " mine "])("is the same with white space around it: %j", async (token) => {
    const address = await api.start(() => ({ status: 200, body: { n: 1 } }));
    expect(await tokenFor(address, inFolder(), { MERIDIAN_TOKEN: token })).toBe("Bearer mine");
  });

  it.each([
    ["", "MERIDIAN_TOKEN is empty"],
    [" \n", "MERIDIAN_TOKEN is empty"],
    ["mi ne", "MERIDIAN_TOKEN contains characters that no token has"],
    ["mine\nmine", "MERIDIAN_TOKEN contains characters that no token has"],
    ["schlüssel", "MERIDIAN_TOKEN contains characters that no token has"],
  ])("is reported as the cause if it is %j, and nothing is sent", async (token, words) => {
    const address = await api.start(() => ({ status: 200, body: { n: 1 } }));
    const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
    const connecting = () =>
      connect(
        command,
        { api: address },
        { ...processTerminal(), folder: inFolder(), environment: { MERIDIAN_TOKEN: token } },
      );
    expect(connecting).toThrow(words);
    expect(() => connect(command, { api: address, token }, { ...processTerminal(), environment: {} })).toThrow(
      words.replace("MERIDIAN_TOKEN", "--token"),
    );
    expect(api.requests).toEqual([]);
  });

  it("is sent to the address in a variable, which must not be empty either", () => {
    const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
    const at = (MERIDIAN_API: string) =>
      connect(command, {}, { ...processTerminal(), environment: { MERIDIAN_API } }).api;
    expect(at("http://127.0.0.1:1\n")).toBe("http://127.0.0.1:1");
    expect(() => at("")).toThrow("MERIDIAN_API is empty");
    expect(() => at("cdn.example")).toThrow('MERIDIAN_API takes an http or https URL, not "cdn.example"');
  });

  it("is absent for an API elsewhere, even with a local installation", async () => {
    const address = await api.start(() => ({ status: 200, body: { n: 1 } }));
    // This address also reaches the run, but the run does not list it.
    expect(await tokenFor(address.replace("127.0.0.1", "0.0.0.0"), inFolder())).toBeUndefined();
    expect(api.requests).toHaveLength(1);
  });

  it.each([
    ["127.0.0.1", true],
    ["127.9.9.9", true],
    ["localhost", true],
    ["[::1]", true],
    ["127.0.0.1.example.com", false],
    ["localhost.example.com", false],
    ["cdn.example", false],
  ])("is the local admin's only for this machine: %s is it %s", (host, local) => {
    expect(isLoopback(host)).toBe(local);
  });
});
