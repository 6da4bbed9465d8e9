// The deployed script times its origins from every region, and `meridian doctor` names the nearest one. The origin
// responds to each region as late as its distance demands. Every name that the command line contacts is 127.0.0.1.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { register } from "../../control-plane/cli/commands/doctor.node.ts";
import type { CheckResult } from "../../control-plane/doctor/check-result.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { type Platform, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";
import { type Listener, listen } from "./fixture/relay.node.ts";
import { regionOf } from "./fixture/wire.ts";

/** The origin's time from each region. The shield's is long, so that a busy machine changes no result. */
const MILLIS: Readonly<Record<string, number>> = { wnam: 300, enam: 150, weur: 0 };
const ROUTES = ["eu.example.com/*", "www.example.com/*"].map((pattern) => ({ pattern, kind: "route" }));

let site: Listener;
let platform: Platform;
let folder: string;
let results: readonly CheckResult[];

beforeAll(async () => {
  site = await listen((_, response) => response.writeHead(200, { "content-type": "text/html" }).end("<p>"));
  const url = `http://127.0.0.1:${site.port}`;
  const config: ConfigInput = {
    origins: {
      site: { url, host: "client", checkPath: "/site", secretHeader: { name: "x-key", secret: "ORIGIN_KEY" } },
      resident: { url, checkPath: "/resident", place: "weur" },
    },
    regions: { wnam: { shards: 1 }, enam: { shards: 1 }, weur: { shards: 1 } },
    routes: [
      { name: "resident", match: { hosts: ["eu.example.com"] }, origin: "resident", residency: ["enam", "weur"] },
      { name: "all", origin: "site" },
    ],
  };
  platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    config,
    rules: { connections: false },
    bindings: { VERSION: { id: "one" }, ORIGIN_KEY: "the-key", MERIDIAN_ROUTES: JSON.stringify(ROUTES) },
    intercept({ url, from, method }, response) {
      if (method !== "HEAD" || !from.startsWith("probe:")) return false;
      if (url.endsWith("/resident")) response.writeHead(503).end();
      else if (url.endsWith("/site")) setTimeout(() => response.end(), MILLIS[regionOf(from) ?? ""]);
      else return false;
      return true;
    },
  });
  folder = await mkdtemp(join(tmpdir(), "meridian-doctor-"));
  const file = join(folder, "meridian.config.ts");
  await writeFile(file, `export default ${JSON.stringify(config)};`);
  const words = ["doctor", "--json", "--config", file, "--url", `${platform.url}/`];
  ({ results } = JSON.parse((await runCommand(register, words, { folder, environment: platform.env })).out));
});
afterAll(async () => {
  await Promise.all([platform?.stop(), site?.stop()]);
  await rm(folder, { recursive: true, force: true });
});

const sentTo = (path: string) => platform.fetched.filter(({ url }) => url.endsWith(path));
const resultOf = (origin: string) => results.find(({ check }) => check === `shield of ${origin}`);

test("doctor prints the line that moves the shield to the nearest region", () => {
  expect(resultOf("site")).toMatchObject({
    severity: "warning",
    detail: expect.stringMatching(/^weur is \d+ ms nearer to the origin than its shield wnam/),
    advice: expect.stringContaining('place: "weur",'),
  });
});

test("every region has a turn of five HEADs with the secret, and the shield and the fastest have a second", () => {
  const turns = ["wnam", "enam", "weur", "wnam", "weur"].flatMap((region) => Array(5).fill(`${region} the-key`));
  const sent = sentTo("/site").filter(({ from }) => from.startsWith("probe:"));
  expect(sent.map(({ from, headers }) => `${regionOf(from)} ${headers["x-key"]}`)).toEqual(turns);
});

test("an origin that wants the client's Host gets that of its own site, not another origin's", () => {
  const sent = sentTo("/site").filter(({ from }) => from.startsWith("probe:"));
  expect([...new Set(sent.map(({ url }) => new URL(url).hostname))]).toEqual(["www.example.com"]);
});

test("an origin that fails gets one request from each region of its residency, and settles nothing", () => {
  expect(sentTo("/resident").map(({ from }) => regionOf(from))).toEqual(["weur", "enam"]);
  expect(resultOf("resident")).toMatchObject({ severity: "warning", detail: expect.stringContaining("status 503") });
});
