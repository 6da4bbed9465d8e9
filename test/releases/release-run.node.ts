// Runs a checkout with one region in front of a small origin, so that its commands and its API can be recorded.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { startServer } from "../fixtures/local-server.node.ts";

/** The value of `URL_KEY` in the run's commands. */
export const SIGNING_SECRET = "a-key-for-recorded-signatures-only";

export interface ReleaseRun {
  /** The folder in which it runs. Its configuration is `site.mjs`. */
  readonly cwd: string;
  readonly site: string;
  readonly api: string;
  /** What a command prints with `--json`. Rejects if it fails. */
  readonly print: (line: string) => Promise<string>;
}

/** The result of `use`, while the checkout runs at `port`. */
export async function withRun<Result>(
  checkout: string,
  port: number,
  use: (run: ReleaseRun) => Promise<Result>,
): Promise<Result> {
  const [site, api] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port - 1}`];
  const cwd = mkdtempSync(join(tmpdir(), "meridian-release-"));
  const env = { ...process.env, MERIDIAN_API: api, MERIDIAN_TOKEN: undefined, URL_KEY: SIGNING_SECRET };
  const main = resolve(checkout, "control-plane/cli/main.node.ts");
  const print = async (line: string): Promise<string> =>
    (await promisify(execFile)(process.execPath, [main, ...line.split(" "), "--json"], { cwd, env })).stdout.trim();

  const origin = await startServer((_request, response) =>
    response.setHeader("cache-control", "max-age=60").end("a page"),
  );
  const config = { origins: { a: { url: origin.url } }, regions: { weur: {} }, routes: [{ name: "all", origin: "a" }] };
  writeFileSync(join(cwd, "site.mjs"), `export default ${JSON.stringify(config)}`);
  const flags = [
    "--config",
    "site.mjs",
    "--state",
    join(cwd, ".meridian"),
    "--port",
    `${port}`,
    "--no-delay",
    "--json",
  ];
  const run = spawn(process.execPath, [main, "up", ...flags], { cwd, env, stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(run, "exit");
  try {
    for await (const line of createInterface(run.stdout)) if (line.includes('"kind":"ready"')) break;
    return await use({ cwd, site, api, print });
  } finally {
    run.kill();
    await ended;
    origin.stop();
    rmSync(cwd, { recursive: true });
  }
}
