// The relay with real sockets and files: its commands, its journal, and what survives when it is killed.

import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { register } from "../../../control-plane/cli/commands/relay.node.ts";
import { Backlog } from "../../../control-plane/relay/backlog.ts";
import type { Health } from "../../../control-plane/relay/health.ts";
import { ageOfJournal, Journal, readJournal } from "../../../control-plane/relay/journal.node.ts";
import type { RelayEvent } from "../../../control-plane/relay/log.ts";
import { readListen } from "../../../control-plane/relay/options.node.ts";
import type { Purge } from "../../../control-plane/relay/purge-forms.ts";
import { type RelayOptions, startRelay } from "../../../control-plane/relay/relay.node.ts";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { ROOT } from "../../tidy/source-tree.ts";
import { FakeApi, problemReply, type Reply } from "../cli/fake-api.ts";
import { runCommand } from "../cli/run-command.ts";
import { PurgeApi } from "./purge-api.ts";

const purgeOf = (path: string | number, host = "a.test"): string => `PURGE /${path} HTTP/1.1\r\nHost: ${host}\r\n\r\n`;
const statusesIn = (responses: string): number[] =>
  [...responses.matchAll(/^HTTP\/1\.1 (\d+)/gm)].map(([, status]) => Number(status));
/** Sends all requests at once, closes its side, and returns the statuses. */
const send = async (port: number, ...requests: readonly string[]): Promise<number[]> =>
  statusesIn(await text(connect(port, "127.0.0.1").end(requests.join(""))));
const until = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 60_000 });

async function surroundings() {
  const [purges, server] = [new PurgeApi(), new FakeApi()];
  const network = { isUp: true };
  const api = await server.start(({ body }) => (network.isUp ? purges.respond(body) : "hang up"));
  const state = mkdtempSync(join(tmpdir(), "meridian-relay-"));
  onTestFinished(() => {
    server.stop();
    rmSync(state, { recursive: true, force: true });
  });
  const events: RelayEvent[] = [];
  const start = (port = 0, more: Partial<RelayOptions> = {}) =>
    startRelay({
      ...{ listen: { host: "127.0.0.1", port }, endpoint: { api, token: "t" }, sites: [], state },
      log: (event) => events.push(event),
      checkMillis: 60_000,
      ...more,
    });
  /** The options for an API that sends this response to every request. */
  const respondingWith = ({ status, body, headers }: Reply): Partial<RelayOptions> => {
    const content = typeof body === "string" ? body : JSON.stringify(body);
    return { endpoint: { api, token: "t", fetch: async () => new Response(content, { status, headers }) } };
  };
  const journal = (): string => join(state, readdirSync(state)[0] as string);
  return { purges, server, network, api, state, events, start, respondingWith, journal };
}

test("pipelined requests get their responses in order, and a refused one does not affect the others", async () => {
  const { start, purges, events, journal } = await surroundings();
  const relay = await start();
  const ban = (tags: string): string => `BAN / HTTP/1.1\r\nCache-Tags: ${tags}\r\n\r\n`;
  expect(await send(relay.address.port, purgeOf(1), ban("a.*"), ban("a|b"))).toEqual([200, 400, 200]);
  await relay.stop();
  expect(purges.purged).toEqual(["url //a.test/1", "tag a", "tag b"]);
  expect(events.map(({ kind }) => kind)).toEqual(["listening", "refused", "purged", "purged", "stopped"]);
  expect(readFileSync(journal(), "utf8")).toBe("");
});

test("a purge in the body of a web page's POST is not carried out", async () => {
  const { start, purges } = await surroundings();
  const relay = await start();
  const post = `POST / HTTP/1.1\r\nContent-Type: text/plain\r\nContent-Length: ${purgeOf(1).length}\r\n\r\n`;
  expect(await send(relay.address.port, post, purgeOf(1))).toEqual([400]);
  await relay.stop();
  expect(purges.purged).toEqual([]);
});

test("a flood of refused requests is counted instead of logged", async () => {
  const { start, events } = await surroundings();
  const relay = await start();
  await send(relay.address.port, "GET / HTTP/1.1\r\n\r\n".repeat(1_000));
  await relay.stop();
  const omitted = events.map((event) => Number(/^(\d+) lines were omitted/.exec(event.text)?.[1] ?? 0));
  expect(events.length).toBeLessThan(200);
  expect(omitted.reduce((a, b) => a + b) + events.filter(({ kind }) => kind === "refused").length).toBe(1_000);
});

