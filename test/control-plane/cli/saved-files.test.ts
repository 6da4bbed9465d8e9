// The files and secrets that commands read, as Windows and editors save them: each gives the result of a clean one, or
// a refusal that names the cause.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { register as purge } from "../../../control-plane/cli/commands/purge.node.ts";
import { register as sign } from "../../../control-plane/cli/commands/sign.node.ts";
import { register as top } from "../../../control-plane/cli/commands/top.node.ts";
import { readSavedRun } from "../../../control-plane/latency/compare/saved-run.node.ts";
import { appendToHistory, readHistoryFile } from "../../../control-plane/latency/history/history-file.node.ts";
import { readAdminToken } from "../../../control-plane/local/installation.node.ts";
import { ignoreWranglerFiles } from "../../../control-plane/local/prepare/before-wrangler-dev.node.ts";
import { StateFolder } from "../../../control-plane/local/state/state-folder.node.ts";
import { wranglerFile } from "../../../control-plane/package/wrangler-file.node.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import { FakeApi, KEYS, RECEIPT } from "./fake-api.ts";
import { runCommand } from "./run-command.ts";

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
  mkdirSync(join(folder, ".meridian"));
});

function put(name: string, bytes: Uint8Array): string {
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
}
const verify = (receipt: string, key: string) =>
  runCommand(purge, ["purge", "verify", "--receipt", receipt, "--key", key]);

describe.each<[string, (text: string) => Uint8Array]>([
  ["UTF-8 with a byte order mark", (text) => Buffer.from(`\ufeff${text}`)],
  ["UTF-16", (text) => Buffer.from(`\ufeff${text}\r\n`, "utf16le")],
  ["big-endian UTF-16", (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16()],
])("saved as %s", (_name, saved) => {
  it("a receipt and its key are verified", async () => {
    const run = await verify(put("a", saved(JSON.stringify(RECEIPT))), put("b", saved(JSON.stringify(KEYS))));
    expect(run).toMatchObject({ err: "", out: expect.stringContaining(RECEIPT.id) });
  });

  it("a latency run is read", async () => {
    const run = { v: 1, url: "http://h/", startedAt: 1, machineBusy: 0, places: [] };
    expect(await readSavedRun(put("a", saved(JSON.stringify(run))))).toEqual(run);
  });

  it("the admin token stays the same", async () => {
    const token = "a-token-of-more-than-16-characters";
    put(".meridian/token", saved(token));
    expect([readAdminToken(folder), await new StateFolder(join(folder, ".meridian")).token()]).toEqual([token, token]);
  });

  it("the history keeps its lines, and takes another", async () => {
    const file = put("a", saved("é"));
    await appendToHistory(file, "b");
    expect(await readHistoryFile(file)).toBe("é\nb\n");
  });

  it(".gitignore gets what it lacks, in an encoding that git reads", () => {
    const file = put(".gitignore", saved(".wrangler"));
    ignoreWranglerFiles(folder);
    expect(readFileSync(file, "utf8")).toMatch(/^\ufeff?\.wrangler\n\.dev\.vars\n$/);
  });

  it("Meridian's wrangler.toml is recognized", () => {
    const file = put("wrangler.toml", saved('main = ".meridian/script/worker.js"'));
    expect(wranglerFile(folder)).toBe(file);
  });
});

it("a .gitignore in Windows-1252 keeps its bytes", () => {
  const file = put(".gitignore", Buffer.from("# büro\r\n", "latin1"));
  ignoreWranglerFiles(folder);
  expect(readFileSync(file, "latin1")).toBe("# büro\r\n.dev.vars\n.wrangler\n");
});

it("a receipt in Windows-1252 is refused with its line, and so is an empty name of a file", async () => {
  const keys = put("b", Buffer.from(JSON.stringify(KEYS)));
  const run = await verify(put("a", Buffer.from('{\n"reason": "é"}', "latin1")), keys);
  expect(run).toMatchObject({ exit: 2, err: expect.stringMatching(/a, line 2 .* save the file as UTF-8/) });
  expect(await verify("", keys)).toMatchObject({ exit: 2, err: expect.stringContaining("is empty") });
});

it("a token file that no request could carry is named", () => {
  put(".meridian/token", Buffer.from("token", "utf16le"));
  expect(() => readAdminToken(folder)).toThrow(/token contains characters that no token has/);
});

it.each(["\ufeffabc", "abc\r\n", '"abc"', "'abc'"])(
  "%j is the token abc, and no secret to sign with",
  async (value) => {
    const api = new FakeApi();
    const address = await api.start(() => ({ status: 500, body: {} }));
    await runCommand(top, ["top", "--api", address], { environment: { MERIDIAN_TOKEN: value } });
    api.stop();
    expect(api.requests[0]?.token).toBe("Bearer abc");
    const words = ["sign", "https://h.example/", "--key", "k", "--secret-name", "KEY", "--expires", "1h"];
    expect(await runCommand(sign, words, { environment: { KEY: value } })).toMatchObject({ exit: 2, out: "" });
  },
);
