// `node record.node.ts NAME [CHECKOUT]` records a release in this folder: its public surface, and samples of what it
// returns and prints. It runs the release with one region, from the port in PORT on. A record is never replaced.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { type ReleaseRun, SIGNING_SECRET, withRun } from "../release-run.node.ts";
import { type OpenApi, surfaceOf } from "./checkout.node.ts";
import type { Surface } from "./surface.ts";

export interface ReleaseRecord {
  readonly surface: Surface;
  /** Bodies of the control API's and the launcher's responses, by method and path. */
  readonly answers: Readonly<Record<string, string>>;
  /** The output of `latency --json`. */
  readonly latency: string;
  readonly signed: { readonly secret: string; readonly urls: readonly string[] };
}

const [name, checkout = "."] = process.argv.slice(2);
const file = new URL(`${name}.json`, import.meta.url);
if (name === undefined || existsSync(file)) {
  console.error(name === undefined ? "Usage: node record.node.ts NAME [CHECKOUT]" : `${name} is already recorded.`);
  process.exit(2);
}

async function callAt(
  cwd: string,
  base: string,
  target: string,
  body?: object,
): Promise<[request: string, body: string]> {
  const method = body === undefined ? "GET" : "POST";
  const token = readFileSync(join(cwd, ".meridian/token"), "utf8").trim();
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const response = await fetch(`${base}${target}`, { method, headers, body: body && JSON.stringify(body) });
  if (!response.ok) throw new Error(`${target}: ${await response.text()}`);
  // One sample of a time series shows its shape.
  const shorten = (key: string, value: unknown) => (key === "series" && Array.isArray(value) ? value.slice(-1) : value);
  return [`${method} ${target.split("?")[0]}`, JSON.stringify(await response.json(), shorten)];
}

async function record({ cwd, site, api, print }: ReleaseRun): Promise<ReleaseRecord> {
  const call = (target: string, body?: object, base = api) => callAt(cwd, base, target, body);
  const latency = await print("latency --places DE --samples 3");
  const urls: string[] = [];
  for (const target of ["/größe%20[1]|^.pdf?f[]=a|b&g={'}", "/a.pdf?", "/[1]|/a.ts --prefix"]) {
    urls.push(JSON.parse(await print(`sign ${site}${target} --key k --secret-name URL_KEY --expires 1h`)).url);
  }
  const purge = await call("/v1/purges", { tags: ["a"], wait: "complete", timeoutSeconds: 60 });
  const others = ["purges", "regions", "stats", `explain?url=${site}/a`].map((path) => call(`/v1/${path}`));
  const { admin } = JSON.parse(readFileSync(join(cwd, ".meridian/run.json"), "utf8"));
  const responses = Object.fromEntries(await Promise.all([purge, ...others, call("/regions", undefined, admin)]));
  const [, description] = await call("/v1/openapi.json");
  const surface = await surfaceOf(resolve(checkout), JSON.parse(description) as OpenApi);
  return { surface, answers: responses, latency, signed: { secret: SIGNING_SECRET, urls } };
}

const recorded = await withRun(checkout, Number(process.env.PORT ?? 18_787), record);
writeFileSync(file, `${JSON.stringify(recorded, null, 2)}\n`);
