// The rows of the features' benchmark, and their baselines. Each prepares what it needs, measures only its operation,
// and throws unless that has succeeded. The rows of a group share one local run.

import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { MiB } from "../../../config/runtime/units.ts";
import { addWranglerFile } from "../../../control-plane/package/wrangler-file.node.ts";
import { configOf, list, USUAL_ROUTES } from "./site.node.ts";
import { type Code, type Cost, MERIDIAN, type Workbench } from "./workbench.node.ts";

type Work = (bench: Workbench, size: number) => Promise<Cost>;
/** Text that depends on a row's size. Making it may prepare the project. */
type Text = string | ((bench: Workbench, size: number) => string | Promise<string>);

interface Sizes {
  readonly unit: string;
  readonly counts: readonly [small: number, usual: number, tenfold: number];
}

export interface Row {
  readonly group: string;
  readonly name: string;
  readonly baseline: keyof typeof BASELINES;
  readonly work: Work;
  /** A feature without sizes has one cell. */
  readonly sizes: Sizes | undefined;
}

const sizes = (unit: string, small: number, usual: number): Sizes => ({ unit, counts: [small, usual, 10 * usual] });
const ROUTES = sizes("routes", 5, 25);
const URLS = sizes("URLs", 1, 200);
const PAGES = sizes("pages", 2, 20);
const HITS = sizes("hits", 20, 100);
const PIXELS = sizes("kilopixels", 160, 400);
const RANGES = sizes("MiB", 1, 4);

let names = 0;
/** A name that the cache has not seen. */
const newName = (): string => `new-${names++}`;
const newUrls = (bench: Workbench, count: number): string[] => list(count, () => `${bench.cdn}/${newName()}?page=2`);
const textOf = async (text: Text, bench: Workbench, size: number): Promise<string> =>
  typeof text === "string" ? text : text(bench, size);

function file(bench: Workbench, name: string, text: string): string {
  bench.project.write(name, text);
  return name;
}
const urlFile = (bench: Workbench, count: number): string => file(bench, "urls.txt", newUrls(bench, count).join("\n"));
const configFile = (bench: Workbench, routes: number): string =>
  file(bench, "other.json", JSON.stringify(configOf(bench.origin, routes)).replaceAll("/part-", `/${newName()}-`));

async function repeat(count: number, act: (index: number) => Promise<unknown>): Promise<void> {
  for (let index = 0; index < count; index++) await act(index);
}

/** Lets `work` run beside the local run. */
const running =
  (work: Work, code?: Code): Work =>
  async (bench, size) => {
    await bench.up(code);
    return work(bench, size);
  };

/** Lets `work` run while no server runs, in a project with these routes: by default as many as the row's size. */
const configured =
  (work: Work, code?: Code, routes?: number): Work =>
  async (bench, size) => {
    await bench.stopServers();
    bench.configure(routes ?? size, code);
    return work(bench, size);
  };

const command =
  (line: Text, expected: RegExp, network?: "stand-in"): Work =>
  async (bench, size) => {
    const words = (await textOf(line, bench, size)).split(" ");
    return bench.measure(() => bench.node([MERIDIAN, ...words], expected, network));
  };
const operate = (line: Text, expected: RegExp): Work => running(command(line, expected));

/** A module of the project, which succeeds if it runs to its end. */
const script =
  (source: Text): Work =>
  async (bench, size) => {
    const name = file(bench, "script.mjs", `${await textOf(source, bench, size)};\nconsole.log("finished");`);
    return bench.measure(() => bench.node([name], /finished/));
  };

/** A script with a `client`, the `urls` of the row's size, and `assert`. */
const client = (statements: string): Work =>
  running(
    script(
      (bench, size) => `import assert from "node:assert"; import { MeridianClient } from "meridian/client";
        const client = new MeridianClient(${JSON.stringify(bench.control)});
        const urls = ${JSON.stringify(newUrls(bench, size))}; ${statements}`,
    ),
  );

/** A test file with a `cdn`. */
const test = (statements: string): Work =>
  script(
    (_, size) => `import assert from "node:assert"; import { startCdn } from "meridian/test";
      const [cdn, size] = [await startCdn(), ${size}];
      try { ${statements} } finally { await cdn.stop(); }`,
  );