test("a purge that the token may not make is sent after a restart with a better one", async () => {
  const { start, purges } = await surroundings();
  purges.limits = { hosts: ["a.test"] };
  const first = await start();
  await send(first.address.port, purgeOf(1, "b.test"), purgeOf(2));
  await first.stop();
  purges.limits = {};
  await (await start(first.address.port)).stop();
  expect(purges.purged).toEqual(["url //a.test/2", "url //b.test/1"]);
});

test("purges that a limited token may not make apply to --site after a restart with it", async () => {
  const { start, purges } = await surroundings();
  purges.limits = { hosts: ["a.test"] };
  const first = await start();
  await send(first.address.port, purgeOf(1, "origin.test"));
  await first.stop();
  expect(purges.purged).toEqual([]);
  await (await start(first.address.port, { sites: ["a.test"] })).stop();
  expect(purges.purged).toEqual(["url //a.test/1"]);
});

test("a whole-site purge at the end of a journal of release 0.7.0 is sent first, and instead of what it covers", async () => {
  const { start, purges, journal } = await surroundings();
  purges.limits = { hosts: ["a.test"], tags: ["a"] };
  const first = await start();
  await first.stop();
  writeFileSync(journal(), "hard tag a\nhard url //a.test/1\nsoft url //a.test/2\nhard everything\n");
  await (await start(first.address.port, { sites: ["a.test"] })).stop();
  expect([purges.purged, readFileSync(journal(), "utf8")]).toEqual([["prefix //a.test/", "tag a"], ""]);
});

test.each(["token-missing", "token-unknown", "token-expired", "scope-missing"] as const)(
  "after %s the relay does not start, frees its address, and leaves its journal as it is",
  async (code) => {
    const { start, respondingWith, journal, purges } = await surroundings();
    const first = await start();
    await first.stop();
    const content = "hard url //a.test/1\nhard url //a.test/1\n";
    writeFileSync(journal(), content);
    const refused = start(first.address.port, { ...respondingWith(problemReply(code, "no")), sites: ["b.test"] });
    await expect(refused).rejects.toThrow(`the control API refuses the token (${code}): no. Give a valid token`);
    expect(readFileSync(journal(), "utf8")).toBe(content);
    await (await start(first.address.port)).stop();
    expect(purges.purged).toEqual(["url //a.test/1"]);
  },
);

test("a token for other hosts than all of --site does not start the relay", async () => {
  const { start, purges } = await surroundings();
  purges.limits = { hosts: ["b.test", "*.a.test"] };
  await expect(start(0, { sites: ["a.test", "c.test", "a.test"] })).rejects.toThrow(
    "the token may purge nothing on a.test, c.test: the token is limited to b.test, *.a.test.",
  );
});

test.each<[PurgeApi["limits"], string[], string | undefined]>([
  [{}, [], undefined],
  [{}, ["a.test"], undefined],
  [{ hosts: ["a.test"] }, [], undefined],
  [{ hosts: ["a.test"] }, ["a.test:8443"], undefined],
  [{ hosts: ["a.test"] }, ["a.test", "b.test"], "b.test"],
  [{ prefixes: ["//a.test/wiki"] }, ["a.test"], "a.test"],
  [{ hosts: ["b.test"], tags: ["node"] }, ["a.test"], "a.test"],
])("a token limited to %j starts a relay for %j, and its check purges nothing", async (limits, sites, outside) => {
  const { start, purges, events } = await surroundings();
  purges.limits = limits;
  await (await start(0, { sites })).stop();
  const warnings = events.slice(1, -1).map((event) => event.text.split(":")[0]);
  expect(warnings).toEqual(outside === undefined ? [] : [`The token may not purge all of ${outside}`]);
  expect(purges.purged).toEqual([]);
});

test.each<[string, Reply]>([
  ["a proxy's 502", { status: 502, body: "<h1>Bad gateway</h1>" }],
  ["a proxy's 401", { status: 401, body: { code: "token-unknown" } }],
  ["a firewall's 403", { status: 403, body: "<h1>Blocked</h1>" }],
  ["a maintenance page", { status: 200, body: "<h1>Back soon</h1>" }],
  ["a redirect", { status: 302, body: "", headers: { location: "/login" } }],
  ["an API without hubs", problemReply("tokens-unverifiable", "no hub")],
  ["a rate limit", problemReply("too-many-requests", "wait")],
])("after %s the relay starts, and warns below its first line", async (_, reply) => {
  const { start, respondingWith, events } = await surroundings();
  await (await start(0, respondingWith(reply))).stop();
  expect(events.map(({ kind }) => kind)).toEqual(["listening", "warning", "stopped"]);
  expect(events[1]?.text).toContain("The token could not be checked");
});

