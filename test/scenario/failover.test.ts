// A site with two origins, each a process that is killed and started again under steady load. Safe requests never fail,
// uploads arrive once, and the two copies' versions of a large object are never mixed.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import type { StatsResponse } from "../../control-plane/api/observe/stats.ts";
import {
  cacheStatusOf,
  type ReceivedResponse,
  type Running,
  startCdn,
  type VisitInit,
} from "../fixtures/cluster.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";

const MAIN = fileURLToPath(new URL("./failover/copy.node.ts", import.meta.url));

/** One copy of the site. */
class Copy {
  readonly name: string;
  readonly port: number;
  #process: ChildProcess | undefined;

  constructor(name: string, port: number) {
    this.name = name;
    this.port = port;
  }

  async start(): Promise<void> {
    const started = spawn(process.execPath, [MAIN, `${this.port}`, this.name], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    });
    this.#process = started;
    await once(started, "message");
  }

  async kill(): Promise<void> {
    const running = this.#process;
    this.#process = undefined;
    if (running?.exitCode !== null) return;
    const ended = once(running, "exit");
    running.kill("SIGKILL");
    await ended;
  }

  /** Its connections are still accepted, by the system. */
  pause(): void {
    this.#process?.kill("SIGSTOP");
  }

  async uploads(): Promise<number> {
    return Number(await (await fetch(`http://127.0.0.1:${this.port}/count`)).text());
  }
}

/** One for each test. Each has its own host and origins, because a breaker stays open until its next request. */
const SITES = 10;
// With such a timeout, no test passes by waiting for it.
const LIMITS = { breakerFailures: 3, breakerOpenSeconds: 1, headerTimeoutSeconds: 3600 };

let cdn: Running;
const unused: { readonly host: string; readonly a: Copy; readonly b: Copy }[] = [];
let host: string;
let a: Copy;
let b: Copy;

beforeAll(async () => {
  const firstPort = await freeFrontDoor();
  const origins: ConfigInput["origins"] = {};
  const routes: ConfigInput["routes"][number][] = [];
  for (let site = 0; site < SITES; site += 1) {
    const [a, b] = [new Copy("a", firstPort + 2 * site), new Copy("b", firstPort + 2 * site + 1)];
    const hosts = [`site-${site}.test`];
    unused.push({ host: `site-${site}.test`, a, b });
    Object.assign(origins, {
      [`a-${site}`]: { url: `http://127.0.0.1:${a.port}`, shield: "enam", backups: [`b-${site}`], ...LIMITS },
      [`b-${site}`]: { url: `http://127.0.0.1:${b.port}`, ...LIMITS },
      [`proven-${site}`]: { url: `http://127.0.0.1:${a.port}`, shadow: { origin: `new-${site}`, percent: 100 } },
      [`new-${site}`]: { url: `http://127.0.0.1:${b.port}` },
    });
    const origin = `a-${site}`;
    routes.push(
      { name: `own-${site}`, match: { hosts, paths: ["/own/*"] }, origin, mode: "bypass" },
      // A WebSocket's client cannot choose its Host.
      { name: `socket-${site}`, match: { paths: [`/${hosts[0]}/ws`] }, origin, mode: "bypass", websocket: true },
      { name: `tried-${site}`, match: { hosts, paths: ["/tried/*"] }, origin: `proven-${site}` },
      { name: `pages-${site}`, match: { hosts }, origin },
    );
  }
  cdn = await startCdn({ input: { origins, regions: { weur: {}, enam: {} }, routes } });
});
afterAll(() => cdn?.end());

beforeEach(async () => {
  const site = unused.shift();
  if (site === undefined) throw new Error("there are more tests than SITES");
  ({ host, a, b } = site);
  await Promise.all([a.start(), b.start()]);
});
afterEach(() => Promise.all([a?.kill(), b?.kill()]));

/** A request for the test's site, by a visitor in Germany. */
const visit = (path: string, options: VisitInit = {}): Promise<ReceivedResponse> =>
  cdn.visit(path, "DE", { ...options, headers: { ...options.headers, host } });
const prime = (path: string): Promise<ReceivedResponse> => cdn.prime(path, "DE", { headers: { host } });

let page = 0;
/** A page that was never requested before: cached, or for one client alone. */
const newPage = (kind: "cached" | "own"): string => {
  page += 1;
  return `${kind === "own" ? "/own/" : "/"}${page % 7}/${page}`;
};
const copyOf = (response: ReceivedResponse): string => `${response.status} ${response.headers["x-copy"]}`;

/** Four clients that request new pages without a pause until `end` is called, which returns what they got. */
function steadyLoad() {
  const got = new Map<string, number>();
  let isOver = false;
  const client = async (kind: "cached" | "own") => {
    while (!isOver) {
      const copy = copyOf(await visit(newPage(kind)));
      got.set(copy, (got.get(copy) ?? 0) + 1);
    }
  };
  const clients = Promise.all([client("cached"), client("cached"), client("own"), client("own")]);
  return {
    got,
    end: async () => {
      isOver = true;
      await clients;
    },
  };
}

test("an origin that is killed under steady load costs no safe request, and gets its traffic back when it returns", async () => {
  const load = steadyLoad();
  const count = (copy: string) => load.got.get(copy) ?? 0;
  try {
    await expect.poll(() => count("200 a")).toBeGreaterThan(50);
    expect(count("200 b")).toBe(0);
    await a.kill();
    await expect.poll(() => count("200 b")).toBeGreaterThan(50);
    const before = count("200 a");
    await a.start();
    await expect.poll(() => count("200 a")).toBeGreaterThan(before + 50);
  } finally {
    await load.end();
  }
  expect([...load.got.keys()].sort()).toEqual(["200 a", "200 b"]);
  const metrics = await cdn.request(`${cdn.cluster.control}/metrics`, {
    headers: { authorization: `Bearer ${cdn.cluster.token}` },
  });
  expect(metrics.text).toMatch(/^meridian_origin_failovers_total\{.*origin="a-\d".*\} [1-9]/m);
});

