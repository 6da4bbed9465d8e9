// `meridian doctor` against the deployed script. Each probe is run with its rule of the platform on and off, and must
// tell the two apart. Every name that the command line contacts is 127.0.0.1.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import type { IncomingMessage, ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { register } from "../../control-plane/cli/commands/doctor.node.ts";
import type { CheckResult } from "../../control-plane/doctor/check-result.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { type Platform, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";
import { type Listener, listen } from "./fixture/relay.node.ts";
import { RULES, type Rules } from "./fixture/rules.ts";

const SECRET = "only-for-the-origin";
/** The origin's time for a HEAD of a burst. It is long, so that a busy machine adds little to it. */
const HEAD_MILLIS = 2_000;

function serveSite({ url, method, headers }: IncomingMessage, response: ServerResponse): void {
  const isPage = url === "/";
  const body = isPage ? '<link rel="stylesheet" href="/style.css">' : "p {}".repeat(20);
  const type = isPage ? "text/html" : "text/css";
  const responseHeaders = { "content-type": type, "cache-control": "max-age=60", etag: '"1"', "cache-tag": "home" };
  // The script sends a burst without Accept-Encoding, which the platform then sets. The command line's own HEAD has one.
  const sent = platform.fetched.findLast((fetched) => fetched.method === "HEAD")?.headers;
  const isBurst = method === "HEAD" && headers["accept-encoding"] !== "identity" && !sent?.["accept-encoding"];
  setTimeout(
    () => response.writeHead(200, { ...responseHeaders, "content-length": body.length }).end(body),
    isBurst ? HEAD_MILLIS : 0,
  );
}

let site: Listener;
/** The server in the DNS record of the origin's `host`. */
let other: Listener;
let platform: Platform;
let folder: string;
let file: string;

beforeAll(async () => {
  [site, other] = await Promise.all([listen(serveSite), listen((_, response) => response.writeHead(404).end())]);
  const url = `http://127.0.0.1:${site.port}`;
  const config: ConfigInput = {
    origins: { site: { url, host: "www.example.com", secretHeader: { name: "x-key", secret: "ORIGIN_KEY" } } },
    regions: { weur: { shards: 1 } },
    routes: [{ name: "all", origin: "site" }],
  };
  folder = await mkdtemp(join(tmpdir(), "meridian-doctor-"));
  file = join(folder, "meridian.config.ts");
  await writeFile(file, `export default ${JSON.stringify(config)};`);
  platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    config,
    names: { "127.0.0.1": url, "www.example.com": `http://127.0.0.1:${other.port}` },
    bindings: { VERSION: { id: "one" }, ORIGIN_KEY: SECRET },
  });
});
afterAll(async () => {
  await Promise.all([platform?.stop(), site?.stop(), other?.stop()]);
  await rm(folder, { recursive: true, force: true });
});

/** The command's results by check, under rules that differ from the usual ones. */
async function doctor(rules: Partial<Rules>): Promise<Readonly<Record<string, string>>> {
  await platform.set({ rules: { ...RULES, ...rules } });
  const environment = { ...platform.env, ORIGIN_KEY: SECRET };
  const words = ["doctor", "--json", "--config", file, "--url", `${platform.url}/`];
  const { results } = JSON.parse((await runCommand(register, words, { folder, environment })).out);
  return Object.fromEntries(
    results.map(({ check, severity, detail }: CheckResult) => [check, `${severity}: ${detail}`]),
  );
}

describe.each<[string, Partial<Rules>, Record<string, RegExp>]>([
  [
    "under all rules",
    {},
    {
      "late timers": /^ok: hold an object's clock back, and it catches up/,
      "broken bodies": /^ok: a body that breaks off in an object also breaks off at the edge/,
      "clocks of edges": /^warning: could not be determined, because no two isolates/,
      "cache API": /^ok: keeps what an edge caches .* sees an overwrite at once/,
      "call depth": /^ok: a chain ends after 16 invocations, and depth adds up between objects: 7 round trips/,
      "connections to objects": /^ok: calls to objects count, and a whole object has 6/,
      "connections to origins": /^ok: a whole object has 6, so shards need fetchers/,
      "connections to fetchers": /^ok: a call takes \d+ ms, and the first one \d+ ms$/,
      "reads through fetchers": /^ok: get the same status as a shard's own read: 200$/,
      "Accept-Encoding": /^ok: is rewritten to "br, gzip", and cf.clientAcceptEncoding has the client's value/,
      "host of site": /^ok: takes effect/,
      "cache before site": /^ok: Cloudflare's cache takes no part .* \/style.css/,
      "Cache-Tag of site": /^problem: is removed on the way: a purge of "home" removes nothing/,
      "ETag of site": /^ok: arrives unchanged for \/ and \/style.css/,
      "compression of site":
        /^ok: \/style.css arrives in br with no length and a weak ETag, but the origin sends it uncompressed .* is cached uncompressed$/,
    },
  ],
  [
    "with no limit but six connections for the newest request, and with another zone before the origin",
    {
      heldClock: false,
      compression: false,
      callDepth: false,
      sharedConnections: false,
      acceptEncoding: false,
      removedHeaders: false,
      cacheBypass: false,
      emailObfuscation: true,
    },
    {
      "late timers": /^ok: do not hold/,
      "call depth": /^ok: no limit up to 40/,
      "connections to objects": /^ok: a whole object has more than 6/,
      "connections to origins": /^ok: a whole object has more than 6: .* vars.MERIDIAN_CONNECTIONS = "unlimited"/,
      "Accept-Encoding": /^ok: arrives as the client sent it/,
      "cache before site": /^problem: Cloudflare's cache takes part in fetches of \/style.css/,
      "Cache-Tag of site": /^ok: reaches Durable Objects/,
      "ETag of site": /^warning: "1" of \/ is removed/,
      "compression of site": /^ok: \/style.css arrives uncompressed with a length and a strong ETag$/,
    },
  ],
  [
    "without a limit of connections",
    { connections: false },
    {
      "connections to objects": /^ok: a whole object has more than 6/,
      "connections to origins": /^ok: a whole object has more than 6: .* vars.MERIDIAN_CONNECTIONS = "unlimited"/,
    },
  ],
  [
    "with limits for each request of an object",
    { newestRequest: false, sharedConnections: false },
    {
      "call depth": /^ok: a chain ends after 16 invocations, and depth does not add up/,
      "connections to objects": /^ok/,
      "connections to origins": /^ok/,
    },
  ],
  [
    "if calls are no connections, and the override is ignored",
    { callsAreConnections: false, resolveOverride: false },
    {
      "connections to objects": /^ok: a whole object has more than 6/,
      "host of site": /^problem: has no effect: requests, and any secret, go to the address of www.example.com/,
      "fetches from site": /^warning: could not be determined, because an object gets status 404 for \//,
    },
  ],
])("%s", (_, rules, expected) => {
  let found: Readonly<Record<string, string>>;
  beforeAll(async () => {
    found = await doctor(rules);
  });

  test.each(Object.entries(expected))("doctor finds that %s is %s", (check, result) => {
    expect(found[check]).toMatch(result);
  });
});