const FIRST_VISIT = 'assert((await cdn.fetch("/")).ok)';
const CACHE_AND_PURGE = `for (let page = 0; page < size; page++) await cdn.cached("/" + page);
  assert.equal((await cdn.purge({ prefixes: ["/"] })).state, "complete")`;

async function call(bench: Workbench, path: string, expected: RegExp, body?: object): Promise<string> {
  const { api, token } = bench.control;
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const response = await fetch(api + path, { headers, ...(body && { method: "POST", body: JSON.stringify(body) }) });
  const text = await response.text();
  assert(response.ok && expected.test(text), `${path} got ${response.status}: ${text.slice(0, 500)}`);
  return text;
}

/** The mean of three requests to the control API, after one that is not counted. */
const api = (path: string, expected: RegExp, body?: (bench: Workbench, size: number) => object): Work =>
  running(async (bench, size) => {
    await call(bench, path, expected, body?.(bench, 1));
    const cost = await bench.measure(() => repeat(3, () => call(bench, path, expected, body?.(bench, size))));
    return { ...cost, millis: cost.millis / 3 };
  });
const purgeId = async (bench: Workbench, size: number): Promise<string> =>
  JSON.parse(await call(bench, "/v1/purges", /"complete"/, { urls: newUrls(bench, size), wait: "complete" })).id;

const isHit = (headers: Headers): boolean => /;hit/.test(headers.get("cache-status") ?? "");

/** Requests a cached page. The pauses keep the rate below that at which `tail` omits requests. */
async function hit(bench: Workbench, count: number): Promise<void> {
  await repeat(count, async () => assert(isHit((await pause(3, bench.visit("/"))).headers)));
}
const hits: Work = (bench, size) => bench.measure(() => hit(bench, size));

const tail: Work = async (bench, size) => {
  const server = await bench.serve("tail --json", /\n/);
  const shown = (): number => server.output().split('"hit"').length - 1;
  await server.until(() => bench.visit("/uncached/").then(() => server.output().includes("/uncached/")));
  const before = shown();
  const cost = await bench.measure(async () => {
    await hit(bench, size);
    await server.until(() => shown() >= before + size || server.output().includes("omitted"));
    assert.equal(shown() - before, size);
  });
  await bench.stop(server);
  return cost;
};

const relay: Work = async (bench, size) => {
  const address = `127.0.0.1:${bench.ports.frontDoor + 31}`;
  const server = await bench.serve(
    `relay --listen ${address} --site ${bench.cdn} --state relay --json`,
    new RegExp(address),
  );
  const names = list(size, newName);
  const purge = async (index: number): Promise<void> => {
    const response = await fetch(`http://${address}/${names[index]}`, { method: "PURGE" });
    assert.equal(response.status, 200, await response.text());
  };
  const cost = await bench.measure(async () => {
    await repeat(size, purge);
    // The relay responds before it has purged. Only a receipt has a whole URL in quotes.
    const isDone = (): boolean => names.every((name) => server.output().includes(`/${name}"`));
    await server.until(() => isDone() || server.output().includes('"failed"'));
    assert.doesNotMatch(server.output(), /"failed"/);
  });
  await bench.stop(server);
  return cost;
};

/** Five new pictures of so many kilopixels, or 20 hits of one. Only the route of `/photos/` resizes them. */
const pictures = (folder: "photos" | "files", state: "new" | "cached"): Work =>
  running(async (bench, size) => {
    const newPath = (): string => `/${folder}/${newName()}.png?size=${Math.round(Math.sqrt(1000 * size))}&w=384`;
    const view = async (path: string): Promise<Headers> => {
      const { headers } = await bench.visit(path, { accept: "image/webp,image/*" });
      assert.equal(headers.get("content-type"), folder === "photos" ? "image/webp" : "image/png");
      return headers;
    };
    const path = newPath();
    await repeat(3, () => view(path));
    if (state === "new") return bench.measure(() => repeat(5, () => view(newPath())));
    return bench.measure(() => repeat(20, async () => assert(isHit(await view(path)))));
  });

