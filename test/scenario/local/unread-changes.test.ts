// Commands that change something finish their work when their output is lost. They run as processes, in a project.

import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { ROOT } from "../../tidy/source-tree.ts";

const CLI = "node_modules/meridian/control-plane/cli/meridian.mjs";
const STANDALONE_RELAY = `${ROOT}control-plane/relay/main.node.ts`;

/** A site that also serves the project's folder, and a control API that accepts purges and creates tokens. */
const { url } = await serve(async (request, response) => {
  const sent = await text(request);
  if (request.url?.startsWith("/v1/")) {
    const receipt = { id: "1", state: "complete", dryRun: sent.includes("dryRun") || undefined };
    const token = { name: "ci", secret: "tea", scopes: ["purge"], expiresAt: 0 };
    response.writeHead(200, { "content-type": "application/json" });
    return response.end(JSON.stringify(request.url.startsWith("/v1/tokens") ? token : receipt));
  }
  const body = request.url === "/.meridian/.gitignore" ? "*\n" : "<!doctype html><title>Tea</title><p>Tea";
  return response.writeHead(200, { "content-type": "text/html", "content-length": body.length }).end(body);
});

let project: string;
beforeEach(() => {
  project = fs.mkdtempSync(join(tmpdir(), "meridian-unread-"));
  fs.mkdirSync(join(project, "node_modules"));
  fs.symlinkSync(ROOT, join(project, "node_modules/meridian"));
  fs.writeFileSync(join(project, "package.json"), "{}");
});
afterEach(() => fs.rmSync(project, { recursive: true }));

function start(words: readonly string[], output: "pipe" | number = "pipe") {
  const env = { ...process.env, MERIDIAN_API: url, MERIDIAN_TOKEN: "tea" };
  return spawn(process.execPath, words, { cwd: project, env, stdio: ["ignore", output, "pipe"] });
}

async function unread(output: "a closed pipe" | "a full disk", ...words: string[]) {
  const full = fs.openSync("/dev/full", "w");
  const child = start([CLI, ...words], output === "a full disk" ? full : "pipe");
  fs.closeSync(full);
  child.stdout?.destroy();
  const [err, [code]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  return { code, err };
}

describe("init", () => {
  test.each([
    ["a closed pipe", 0],
    ["a full disk", 1],
  ] as const)("into %s writes its files, gives its warnings, and exits with %i", async (output, exit) => {
    fs.writeFileSync(join(project, "meridian.config.ts"), "old");
    const { code, err } = await unread(output, "init", url, "--place=weur", "--force");
    expect(code, err).toBe(exit);
    expect(fs.readFileSync(join(project, "meridian.config.ts"), "utf8")).toMatch(/defineConfig\(\{.*\}\);\s*$/s);
    expect(fs.existsSync(join(project, "wrangler.toml"))).toBe(true);
    expect(err).toMatch(/warning: .*\.meridian/);
    expect(err.match(/output is incomplete/g) ?? []).toHaveLength(exit);
  });

  test.each([
    ["a closed pipe", 141],
    ["a full disk", 1],
  ] as const)("with --print into %s exits with %i", async (output, exit) => {
    expect((await unread(output, "init", url, "--place=weur", "--print")).code).toBe(exit);
    expect(fs.existsSync(join(project, "meridian.config.ts"))).toBe(false);
  });
});

test("a token whose secret nobody reads is a failure, with the way to a new secret", async () => {
  const { code, err } = await unread("a closed pipe", "token", "create", "--name=ci", "--scopes=purge", "--json");
  expect([code, err]).toEqual([1, expect.stringContaining("token rotate")]);
});

test.each([
  ["meridian relay", CLI],
  ["meridian-relay", STANDALONE_RELAY],
])("%s accepts purges after its log has lost its reader", async (_, main) => {
  const address = `127.0.0.1:${await freeFrontDoor()}`;
  const relay = start([main, "relay", "--listen", address, "--site", `http://${address}`, "--state", "relay"]);
  const exited = once(relay, "exit");
  try {
    await once(relay.stdout, "data");
    relay.stdout.destroy();
    for (const page of [1, 2, 3, 4])
      expect((await fetch(`http://${address}/${page}`, { method: "PURGE" })).status).toBe(200);
  } finally {
    relay.kill("SIGINT");
  }
  expect(await exited).toEqual([0, null]);
});