describe("the probes", () => {
  const probe = async (...urls: readonly object[]) => {
    const full = urls.map((url) => ({ origin: "site", path: "/", clientHost: "www.example.com", fields: {}, ...url }));
    const { status, text } = await platform.api("/v1/diagnosis/probes", { urls: full });
    return { status, ...JSON.parse(text) };
  };

  beforeAll(async () => {
    await platform.set({ rules: { ...RULES, connections: false } });
  });

  test("call only objects of their own, and send the secret only with the override", async () => {
    await platform.calls();
    platform.fetched.length = 0;
    await probe({});
    const { all, refused } = await platform.calls();
    const ofProbes = all.filter(({ from }) => from.startsWith("probe:"));
    expect(refused.length).toBeGreaterThan(0);
    // The fetcher has the run's id where a shard's fetchers have the shard's number.
    const ofRun = expect.stringMatching(/^fetcher:weur:[\da-f-]{36}:1$/);
    const called = [...ofProbes, ...refused].map(({ to }) => to);
    expect(called.filter((to) => !to.startsWith("probe:"))).toEqual([ofRun, ofRun, ofRun, ofRun]);
    expect(platform.fetched.filter(({ from }) => from.startsWith("fetcher:"))).toHaveLength(1);
    const fetched = platform.fetched.filter(({ from }) => from.startsWith("probe:"));
    expect(fetched).toHaveLength(5 + 3 + 16);
    const elsewhere = fetched.filter(({ cf }) => cf?.resolveOverride === undefined);
    expect(elsewhere.map(({ headers }) => headers["x-key"])).toEqual([undefined]);
  });

  test("contact no origin that is not configured", async () => {
    platform.fetched.length = 0;
    const { urls } = await probe({ origin: "constructor" }, { origin: "elsewhere" });
    expect(urls).toEqual([{ fault: "no such origin is configured" }, { fault: "no such origin is configured" }]);
    expect(platform.fetched.filter(({ from }) => from.startsWith("probe:"))).toEqual([]);
  });

  test("refuse a path that is none, and too many URLs", async () => {
    expect(await probe({ path: "style.css" })).toMatchObject({ status: 422, code: "invalid-body" });
    expect(await probe({}, {}, {}, {}, {})).toMatchObject({ status: 422, code: "invalid-body" });
  });
});

test("if the origin's name is the site's own, doctor probes it and does not compare Meridian with itself", async () => {
  const config: ConfigInput = {
    origins: { site: { url: platform.url, maxConcurrent: 4 } },
    regions: { weur: { shards: 1 } },
    routes: [{ name: "all", origin: "site" }],
  };
  // This process has imported the first file already.
  file = join(folder, "own-host.config.ts");
  await writeFile(file, `export default ${JSON.stringify(config)};`);
  await platform.restart({ config });
  const found = await doctor({ connections: false });
  expect(found).toMatchObject({
    "origin site": expect.stringMatching(/^ok: .* leads to Meridian from this machine/),
    site: expect.stringMatching(/not compared: the origin's name leads to Meridian/),
    "way to site": expect.stringMatching(/^ok: the probe did not return to an edge/),
    "cache before site": expect.stringMatching(/^ok/),
    "Cache-Tag of site": expect.stringMatching(/^warning: could not be determined, because none arrives/),
    "ETag of site": expect.stringMatching(/^ok: arrives strong/),
    "connections to origins": expect.stringMatching(/could not be determined.*maxConcurrent is below 8/),
  });
});