/** Plays the beginning of a film in ranges of 1 MiB. */
const film = (folder: "files" | "uncached", state: "new" | "cached"): Work =>
  running(async (bench, size) => {
    const path = `/${folder}/${newName()}.mp4`;
    const play = (check?: (headers: Headers) => boolean): Promise<void> =>
      repeat(size, async (index) => {
        const { headers, bytes } = await bench.visit(path, { range: `bytes=${index * MiB}-${(index + 1) * MiB - 1}` });
        assert(bytes === MiB && (check?.(headers) ?? true), `${path}: ${headers.get("cache-status")}`);
      });
    if (state === "new") return bench.measure(play);
    await play();
    await pause(500);
    return bench.measure(() => play(isHit));
  });

const up: Work = async (bench) => {
  const line = `up --no-delay --port ${bench.ports.frontDoor}`;
  const cost = await bench.measure(() => bench.serve(line, /Meridian is ready/));
  await bench.stopServers();
  return cost;
};

/** An origin on this machine can be deployed only as a binding. */
const BINDINGS = 'services = [{ binding = "ORIGIN_SITE", service = "origin" }]\nimages.binding = "IMAGES"\n';
const deploying = (line: string, expected: RegExp): Work =>
  configured((bench, size) => {
    addWranglerFile(bench.project.folder);
    bench.project.write("wrangler.toml", BINDINGS + bench.project.read("wrangler.toml"));
    const remove = (): void => rmSync(join(bench.project.folder, "wrangler.toml"));
    return command(line, expected, "stand-in")(bench, size).finally(remove);
  });

const BARE_WORKER = 'export default { fetch: () => new Response("tea") }';
const BARE_MINIFLARE = `import { convertV4MiniflareOptions, Miniflare } from "miniflare";
  const options = { modules: true, script: '${BARE_WORKER}', compatibilityDate: "2026-10-01", host: "127.0.0.1", cf: false };
  const bare = new Miniflare(convertV4MiniflareOptions(options));
  await (await fetch(await bare.ready)).text();
  await bare.dispose()`;
const BARE_DEPLOY = "node_modules/wrangler/bin/wrangler.js deploy --dry-run --config bare.json";

/** What the same job costs without the feature, or the least that any such program costs. */
export const BASELINES = {
  Node: async (bench) => {
    const cost = await bench.measure(() => repeat(3, () => bench.node(["-e", "0"], /^/)));
    return { ...cost, millis: cost.millis / 3 };
  },
  fetch: running(script((bench) => `await (await fetch("${bench.control.api}/v1/health")).json()`)),
  health: api("/v1/health", /./),
  Miniflare: script(BARE_MINIFLARE),
  wrangler: (bench) => {
    const main = file(bench, "bare.js", BARE_WORKER);
    file(bench, "bare.json", JSON.stringify({ name: "bare", main, compatibility_date: "2026-10-01" }));
    return bench.measure(() => bench.node(BARE_DEPLOY.split(" "), /Total Upload/, "stand-in"));
  },
  visits: running(
    script(
      (bench, size) => `for (const url of ${JSON.stringify(newUrls(bench, size))})
        for (const time of [1, 2]) if (!(await (await fetch(url)).text()).includes("Tea")) throw new Error(url)`,
    ),
  ),
  "API purges": running((bench, size) =>
    bench.measure(() => repeat(size, () => call(bench, "/v1/purges", /"id"/, { urls: newUrls(bench, 1) }))),
  ),
  hits: running(hits),
  "new originals": pictures("files", "new"),
  "cached originals": pictures("files", "cached"),
  "uncached ranges": film("uncached", "new"),
} satisfies Record<string, Work>;

type Entry = readonly [name: string, baseline: Row["baseline"], work: Work, sizes?: Sizes];

