// Loading modules takes most of a command's time. These tests count modules, because time depends on the machine.

import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";
import { json } from "node:stream/consumers";
import { expect, it } from "vitest";
import { packageFile } from "../../../control-plane/package/locations.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";

/** Runs before the command, and writes what it loaded to descriptor 3. Only `moduleLoadList` has Node's internals. */
const RECORDER = `
  import { writeSync } from "node:fs";
  import { registerHooks } from "node:module";
  const files = [];
  registerHooks({ load: (url, context, next) => (url.startsWith("file:") && files.push(url), next(url, context)) });
  process.on("exit", () => writeSync(3, JSON.stringify({ files, internals: process.moduleLoadList })));`;

async function run(line: string) {
  const recorder = `data:text/javascript,${encodeURIComponent(RECORDER)}`;
  const words = ["--import", recorder, packageFile("control-plane/cli/meridian.mjs"), ...line.split(" ")];
  const child = spawn(process.execPath, words, { stdio: ["ignore", "ignore", "ignore", "pipe"] });
  const [loaded, [status]] = await Promise.all([json(child.stdio[3] as Readable), once(child, "exit")]);
  const { files, internals } = loaded as { files: string[]; internals: string[] };
  const commands = files.flatMap((url) => /\/cli\/commands\/([\w-]+)\.node\.ts$/.exec(url)?.[1] ?? []);
  const undici = [...files, ...internals].filter((name) => /(?:node_modules|deps)\/undici\//.test(name));
  return { status, files, commands, undici };
}

it.each([
  ["--version", 0],
  ["--help", 0],
  ["help", 0],
  ["stats", 2],
])("meridian %s loads no command, and at most 60 modules", async (line, exitCode) => {
  const { status, files, commands, undici } = await run(line);
  expect({ status, commands, undici }).toEqual({ status: exitCode, commands: [], undici: [] });
  expect(files.length).toBeLessThanOrEqual(60);
});

it.each([
  ["status", ["status"]],
  ["purge list", ["purge", "purge-prefetch", "purge-receipts"]],
])("meridian %s loads no other command, no undici, and at most 330 modules", async (line, own) => {
  const server = await serve((_request, response) => response.writeHead(404).end());
  const { status, files, commands, undici } = await run(`${line} --api ${server.url} --token unused`);
  expect({ status, commands: commands.sort(), undici }).toEqual({ status: 1, commands: own, undici: [] });
  expect(files.length).toBeLessThanOrEqual(330);
});
