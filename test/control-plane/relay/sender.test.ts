// The backlog and its sender, on a clock that only their pauses advance: batches, the rate, outages and refusals.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { scopeKey } from "../../../control-plane/purge/scope.ts";
import {
  Backlog,
  type Batch,
  keyOf,
  RELAY_BACKLOG_PURGES,
  RELAY_REFUSED_PURGES,
} from "../../../control-plane/relay/backlog.ts";
import type { RelayEvent } from "../../../control-plane/relay/log.ts";
import type { Purge } from "../../../control-plane/relay/purge-forms.ts";
import { Sender } from "../../../control-plane/relay/sender.node.ts";
import { widened } from "../../../control-plane/relay/sites.ts";
import { problemReply, type Reply } from "../cli/fake-api.ts";
import { PurgeApi } from "./purge-api.ts";

const url = (path: string | number, host = "a.test"): Purge => ({
  scope: { kind: "url", url: `//${host}/${path}` },
  severity: "hard",
});
const tag = (name: string, severity: Purge["severity"] = "hard"): Purge => ({
  scope: { kind: "tag", tag: name },
  severity,
});
const site = (severity: Purge["severity"] = "hard"): Purge => ({
  scope: { kind: "prefix", prefix: "//a.test/" },
  severity,
});
const urls = (count: number): Purge[] => Array.from({ length: count }, (_, index) => url(index));
const newBacklog = (purges: readonly Purge[]): Backlog =>
  new Backlog((scope) => widened({ given: [], api: "deployed", port: 1 }, scope), purges);

type Body = Record<string, unknown>;

/** A sender that stops after an hour. `intercept` may respond instead of the API, or throw. */
function world(purges: readonly Purge[], intercept: (body: Body, call: number) => Reply | undefined = () => undefined) {
  const [api, backlog, stop] = [new PurgeApi(), newBacklog(purges), new AbortController()];
  const calls: { readonly at: number; readonly body: Body }[] = [];
  const events: RelayEvent[] = [];
  let now = 0;
  const sender = new Sender({
    endpoint: {
      api: "http://api.test",
      fetch: async (_url, request) => {
        const body = JSON.parse(request.body ?? "");
        calls.push({ at: now, body });
        const reply = intercept(body, calls.length) ?? api.respond(body, now);
        return new Response(JSON.stringify(reply.body), { status: reply.status, headers: reply.headers });
      },
    },
    backlog,
    log: (event) => events.push(event),
    onProgress: () => undefined,
    now: () => epochMillis(now),
    pause: async (millis) => {
      now += millis;
      if (now > 3_600_000) stop.abort();
    },
    signal: stop.signal,
  });
  return { api, backlog, calls, events, sender };
}

test("waiting purges are sent once, in a batch for each kind and severity, and receipts are logged", async () => {
  const { sender, calls, events, backlog } = world([url(1), tag("a"), url(2), url(1), tag("b", "soft")]);
  await sender.drain();
  expect(calls.map(({ body }) => body)).toMatchObject([
    { urls: ["//a.test/1", "//a.test/2"], soft: false },
    { tags: ["a"], soft: false },
    { tags: ["b"], soft: true },
  ]);
  expect(events[0]?.text).toBe("Purge weur.k3f9x2.17 is applied: //a.test/1, //a.test/2");
  expect([backlog.all, backlog.characters]).toEqual([[], 0]);
});

test("a URL that arrives again while its purge is under way is purged again", async () => {
  const { sender, api, backlog } = world([url(1)], (_, call) => void (call === 1 && backlog.add([url(1)])));
  await sender.drain();
  expect(api.purged).toEqual(["url //a.test/1", "url //a.test/1"]);
});

test("more purges than a burst never exceed the API's rate", async () => {
  const { sender, api } = world(urls(30_000));
  await sender.drain();
  expect([api.purged.length, new Set(api.statuses)]).toEqual([30_000, new Set([200])]);
});