// biome-ignore format: one row a line
const GROUPS: Readonly<Record<string, readonly Entry[]>> = {
  command: [
    ["--version", "Node", command("--version", /^\d+\.\d+/)],
    ["--help", "Node", command("--help", /purge/)],
    ["completion", "Node", command("completion bash", /complete/)],
    ["distances", "Node", command("distances", /weur/)],
    ["sign", "Node", command("sign https://example.com/a --key a --secret-name URL_KEY --expires 1h", /signature=/)],
    ["init", "Node", command((bench, size) => `init ${bench.origin}/?size=${size} --print --place weur`, /defineConfig/, "stand-in"), sizes("links", 20, 200)],
    ["cost", "Node", configured(command("cost --requests 10M", /total/i)), ROUTES],
    ["build", "wrangler", deploying("build", /^/), ROUTES],
    ["deploy --dry-run", "wrangler", deploying("deploy --dry-run", /The dry run passed/), ROUTES],
    ["up", "Miniflare", configured(up), ROUTES],
    ["doctor", "fetch", running(command("doctor", /origin/i, "stand-in"))],
    ["status", "fetch", operate("status", /weur/)],
    ["top", "fetch", operate("top", /127\.0\.0\.1/)],
    ["explain", "fetch", operate("explain / --live", /weur/)],
    ["region shards", "fetch", operate("region shards weur", /weur/)],
    ["token create", "fetch", operate(() => `token create --name ${newName()} --scopes purge`, /mrd_/)],
    ["latency", "visits", operate((_, size) => `latency --samples ${size}`, /hit/i), sizes("samples", 2, 10)],
    ["prefetch", "visits", operate((bench, size) => `prefetch --wait --file ${urlFile(bench, size)}`, /warm/), PAGES],
    ["purge", "fetch", operate((bench, size) => `purge --json --file ${urlFile(bench, size)}`, /"(applied|complete)"/), URLS],
    ["purge verify", "fetch", operate(async (bench, size) => `purge verify ${await purgeId(bench, size)}`, /weur/), URLS],
    ["relay", "API purges", running(relay), sizes("purges", 2, 10)],
    ["audit", "fetch", operate("audit", /purge/)],
    ["config diff", "fetch", operate((bench, size) => `config diff ${configFile(bench, size)}`, /part-0/), ROUTES],
    ["config apply", "fetch", operate((bench, size) => `config apply ${configFile(bench, size)} --canary none`, /version/i), ROUTES],
  ],
  API: [
    ["purge of URLs", "health", api("/v1/purges", /"complete"/, (bench, size) => ({ urls: newUrls(bench, size), wait: "complete" })), URLS],
    ["purge of tags", "health", api("/v1/purges", /"complete"/, (_, size) => ({ tags: list(size, newName), wait: "complete" })), sizes("tags", 1, 200)],
    ["dry run", "health", api("/v1/purges", /weur/, (bench, size) => ({ urls: newUrls(bench, size), dryRun: true })), URLS],
    ["/v1/purges", "health", api("/v1/purges", /"id"/)],
    ["/v1/stats", "health", api("/v1/stats", /weur/)],
    ["/v1/top", "health", api("/v1/top", /127\.0\.0\.1/)],
    ["/metrics", "health", api("/metrics", /meridian_/)],
  ],
  client: [
    ["purge", "fetch", client('assert.equal((await client.purge({ urls, wait: "complete" })).state, "complete")'), URLS],
    ["status and explain", "fetch", client('assert.match(JSON.stringify([await client.status(), await client.explain({ url: urls[0] })]), /weur.*"all"/)')],
  ],
  test: [
    ["startCdn", "Miniflare", configured(test(FIRST_VISIT)), ROUTES],
    ["cached, then purge", "Miniflare", configured(test(CACHE_AND_PURGE), "plain", USUAL_ROUTES), sizes("pages", 1, 5)],
  ],
  images: [
    ["five new sizes", "new originals", pictures("photos", "new"), PIXELS],
    ["20 hits", "cached originals", pictures("photos", "cached"), PIXELS],
  ],
  video: [
    ["new ranges", "uncached ranges", film("files", "new"), RANGES],
    ["cached ranges", "uncached ranges", film("files", "cached"), RANGES],
  ],
  tail: [["hits", "hits", running(tail), HITS]],
  "own code": [
    ["hits", "hits", running(hits, "own code"), HITS],
    ["startCdn", "Miniflare", configured(test(FIRST_VISIT), "own code"), ROUTES],
  ],
};

export const ROWS: readonly Row[] = Object.entries(GROUPS).flatMap(([group, entries]) =>
  entries.map(([name, baseline, work, sizes]) => ({ group, name, baseline, work, sizes })),
);
