// The state folder after full disks, power cuts and manual edits: which files are recreated, which are reported, and
// that nothing is deleted.

import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import type { RunRecord } from "../../../../control-plane/local/state/state-files.ts";
import { StateFolder } from "../../../../control-plane/local/state/state-folder.node.ts";
import { isRunning } from "../../../../control-plane/local/supervision/processes.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";
import { needs } from "../../../fixtures/systems.ts";

let path: string;
let folder: StateFolder;
let notices: string[];
beforeEach(async () => {
  path = temporaryFolder();
  notices = [];
  folder = new StateFolder(path, (text) => notices.push(text));
  await folder.prepare();
});

const put = (name: string, text: string): Promise<void> => writeFile(join(path, name), text);
const aside = async (name: string): Promise<string | undefined> =>
  (await readdir(path)).find((found) => found.startsWith(`${name}.damaged-`));

describe.each([
  ["token", () => folder.token()],
  ["cluster-key", () => folder.clusterKey()],
] as const)("the %s", (name, read) => {
  test("is created once and reused", async () => {
    const made = await read();
    expect(made).toMatch(/^[\w-]{43}$/);
    expect(await read()).toBe(made);
    expect(notices).toEqual([]);
  });

  test.each([
    ["empty", ""],
    ["cut", "short"],
    ["garbage", "\u0000\u0001\u0002 garbage of a full disk"],
  ])("is recreated if it is %s; the old file is kept under a new name, with a notice", async (_, text) => {
    await put(name, text);
    expect(await read()).toMatch(/^[\w-]{43}$/);
    const setAside = await aside(name);
    expect(await readFile(join(path, setAside ?? ""), "utf8")).toBe(text);
    expect(notices).toEqual([expect.stringContaining(join(path, name))]);
    expect(notices[0]).toContain(setAside);
  });

  test("is recreated if a folder is in its place", async () => {
    await mkdir(join(path, name));
    expect(await read()).toMatch(/^[\w-]{43}$/);
    expect(await aside(name)).toBeDefined();
  });
});

describe("the record of a run", () => {
  const run = { v: 1, launcherPid: 1, startedAt: "2026-01-01T00:00:00.000Z", regions: {} } as RunRecord;

  test("is written if a folder is in its place, which is moved aside with a notice", async () => {
    const file = join(path, "run.json");
    await mkdir(join(file, "not empty"), { recursive: true });
    await folder.writeRun(run);
    expect(JSON.parse(await readFile(file, "utf8"))).toMatchObject({ launcherPid: 1 });
    expect(notices).toEqual([expect.stringContaining(`${file} was a folder in place of a file`)]);
    expect(await aside("run.json")).toBeDefined();
  });

  test("is written even if a folder is in place of the temporary file", async () => {
    await mkdir(join(path, "run.json.new", "x"), { recursive: true });
    await folder.writeRun(run);
    expect((await readdir(path)).filter((name) => name.startsWith("run.json"))).toEqual(["run.json"]);
  });

  test("is named by errors instead of the temporary file", async () => {
    await rm(path, { recursive: true });
    await expect(folder.writeRun(run)).rejects.toMatchObject({ path: join(path, "run.json") });
  });
});

describe("run.json", () => {
  test.each([[""], ['{"v":1,"launcher'], ["[]"]])(
    "that cannot be read (%j) is moved aside by a start",
    async (json) => {
      await put("run.json", json);
      expect(await folder.takeLeftRun()).toBeUndefined();
      expect(await aside("run.json")).toBeDefined();
      expect(notices).toEqual([expect.stringContaining("run.json")]);
    },
  );

  test("of a run whose pid was reused does not count as an active run", async (context) => {
    needs("ps", context);
    const run: RunRecord = {
      v: 1,
      // The process that runs this file's workers: a Node program, but not a launcher.
      launcherPid: process.ppid,
      startedAt: "2020-01-01T00:00:00.000Z",
      frontDoor: "http://127.0.0.1:1",
      control: "http://127.0.0.1:1",
      direct: "http://127.0.0.1:1",
      admin: "http://127.0.0.1:1",
      regions: {},
    };
    expect(await isRunning(run, "token")).toBe(false);
    expect(await isRunning({ ...run, startedAt: new Date().toISOString() }, "token")).toBe(true);
    expect(await isRunning({ ...run, launcherPid: process.pid }, "token")).toBe(false);
  });
});

test("a record is removed by the run that wrote it, and not by another in the same folder", async () => {
  const run = { v: 1, launcherPid: process.pid, startedAt: "2026-01-01T00:00:00.000Z", regions: {} } as RunRecord;
  await folder.writeRun({ ...run, launcherPid: process.ppid });
  await folder.removeOwnRun();
  expect(await readdir(path)).toContain("run.json");
  await folder.writeRun(run);
  await folder.removeOwnRun();
  expect(await readdir(path)).not.toContain("run.json");
});

test("incomplete temporary files are removed, and so are folders in their place", async () => {
  await put("run.json.new", "{");
  await mkdir(join(path, "token.new"));
  await folder.prepare();
  expect((await readdir(path)).filter((name) => name.endsWith(".new"))).toEqual([]);
});

test("a file in place of a folder is moved aside", async () => {
  await rm(join(path, "logs"), { recursive: true });
  await put("logs", "not a folder");
  await folder.prepare();
  expect(await aside("logs")).toBeDefined();
  expect(await readdir(join(path, "logs"))).toEqual([]);
});
