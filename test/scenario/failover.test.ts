// A site with two origins, each a process that is killed and started again under steady load. Safe requests never fail,
// uploads arrive once, and the two copies' versions of a large object are never mixed.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { HeldPorts, holdFreePort } from "../../control-plane/tools/local/prepare/free-ports.node.ts";
import { type Answer, cacheStatusOf, type Running, startCdn } from "../fixtures/cluster.node.ts";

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

let cdn: Running;
let a: Copy;
let b: Copy;

// Each test has its own CDN. Every shard has its own breakers, and they stay open until the shard gets a request.
beforeEach(async () => {
  const held = new HeldPorts();
  const taken = new Set<number>();
  a = new Copy("a", await holdFreePort(held, taken));
  b = new Copy("b", await holdFreePort(held, taken));
  await held.release(a.port, b.port);
  await Promise.all([a.start(), b.start()]);
  // With such a timeout, no test passes by waiting for it.
  const limits = { breakerFailures: 3, breakerOpenSeconds: 1, headerTimeoutSeconds: 3600 };
  cdn = await startCdn(22_107, {
    input: {
      origins: {
        a: { url: `http://127.0.0.1:${a.port}`, shield: "enam", backups: ["b"], ...limits },
        b: { url: `http://127.0.0.1:${b.port}`, ...limits },
        proven: { url: `http://127.0.0.1:${a.port}`, shadow: { origin: "new", percent: 100 } },
        new: { url: `http://127.0.0.1:${b.port}` },
      },
      regions: { weur: {}, enam: {} },
      routes: [
        { name: "own", match: { paths: ["/own/*"] }, origin: "a", mode: "bypass" },
        { name: "socket", match: { paths: ["/ws"] }, origin: "a", mode: "bypass", websocket: true },
        { name: "tried", match: { paths: ["/tried/*"] }, origin: "proven" },
        { name: "pages", origin: "a" },
      ],
    },
  });
});
afterEach(async () => {
  await cdn?.end();
  await Promise.all([a?.kill(), b?.kill()]);
});

let page = 0;
/** A page that was never requested before: cached, or for one client alone. */
const newPage = (kind: "cached" | "own"): string => {
  page += 1;
  return `${kind === "own" ? "/own/" : "/"}${page % 7}/${page}`;
};
const copyOf = (answer: Answer): string => `${answer.status} ${answer.headers["x-copy"]}`;

/** Four clients that request new pages without a pause until `end` is called, which returns what they got. */
function steadyLoad() {
  const got = new Map<string, number>();
  let isOver = false;
  const client = async (kind: "cached" | "own") => {
    while (!isOver) {
      const answer = copyOf(await cdn.visit(newPage(kind), "DE"));
      got.set(answer, (got.get(answer) ?? 0) + 1);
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
  const count = (answer: string) => load.got.get(answer) ?? 0;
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
  const metrics = await cdn.ask(`${cdn.cluster.control}/metrics`, {
    headers: { authorization: `Bearer ${cdn.cluster.token}` },
  });
  expect(metrics.text).toMatch(/^meridian_origin_failovers_total\{.*origin="a".*\} [1-9]/m);
});

test("the response names the other origin, and the cache key does not depend on it", async () => {
  await a.kill();
  const path = newPage("cached");
  const answer = await cdn.prime(path, "DE");
  expect([copyOf(answer), cacheStatusOf(answer)]).toEqual(["200 b", expect.stringContaining("meridian-origin=b")]);
  await a.start();
  expect(cacheStatusOf(await cdn.visit(path, "DE"))).toMatch(/meridian-shard;(?:hit|fwd=stale)/);
});

describe("uploads", () => {
  const upload = () => cdn.visit("/own/form", "DE", { method: "POST", body: "x".repeat(1000) });

  test("go to the other origin while the first one is down, and each arrives once", async () => {
    // The origin has just answered, so it gets no check. It closes that connection, so the next one is refused.
    expect(copyOf(await cdn.visit("/own/last", "DE"))).toBe("200 a");
    await a.kill();
    for (let index = 0; index < 20; index += 1) {
      const answer = await upload();
      expect(copyOf(answer), `upload ${index}: ${answer.text}`).toBe("200 b");
    }
    expect(await b.uploads()).toBe(20);
  });

  test("that an origin received before it failed are not sent to the other one", async () => {
    expect(copyOf(await upload())).toBe("200 a");
    const lost = await cdn.visit("/own/fatal", "DE", { method: "POST", body: "x" });
    expect([lost.status, await b.uploads()]).toEqual([502, 0]);
  });
});

test("a WebSocket is opened to the other origin while the first one is down", async () => {
  await a.kill();
  const socket = new WebSocket(`${cdn.cluster.frontDoor.replace("http", "ws")}/ws`);
  const said = await new Promise((resolve, reject) => {
    socket.onopen = () => socket.send("ahoy");
    socket.onmessage = ({ data }) => resolve(data);
    socket.onerror = () => reject(new Error("the WebSocket failed"));
  });
  socket.close();
  expect(said).toContain("ahoy");
});

test("an origin that accepts connections and never answers is given up long before its timeout", async () => {
  a.pause();
  expect(copyOf(await cdn.visit(newPage("cached"), "DE"))).toBe("200 b");
});

test("an origin that is tried out gets copies of requests, and clients do not wait for it", async () => {
  const compared = async () => {
    const headers = { authorization: `Bearer ${cdn.cluster.token}` };
    const { text } = await cdn.ask(`${cdn.cluster.control}/metrics`, { headers });
    return text.split("\n").find((line) => line.startsWith("meridian_shadow_requests_total{")) ?? "";
  };
  // Of a scout and its fill, the second is copied only if the first copy has ended.
  expect(copyOf(await cdn.visit("/tried/1.css", "DE"))).toBe("200 a");
  await expect.poll(compared).toMatch(/compared="same".*\} [12]$/);
  b.pause();
  expect(copyOf(await cdn.visit("/tried/2", "DE"))).toBe("200 a");
});

test("with both origins down, stored pages are served stale, and others get an error that names the reason", async () => {
  const path = newPage("cached");
  expect((await cdn.prime(path, "DE")).status).toBe(200);
  await Promise.all([a.kill(), b.kill()]);
  await expect.poll(async () => cacheStatusOf(await cdn.visit(path, "DE"))).toMatch(/hit;ttl=-\d/);
  // First the connections fail, and then a shard's breaker is open.
  const statuses = new Set<number>();
  const visitOther = async () => [...statuses.add((await cdn.visit(newPage("cached"), "DE")).status)].sort();
  await expect.poll(visitOther, { interval: 5 }).toEqual([502, 503]);
  await Promise.all([a.start(), b.start()]);
  await expect.poll(async () => (await cdn.visit(newPage("cached"), "DE")).status).toBe(200);
});

test("segments of a large object never come from both origins: a response in progress breaks off, and later ones are complete", async () => {
  const get = async (range: string) => {
    const { status, text, headers } = await cdn.visit("/file", "DE", { headers: { range } });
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
