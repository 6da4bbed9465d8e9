// `meridian latency --page` and `--header` from the options to the exit code, against a site behind a fake cache.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingHttpHeaders } from "node:http";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { register } from "../../../../control-plane/cli/commands/latency.node.ts";
import type { LatencyReport } from "../../../../control-plane/latency/report.ts";
import { serve, temporaryFolder } from "../../../fixtures/scoped.node.ts";
import { runCommand } from "../run-command.ts";

let folder: string;
let requests: { readonly server: string; readonly url: string; readonly headers: IncomingHttpHeaders }[];
beforeEach(() => {
  folder = temporaryFolder();
  mkdirSync(join(folder, ".meridian"));
  requests = [];
});

/** The site repeats `X-Key` in its links and redirects. Each region caches by host and URL, and warms the others with styles. */
async function listen(name: string, keyed: "by-host" | "by-path" = "by-host"): Promise<string> {
  const cached = new Set<string>();
  const server = await serve(({ url = "", headers }, response) => {
    requests.push({ server: name, url, headers });
    const region = /^JP|,1\d\d/.test(String(headers["meridian-from"])) && name !== "deployment" ? "apac" : "enam";
    const key = `${url.endsWith(".css") ? "" : region} ${keyed === "by-host" ? headers.host : ""}${url}`;
    const secret = headers["x-key"] ?? "guest";
    const byLanguage = headers["accept-language"]?.startsWith("en") ? 302 : 200;
    response.writeHead({ "/gone.png": 404, "/moved": 302, "/by-language": byLanguage }[url] ?? 200, {
      "content-type": url.includes(".") ? "text/plain" : "text/html",
      "meridian-region": region,
      "cache-status": `meridian-shard; ${cached.has(key) ? "hit" : "fwd=uri-miss"}`,
      location: `/login?key=${secret}`,
    });
    cached.add(key);
    response.end(`<link rel=stylesheet href=/a.css><img src=/${secret}/b.png?key=${secret}><img src=/gone.png>`);
  });
  return server.url;
}

async function startLocalRun(keyed?: "by-path"): Promise<void> {
  const [frontDoor, direct] = [await listen("cdn", keyed), await listen("origin")];
  const run = { v: 1, frontDoor, direct, control: "http://127.0.0.1:1", regions: { enam: {}, apac: {} } };
  writeFileSync(join(folder, ".meridian", "run.json"), JSON.stringify(run));
}

const latency = (...args: string[]) => runCommand(register, ["latency", "--samples", "1", ...args], { folder });

