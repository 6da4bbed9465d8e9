// Runs a recorded meridian.worker.ts under `up` of some checkout, before an origin that always compresses, and tells what
// visitors get. The Worker lists its own paths at /paths.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { startServer } from "../../fixtures/local-server.node.ts";
import { ROOT } from "../../tidy/source-tree.ts";

const FILLER = "<p>and a biscuit</p>".repeat(200);
const HEADERS = {
  "content-type": "text/html",
  "cache-control": "max-age=600",
  "content-encoding": "gzip",
  vary: "Accept-Encoding",
};
/** A browser's, and the one that the Workers request themselves. */
const CODINGS = ["gzip, deflate, br, zstd", "gzip"];

/** For each path, the different responses among misses and hits. */
export type Responses = Record<string, string[]>;

export async function visitWorker(checkout: string, release: string): Promise<Responses> {
  const cwd = mkdtempSync(join(tmpdir(), "meridian-worker-"));
  const origin = await startServer(({ url }, response) =>
    response.writeHead(200, HEADERS).end(gzipSync(`<h1>tea at ${url}</h1>${FILLER}`)),
  );
  const origins = { site: { url: origin.url } };
  const config = { origins, regions: { weur: {} }, routes: [{ name: "all", origin: "site" }] };
  writeFileSync(join(cwd, "site.mjs"), `export default ${JSON.stringify(config)};`);
  copyFileSync(join(import.meta.dirname, `${release}.worker.ts`), join(cwd, "meridian.worker.ts"));
  symlinkSync(`${ROOT}node_modules`, join(cwd, "node_modules"));

  const port = await freeFrontDoor();
  const words = `up --config site.mjs --state state --port ${port} --no-delay --json`.split(" ");
  const child = spawn(process.execPath, [join(checkout, "control-plane/cli/main.node.ts"), ...words], { cwd });
  const closed = once(child, "close");
  try {
    let output = "";
    await new Promise((resolve, reject) => {
      const hear = (text: Buffer): void => {
        output += text;
        if (output.includes('"kind":"ready"')) resolve(output);
      };
      for (const stream of [child.stdout, child.stderr]) stream.on("data", hear);
      void closed.then(() => reject(new Error(output)));
    });
    return await visit(`http://127.0.0.1:${port}`);
  } finally {
    child.kill();
    await closed;
    origin.stop();
    rmSync(cwd, { recursive: true });
  }
}

async function visit(site: string): Promise<Responses> {
  const responses: Responses = {};
  for (const path of (await (await fetch(`${site}/paths`)).json()) as string[]) {
    const seen = new Set<string>();
    for (const codings of [...CODINGS, ...CODINGS, ...CODINGS]) {
      const response = await fetch(site + path, { headers: { "accept-encoding": codings } });
      const text = (await response.text()).replace(FILLER, "...");
      seen.add([response.status, text, response.headers.get("x-own") ?? []].flat().join(" "));
    }
    responses[path] = [...seen];
  }
  return responses;
}