test("an origin that only edges contact is reported as down, and no longer once it responds", async () => {
  const name = `a-${/\d+/.exec(host)?.[0]}`;
  const healthAfterVisit = async (): Promise<string | undefined> => {
    await visit(newPage("own"));
    const headers = { authorization: `Bearer ${cdn.cluster.token}` };
    const { regions }: StatsResponse = JSON.parse(
      (await cdn.request(`${cdn.cluster.control}/v1/stats`, { headers })).text,
    );
    return regions.flatMap(({ origins = [] }) => origins).find(({ origin }) => origin === name)?.health;
  };
  const slowPoll = { interval: 300 };
  await expect.poll(healthAfterVisit, slowPoll).toBe("up");
  await a.kill();
  await expect.poll(healthAfterVisit, slowPoll).toBe("down");
  await a.start();
  await expect.poll(healthAfterVisit, slowPoll).toMatch(/^(?:up|errors)$/);
});

test("the response names the other origin, and the cache key does not depend on it", async () => {
  await a.kill();
  const path = newPage("cached");
  const response = await prime(path);
  expect([copyOf(response), cacheStatusOf(response)]).toEqual(["200 b", expect.stringContaining("meridian-origin=b")]);
  await a.start();
  expect(cacheStatusOf(await visit(path))).toMatch(/meridian-shard;(?:hit|fwd=stale)/);
});

describe("uploads", () => {
  const upload = () => visit("/own/form", { method: "POST", body: "x".repeat(1000) });

  test("go to the other origin while the first one is down, and each arrives once", async () => {
    // The origin has just responded, so it gets no check. It closes that connection, so the next one is refused.
    expect(copyOf(await visit("/own/last"))).toBe("200 a");
    await a.kill();
    for (let index = 0; index < 20; index += 1) {
      const response = await upload();
      expect(copyOf(response), `upload ${index}: ${response.text}`).toBe("200 b");
    }
    expect(await b.uploads()).toBe(20);
  });

  test("that an origin received before it failed are not sent to the other one", async () => {
    expect(copyOf(await upload())).toBe("200 a");
    const lost = await visit("/own/fatal", { method: "POST", body: "x" });
    expect([lost.status, await b.uploads()]).toEqual([502, 0]);
  });
});

test("a WebSocket is opened to the other origin while the first one is down", async () => {
  await a.kill();
  const socket = new WebSocket(`${cdn.cluster.frontDoor.replace("http", "ws")}/${host}/ws`);
  const said = await new Promise((resolve, reject) => {
    socket.onopen = () => socket.send("ahoy");
    socket.onmessage = ({ data }) => resolve(data);
    socket.onerror = () => reject(new Error("the WebSocket failed"));
  });
  socket.close();
  expect(said).toContain("ahoy");
});

test("an origin that accepts connections and never responds is given up long before its timeout", async () => {
  a.pause();
  expect(copyOf(await visit(newPage("cached")))).toBe("200 b");
});

test("an origin that is tried out gets copies of requests, and clients do not wait for it", async () => {
  const compared = async () => {
    const headers = { authorization: `Bearer ${cdn.cluster.token}` };
    const { text } = await cdn.request(`${cdn.cluster.control}/metrics`, { headers });
    return text.split("\n").find((line) => line.startsWith("meridian_shadow_requests_total{")) ?? "";
  };
  // Of a scout and its fill, the second is copied only if the first copy has ended.
  expect(copyOf(await visit("/tried/1.css"))).toBe("200 a");
  await expect.poll(compared).toMatch(/compared="same".*\} [12]$/);
  b.pause();
  expect(copyOf(await visit("/tried/2"))).toBe("200 a");
});

test("with both origins down, stored pages are served stale, and others get an error that names the reason", async () => {
  const path = newPage("cached");
  expect((await prime(path)).status).toBe(200);
  await Promise.all([a.kill(), b.kill()]);
  await expect.poll(async () => cacheStatusOf(await visit(path))).toMatch(/hit;ttl=-\d/);
  // First the connections fail, and then a shard's breaker is open.
  const statuses = new Set<number>();
  const visitOther = async () => [...statuses.add((await visit(newPage("cached"))).status)].sort();
  await expect.poll(visitOther, { interval: 5 }).toEqual([502, 503]);
  await Promise.all([a.start(), b.start()]);
  await expect.poll(async () => (await visit(newPage("cached"))).status).toBe(200);
});

test("segments of a large object never come from both origins: a response in progress breaks off, and later ones are complete", async () => {
  const get = async (range: string) => {
    const { status, text, headers } = await visit("/file", { headers: { range } });
    return status === 206 ? { status, letters: [...new Set(text)].join(""), etag: headers.etag } : status;
  };
  for (const _ of ["scout", "fill"]) expect(await get("bytes=0-9")).toMatchObject({ status: 206, letters: "a" });
  await cdn.filled();
  await a.kill();
  const parts: unknown[] = [];
  // The stored segment is from a. Until it has been invalidated everywhere, further responses break off, or fail before
  // they begin.
  const whole = { status: 206, letters: "b", etag: '"b"' };
  await expect
    .poll(async () => {
      parts.push(await get("bytes=0-5000000").catch((error: Error) => error.message));
      return parts.at(-1);
    })
    .toEqual(whole);
  expect(parts.slice(0, -1).filter((part) => part !== "other side closed" && part !== 502)).toEqual([]);
});