it("opens a page with the same browser's headers in every kind of probe, with and without --page", async () => {
  await startLocalRun();
  expect((await latency("--places", "JP")).exit).toBe(0);
  expect((await latency("--places", "JP", "--page")).exit).toBe(0);
  const pages = requests.filter(({ url }) => /^\/($|\?)/.test(url));
  expect(new Set(pages.map(({ server, url }) => `${server} ${url.slice(0, 2)}`))).toEqual(
    new Set(["cdn /", "cdn /?", "origin /"]),
  );
  for (const { headers } of pages)
    expect(headers).toMatchObject({
      "user-agent": expect.stringMatching(/^Mozilla\/5\.0 \(.* Chrome\/.* meridian-latency$/),
      accept: expect.stringMatching(/^text\/html,application\/xhtml\+xml,/),
      "accept-encoding": "gzip, deflate, br, zstd",
      "accept-language": "en-US,en;q=0.9",
      "sec-fetch-dest": "document",
      "sec-fetch-mode": "navigate",
      "sec-fetch-site": "none",
    });
}, 30_000);

it("gives no verdict on a page that redirects browsers, and names the target", async () => {
  const url = await listen("deployment");
  const run = await latency("--url", url, "--path", "/by-language");
  expect(run).toMatchObject({ exit: 8, out: "", err: expect.stringContaining("/login") });
  const inGerman = await latency("--url", url, "--path", "/by-language", "--header", "Accept-Language: de");
  expect(inGerman.exit).toBe(0);
}, 30_000);

describe("--page", { timeout: 30_000 }, () => {
  it("shows a region's first visitor, a later one and the origin, and loads files as a browser does", async () => {
    await startLocalRun();
    const run = await latency("--page", "--places", "JP");
    expect(run.exit).toBe(0);
    // Only the style has been warmed from the earlier visitor's region.
    expect(run.out).toMatch(
      /Japan +apac +cold +33 % .*\n +warm +100 % .*\/(a\.css|guest\/b\.png) [\d.]+\n +direct +- /,
    );
    expect(run.out).toMatch(/A later visitor's page view takes [\d.]+ ms, against [\d.]+ ms without Meridian/);
    expect(run.out).toContain("A real browser also");
    expect(run.out).toContain("Left out, because they did not load: /gone.png (status 404).");
    const hosts = requests.flatMap(({ server, headers }) =>
      server === "cdn" ? (/^host=(.*)/.exec(`${headers["meridian-probe"]}`)?.[1] ?? headers.host) : [],
    );
    expect(new Set(hosts).size, "each made-up port comes with the real host").toBe(1);
    const style = requests.find(({ server, url }) => server === "origin" && url === "/a.css");
    expect(style?.headers).toMatchObject({
      accept: "text/css,*/*;q=0.1",
      "sec-fetch-dest": "style",
      "meridian-from": "JP",
    });
  });

  it("says why it has no first visitor if another port has no cache of its own", async () => {
    await startLocalRun("by-path");
    const report: LatencyReport = JSON.parse((await latency("--page", "--places", "JP", "--json")).out);
    expect(Object.keys(report.places[0]?.series ?? {})).toEqual(["warm", "direct"]);
    expect(report.notes.join()).toMatch(/first visitor \(cold\) could not be measured: .* was already cached there/);
  });

  it("names only a deployment's own host, and says why it has no first visitor there", async () => {
    const url = await listen("deployment");
    const run = await latency("--page", "--url", url);
    expect(run.out).toContain("could be emptied only by a purge");
    expect(new Set(requests.map(({ headers }) => headers.host))).toEqual(new Set([new URL(url).host]));
  });

  it("is compared with saved page views, and never with times to first byte", async () => {
    const [url, file] = [await listen("deployment"), join(folder, "before.json")];
    await latency("--page", "--url", url, "--save", file);
    const compared = await latency("--page", "--url", url, "--compare", file, "--json");
    expect(JSON.parse(compared.out).comparison.changes[0]).toMatchObject({ kind: "warm", percentile: 50 });
    const mixed = await latency("--url", url, "--compare", file);
    expect([mixed.exit, mixed.err]).toEqual([2, expect.stringContaining("was measured with --page")]);
    await latency("--url", url);
    const { trends } = JSON.parse((await runCommand(register, ["latency", "history", "--json"], { folder })).out);
    const warm = trends.filter(({ kind }: { kind: string }) => kind === "warm");
    expect(warm).toMatchObject([{ page: true, p50: { length: 2 } }, { p50: { length: 1 } }]);
  });

  it("refuses a URL that is no page", async () => {
    const run = await latency("--page", "--url", `${await listen("deployment")}/a.css`);
    expect([run.exit, run.err]).toEqual([1, expect.stringContaining("is no HTML page")]);
  });
});

describe("--header", { timeout: 30_000 }, () => {
  it.each([[[]], [["--rate", "50"]], [["--page"]]])(
    "is in every request, and in nothing that is written, with %j",
    async (more) => {
      await startLocalRun();
      const [saved, html] = [join(folder, "run.json"), join(folder, "run.html")];
      const run = await latency(
        "--header",
        "X-Key: s3cret",
        "--places",
        "JP",
        "--save",
        saved,
        "--html",
        html,
        ...more,
      );
      expect(run.exit).toBe(0);
      expect(new Set(requests.map(({ server, headers }) => `${server} ${headers["x-key"]}`))).toEqual(
        new Set(["cdn s3cret", "origin s3cret"]),
      );
      const files = [saved, html, join(folder, ".meridian", "latency.jsonl")].map((file) => readFileSync(file, "utf8"));
      for (const text of [run.out, run.err, ...files]) expect(text).not.toContain("s3cret");
    },
  );

  it("is not shown if a redirect repeats it", async () => {
    const run = await latency("--header", "X-Key: s3cret", "--url", `${await listen("deployment")}/moved`);
    expect(run.err).toContain("/login?key=");
    expect(run.err).not.toContain("s3cret");
  });
});

it.each([
  [["--page", "--rate", "5"], "--page cannot be used with --rate"],
  [["--page", "--compare", "a.json", "--fail-if", "cold:p50+5%"], "checks warm or direct views"],
  [["--header", "X-Key: s3cret", "--probes", "globalping"], "whose measurements are public"],
  [["--header", "s3cret"], "a name, a colon and a value"],
])("%j is bad usage", async (args, message) => {
  const run = await latency(...args);
  expect([run.exit, run.err]).toEqual([2, expect.stringContaining(message)]);
  expect(run.err).not.toContain("s3cret");
});