test("an API that never responds to the check does not stop the start, and a purge that arrives meanwhile is retained", async () => {
  const { start, api, purges } = await surroundings();
  const first = await start();
  await first.stop();
  let statuses: Promise<number[]> | undefined;
  const silentOnce: RelayOptions["endpoint"]["fetch"] = async (url, request) => {
    if (statuses !== undefined) return fetch(url, request);
    statuses = send(first.address.port, purgeOf(1));
    await once(request.signal, "abort");
    throw request.signal.reason;
  };
  const relay = await start(first.address.port, { endpoint: { api, token: "t", fetch: silentOnce }, checkMillis: 1 });
  expect(await statuses).toEqual([200]);
  await relay.stop();
  expect(purges.purged).toEqual(["url //a.test/1"]);
});

test("the health check is 200 during an outage, and has the queue's size and its age from before a restart", async () => {
  const { start, journal, network, events } = await surroundings();
  const health = async (port: number) => {
    const response = await fetch(`http://127.0.0.1:${port}/healthz`);
    expect([response.status, response.headers.get("content-type")]).toEqual([200, "application/json"]);
    return (await response.json()) as Health;
  };
  const first = await start();
  const { port } = first.address;
  expect(await health(port)).toEqual({ unsent: 0, oldestUnsentSeconds: 0, refused: 0 });
  await first.stop();
  expect(events.map(({ kind }) => kind)).toEqual(["listening", "stopped"]);

  writeFileSync(journal(), "hard url //a.test/1\n");
  const anHourAgo = new Date(Date.now() - 3_600_500);
  utimesSync(journal(), anHourAgo, anHourAgo);
  network.isUp = false;
  const second = await start(port);
  await send(port, purgeOf(2));
  const { unsent, oldestUnsentSeconds } = await health(port);
  expect([unsent, Math.floor(oldestUnsentSeconds / 3_600)]).toEqual([2, 1]);
  // The next start reads this, both after a crash and after a stop.
  expect(ageOfJournal(journal())).toBeGreaterThan(3_600_000);
  await second.stop();
  expect(ageOfJournal(journal())).toBeGreaterThan(3_600_000);
}, 60_000);

test.each([
  ["HEAD /healthz HTTP/1.0", 200, []],
  ["GET /healthz?probe=1 HTTP/1.1\r\nHost: relay.default.svc", 200, []],
  ["GET /healthz HTTP/1.1\r\nOrigin: http://page.test", 403, []],
  ["GET /healthz HTTP/1.1\r\nSec-Fetch-Site: cross-site", 403, []],
  ["GET /healthz HTTP/1.1\r\nReferer: http://page.test/", 405, []],
  ["GET /health HTTP/1.1\r\nHost: a.test\r\nCache-Control: no-cache", 405, []],
  ["GET http://a.test/healthz HTTP/1.1", 405, []],
  ["PURGE /healthz HTTP/1.1\r\nHost: a.test", 200, ["url //a.test/healthz"]],
])("beside the health check, %j gets %i and purges %j", async (head, status, purged) => {
  const { start, purges } = await surroundings();
  const relay = await start();
  expect(await send(relay.address.port, `${head}\r\n\r\n`)).toEqual([status]);
  await relay.stop();
  expect(purges.purged).toEqual(purged);
});

test.each([
  ["half a line is ignored", "hard url //a.test/1\nhard url //a.te", ["url //a.test/1"]],
  ["a damaged line purges the site", "\0\0\0\nhard tag a\n", ["prefix //a.test/", "tag a"]],
])("in the journal, %s", async (_, content, purged) => {
  const { start, purges, journal } = await surroundings();
  const first = await start();
  await first.stop();
  appendFileSync(journal(), content);
  await (await start(first.address.port, { sites: ["a.test"] })).stop();
  expect(purges.purged).toEqual(purged);
});

test("a purge that cannot be stored gets 503, and is still sent", async () => {
  const { start, purges, journal } = await surroundings();
  const relay = await start();
  const file = journal();
  rmSync(file);
  mkdirSync(file);
  expect(await send(relay.address.port, purgeOf(1))).toEqual([503]);
  rmSync(file, { recursive: true });
  expect(await send(relay.address.port, purgeOf(2))).toEqual([200]);
  await relay.stop();
  expect(purges.purged).toEqual(["url //a.test/1", "url //a.test/2"]);
});

test("a URL that is purged again and again during an outage does not fill the disk", async () => {
  const file = join((await surroundings()).state, "journal");
  const purge: Purge = { scope: { kind: "url", url: `//a.test/${"a".repeat(1_000)}` }, severity: "soft" };
  const journal = new Journal(file, new Backlog(() => [], [purge]));
  for (let round = 0; round < 30; round += 1) journal.append(Array(100).fill(purge));
  expect(statSync(file).size).toBeLessThan(1.2 * 2 ** 20);
  expect(readJournal(file)).toMatchObject({ damaged: 0, purges: expect.arrayContaining([purge]) });
});