test("long URLs are sent in bodies that the API accepts", async () => {
  const { sender, calls, api } = world(Array.from({ length: 300 }, (_, index) => url(`${index}`.padEnd(8_000, "a"))));
  await sender.drain();
  expect(api.purged).toHaveLength(300);
  expect(Math.max(...calls.map(({ body }) => JSON.stringify(body).length))).toBeLessThan(2 ** 20);
});

test.each<[string, () => Reply]>([
  ["a lost connection", () => expect.unreachable()],
  ["a revoked token", () => problemReply("token-unknown", "revoked")],
  ["too few regions", () => problemReply("not-durable", "too few")],
  ["a proxy's error", () => ({ status: 502, body: "" })],
  ["another server's 200", () => ({ status: 200, body: { id: 1 } })],
])("after %s, the same purge is repeated until it has a receipt", async (_, failure) => {
  const { sender, calls, api, events } = world(urls(2), (_body, call) => (call <= 30 ? failure() : undefined));
  await sender.drain();
  expect(api.purged).toHaveLength(2);
  expect(new Set(calls.map(({ body }) => JSON.stringify(body))).size).toBe(1);
  expect(events.map(({ kind }) => kind)).toEqual([...Array(30).fill("failed"), "purged"]);
  expect((calls[30]?.at ?? 0) - (calls[29]?.at ?? 0)).toBe(10_000);
});

test("Retry-After is obeyed", async () => {
  const limited = { ...problemReply("too-many-requests", "wait"), headers: { "retry-after": "7" } };
  const { sender, calls } = world(urls(1), (_, call) => (call === 1 ? limited : undefined));
  await sender.drain();
  expect((calls[1]?.at ?? 0) - (calls[0]?.at ?? 0)).toBe(7_000);
});

test("what a limited token may not purge is logged and retained, and the rest is purged", async () => {
  const foreign = Array.from({ length: 50 }, (_, index) => url(index, "b.test"));
  const everything: Purge = { scope: { kind: "everything" }, severity: "hard" };
  const { sender, api, backlog, events } = world([tag("a"), everything, ...foreign, url(1)]);
  api.limits = { hosts: ["a.test"] };
  await sender.drain();
  expect(api.purged).toEqual(["url //a.test/1"]);
  expect([backlog.unsent, backlog.all]).toEqual([0, [everything, tag("a"), ...foreign]]);
  expect(backlog.refusedCount).toBe(52);
  expect(events[1]).toMatchObject({ kind: "failed", text: expect.stringMatching(/tag a.*the token is limited/) });
});

test.each<[string, Reply]>([
  ["a firewall", { status: 403, body: "blocked" }],
  ["an error of the API", problemReply("internal", "failed")],
])("a URL that always fails at %s blocks no other, and is not given up", async (_, failure) => {
  const isPoisoned = (body: Body): boolean => (body.urls as string[]).includes("//a.test/77");
  const { sender, api, backlog, calls } = world(urls(500), (body, call) => {
    if (call === 40) backlog.add([url("later")]);
    return isPoisoned(body) ? failure : undefined;
  });
  await sender.drain();
  expect(api.purged).toHaveLength(500);
  expect([backlog.unsent, backlog.all]).toEqual([1, [url(77)]]);
  expect(calls[40]).toMatchObject({ at: (calls[39]?.at ?? 0) + 100, body: { urls: ["//a.test/later"] } });
});

test("a full backlog keeps what it has, and widens new purges until those fill their room too", () => {
  const backlog = newBacklog(urls(RELAY_BACKLOG_PURGES - 1));
  const add = (purge: Purge): string => {
    const { kind, purges } = backlog.add([purge]);
    return [kind, ...purges.map(keyOf)].join(": ");
  };
  expect(add(url("last"))).toBe("added: hard url //a.test/last");
  expect(add(url("more"))).toBe("widened: hard prefix //a.test/");
  expect(add(tag("a"))).toBe("widened: hard everything");
  expect(add(url(5))).toBe("added: hard url //a.test/5");
  for (let host = 0; host < 998; host += 1) add(url("", `${host}.test`));
  expect(add(url("", "new.test"))).toBe("full");
  expect(add(url("again"))).toBe("widened: hard prefix //a.test/");
  expect(backlog.unsent).toBe(RELAY_BACKLOG_PURGES + 1_000);
});