test("a second relay at the same address fails before it touches the journal", async () => {
  const { start, journal } = await surroundings();
  const relay = await start();
  const before = statSync(journal()).ino;
  await expect(start(relay.address.port)).rejects.toThrow(/cannot listen on 127\.0\.0\.1:\d+: .*EADDRINUSE/);
  expect(statSync(journal()).ino).toBe(before);
  await relay.stop();
});

test("a relay without a usable folder does not start", async () => {
  const { start, state } = await surroundings();
  writeFileSync(join(state, "file"), "");
  await expect(start(0, { state: join(state, "file") })).rejects.toThrow(/cannot keep unsent purges.*--state/);
});

test("the relay listens on loopback unless a host is given", () => {
  expect(["6081", ":6081", "[::]:6081", "10.0.0.7:6081"].map((each) => readListen(each).host)).toEqual([
    ...["127.0.0.1", "127.0.0.1", "::", "10.0.0.7"],
  ]);
});

test("`meridian relay` sends its token, purges on --site, and logs the receipt", async () => {
  const { api, state, server, purges } = await surroundings();
  let port = 0;
  const run = await runCommand(register, ["relay", "--listen", "0", "--site", "https://shop.test", "--json"], {
    environment: { MERIDIAN_API: api, MERIDIAN_TOKEN: "secret", XDG_STATE_HOME: state },
    onOut: (line) => {
      port ||= readListen(JSON.parse(line).address).port;
    },
    interrupt: (interrupt) => void send(port, purgeOf(1)).then(interrupt),
  });
  expect([run.exit, server.requests[0]?.token, purges.purged]).toEqual([0, "Bearer secret", ["url //shop.test/1"]]);
  expect(JSON.parse(run.out.split("\n").find((line) => line.includes('"purged"')) ?? "")).toMatchObject({
    kind: "purged",
    receipt: { id: "weur.k3f9x2.17" },
  });
  expect(readdirSync(join(state, "meridian"))).toEqual([`relay-127.0.0.1-${port}.txt`]);
});

test.each([
  [["--listen", "127.0.0.1"], "--listen takes"],
  [["--listen", "127.0.0.1:70000"], "--listen takes"],
  [["--site", "https://shop.test/blog"], "--site takes"],
  [["--api", "https://control.test"], "give a token"],
])("`meridian relay` with %j is a usage error", async (options, message) => {
  expect(await runCommand(register, ["relay", ...options])).toMatchObject({
    exit: 2,
    err: expect.stringContaining(message),
  });
});

test("killing the relay during 10,000 purges loses none that it has acknowledged", async () => {
  const { api, state, purges, network } = await surroundings();
  // The system may give away a port that it has chosen, while the relay is down.
  const port = await freeFrontDoor();
  const launch = async () => {
    const options = ["--listen", String(port), "--state", state, "--api", api, "--token", "t", "--json"];
    const child = spawn(process.execPath, [`${ROOT}control-plane/relay/main.node.ts`, ...options]);
    onTestFinished(() => void child.kill("SIGKILL"));
    const [line] = await once(createInterface(child.stdout), "line");
    expect(readListen(JSON.parse(line).address).port).toBe(port);
    return child;
  };
  const acknowledged: string[] = [];
  /** Keeps up to 200 requests under way, and kills the relay when it has responded to this many in all. */
  const purgeUntilKilled = async (total: number, name: string): Promise<void> => {
    const child = await launch();
    const socket = connect(port, "127.0.0.1").on("error", () => undefined);
    const closed = new Promise((resolve) => socket.on("close", resolve));
    let sent = 0;
    const sendOne = (): boolean => socket.write(purgeOf(`${name}-${sent++}`));
    while (sent < 200) sendOne();
    createInterface(socket)
      .on("error", () => undefined)
      .on("line", (line) => {
        if (!line.startsWith("Queued: ")) return;
        if (acknowledged.push(`url ${line.slice("Queued: ".length)}`) === total) child.kill("SIGKILL");
        else if (acknowledged.length < total) sendOne();
      });
    await Promise.all([closed, once(child, "exit")]);
  };

  await purgeUntilKilled(3_000, "first");
  network.isUp = false;
  await purgeUntilKilled(6_000, "outage");
  network.isUp = true;
  await purgeUntilKilled(10_000, "third");
  await launch();
  expect(acknowledged.length).toBeGreaterThanOrEqual(10_000);
  await until(() => {
    const purged = new Set(purges.purged);
    expect(acknowledged.filter((key) => !purged.has(key)).length).toBe(0);
  });
}, 120_000);