test("the purge that replaces a full queue overtakes the batch that waits for the API, and nothing else is sent", async () => {
  const { sender, api, backlog, events } = world(urls(RELAY_BACKLOG_PURGES), (_, call) => {
    if (call === 3) backlog.add([url("more")]);
    return call <= 5 ? { status: 502, body: "" } : undefined;
  });
  await sender.drain();
  expect([api.purged, backlog.all, backlog.characters]).toEqual([["prefix //a.test/"], [], 0]);
  expect(events.at(-1)?.text).toContain("It covers 100000 more");
});

test.each<[string, Purge, Purge[], Purge[]]>([
  ["a site", site(), [url(1), { ...url(2), severity: "soft" }, site("soft")], [url(1, "a.test.b"), tag("a")]],
  ["a site, if it is soft,", site("soft"), [{ ...url(2), severity: "soft" }], [url(1)]],
  ["everything", { scope: { kind: "everything" }, severity: "hard" }, [url(1, "b.test"), tag("a"), site()], []],
])("a purge of %s replaces only the purges that it covers", async (_, wide, covered, others) => {
  const { sender, api } = world([...others, wide, ...covered]);
  await sender.drain();
  expect(api.purged).toEqual([wide, ...others].map(({ scope }) => scopeKey(scope)));
});

test("a purge that arrives, or arrives again, while that of its site is under way is still sent", async () => {
  const { sender, api, backlog } = world([url(1), url(2), site()], (_, call) => {
    return void (call === 1 && backlog.add([url(2), url(3)]));
  });
  await sender.drain();
  expect(api.purged).toEqual(["prefix //a.test/", "url //a.test/2", "url //a.test/3"]);
});

test("a failed batch that is younger than the purge of its site is not replaced by it", () => {
  const backlog = newBacklog([site()]);
  const next = (at: number): Batch => backlog.next(epochMillis(at)) ?? expect.unreachable();
  backlog.split(next(0), epochMillis(0));
  backlog.add([url(1)]);
  backlog.split(next(1), epochMillis(1));
  backlog.delivered(next(60_000));
  expect(backlog.all).toEqual([url(1)]);
});

test("a purge of a site that the token may not make replaces nothing", async () => {
  const { sender, api, backlog } = world([url("wiki/1"), site()]);
  api.limits = { prefixes: ["//a.test/wiki"] };
  await sender.drain();
  expect([api.purged, backlog.all]).toEqual([["url //a.test/wiki/1"], [site()]]);
});

test("purges of a site that keep arriving do not hold back the others", async () => {
  const { sender, api, backlog } = world([tag("a"), site()], (_, call) => void (call < 50 && backlog.add([site()])));
  await sender.drain();
  expect(api.purged.indexOf("tag a")).toBe(4);
});

test("the queue's age is that of its oldest unsent purge, through repetitions, batches and failures", () => {
  const [backlog, at] = [newBacklog([]), epochMillis];
  const next = (): Batch => backlog.next(at(50)) ?? expect.unreachable();
  const ages = [backlog.oldestAge(at(100))];
  const steps = [
    () => backlog.add([url(1), url(2)], at(10)),
    () => backlog.add([url(1), tag("a")], at(20)),
    () => backlog.split(next(), at(50)),
    () => backlog.delivered(next()),
    () => backlog.delivered(next()),
    () => backlog.delivered(next()),
  ];
  for (const step of steps) {
    step();
    ages.push(backlog.oldestAge(at(100)));
  }
  expect(ages).toEqual([0, 90, 90, 90, 90, 90, 0]);
});

test("refused purges cannot fill the backlog", () => {
  const backlog = newBacklog(urls(RELAY_REFUSED_PURGES + 3));
  const now = epochMillis(0);
  let dropped = 0;
  for (let batch = backlog.next(now); batch; batch = backlog.next(now))
    dropped += backlog.refused(batch, new Set(batch), now);
  expect([dropped, backlog.all.length, backlog.all[0]]).toEqual([3, RELAY_REFUSED_PURGES, url(3)]);
});
