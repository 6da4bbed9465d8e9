// The import arrows, the split by runtime and the homes of libraries hold in the tree, and each rule detects a
// violation.

import { describe, expect, test } from "vitest";
import {
  cachedFetches,
  commandLineOnTop,
  consoleCalls,
  fileReads,
  globalFetches,
  importArrows,
  layers,
  libraryHomes,
  nativeTimers,
  noFolderCircles,
  runtimeSplit,
  toolsApart,
  wholeZod,
} from "./import-rules.ts";
import { importsOf, readTree, runtimeOf } from "./source-tree.ts";

const tree = readTree(".ts", ".tsx", ".mjs");
const file = (path: string, text: string) => [{ path, text }];

test("the tree has files to check", () => {
  expect(tree.length).toBeGreaterThan(50);
});

test("imports between the folders of config, control-plane and edge run downward", () => {
  expect(layers(tree)).toEqual([]);
  expect(layers(file("edge/store/a.ts", 'import type { A } from "../shard/a.ts";'))).toHaveLength(1);
  expect(layers(file("edge/shard/a.ts", 'import type { A } from "../store/a.ts";'))).toEqual([]);
  expect(layers(file("edge/a.ts", ""))).toHaveLength(1);
  expect(layers(file("control-plane/hub/a.ts", 'import type { A } from "../api/a.ts";'))).toHaveLength(1);
  expect(layers(file("config/runtime/a.ts", 'import type { A } from "../schema/a.ts";'))).toHaveLength(1);
});

test("no folders import each other in a circle", () => {
  expect(noFolderCircles(tree)).toEqual([]);
  const chain = [...file("edge/x/a/1.ts", 'import "../b/1.ts";'), ...file("edge/x/b/2.ts", 'import "../c/d/1.ts";')];
  expect(noFolderCircles(chain)).toEqual([]);
  expect(noFolderCircles([...chain, ...file("edge/x/c/2.ts", 'import type { A } from "../a/2.ts";')])).toHaveLength(3);
});

test("users' files have one reader", () => {
  expect(fileReads(tree)).toEqual([]);
  expect(fileReads(file("control-plane/local/a.node.ts", 'import { readFile as read } from "node:fs";'))).toHaveLength(
    1,
  );
  expect(fileReads(file("control-plane/local/a.node.ts", 'fs.readFileSync(path, "utf8");'))).toHaveLength(1);
});

test("nothing that is deployed imports a tool", () => {
  expect(toolsApart(tree)).toEqual([]);
  expect(toolsApart(file("control-plane/api/a.ts", 'import { a } from "../local/a.ts";'))).toHaveLength(1);
});

test("no other folder imports the command line", () => {
  expect(commandLineOnTop(tree)).toEqual([]);
  const text = 'import type { A } from "../cli/a.ts";';
  expect(commandLineOnTop(file("control-plane/deploy/a.ts", text))).toHaveLength(1);
  expect(commandLineOnTop(file("control-plane/cli/b.ts", text))).toEqual([]);
});

describe("imports between the top-level folders", () => {
  test("follow the arrows", () => {
    expect(importArrows(tree)).toEqual([]);
  });

  test.each([
    ["origin/origin.ts", "../edge/http/headers-list.ts"],
    ["origin/origin.ts", "../control-plane/purge/vector.ts"],
    ["control-plane/api/purge.ts", "../../edge/serve/serve.worker.ts"],
    ["control-plane/api/purge.ts", "../../origin/origin.ts"],
    ["edge/serve/serve.worker.ts", "../../control-plane/hub/hub.worker.ts"],
    ["edge/serve/serve.worker.ts", "../../control-plane/worker.ts"],
    ["config/runtime/units.ts", "../../edge/http/headers-list.ts"],
    ["edge/serve/serve.worker.ts", "../../test/origin/world.ts"],
  ])("are found when %s imports %s", (path, specifier) => {
    expect(importArrows(file(path, `import { x } from "${specifier}";`))).toHaveLength(1);
  });

  test("let the deployed entry mount the control plane, and the edge check entries against purges", () => {
    expect(importArrows(file("edge/worker.ts", 'export { Hub } from "../control-plane/worker.ts";'))).toEqual([]);
    expect(
      importArrows(file("edge/shard/a.ts", 'import { covers } from "../../control-plane/purge/vector.ts";')),
    ).toEqual([]);
  });
});

describe("imports between runtimes", () => {
  test("follow the runtime in the file's name", () => {
    expect(runtimeSplit(tree)).toEqual([]);
  });

  test.each([
    ["edge/a.ts", "./b.worker.ts"],
    ["edge/a.ts", "./b.node.ts"],
    ["edge/a.ts", "node:fs"],
    ["edge/a.ts", "cloudflare:workers"],
    ["edge/a.worker.ts", "./b.node.ts"],
    ["control-plane/a.node.ts", "./b.worker.ts"],
    ["control-plane/a.node.ts", "./worker.ts"],
    ["control-plane/a.browser.ts", "node:fs"],
    ["control-plane/a.browser.ts", "./b.node.ts"],
    ["control-plane/a.web.ts", "node:fs"],
    ["control-plane/a.web.ts", "./b.browser.ts"],
    ["control-plane/a.ts", "./b.web.ts"],
  ])("are found when %s imports %s", (path, specifier) => {
    expect(runtimeSplit(file(path, `import type { X } from "${specifier}";`))).toHaveLength(1);
  });

  test.each([
    ["edge/a.ts", "pure"],
    ["edge/a.worker.ts", "worker"],
    ["edge/worker.ts", "worker"],
    ["control-plane/cli/main.node.ts", "node"],
    ["control-plane/dashboard/app.browser.ts", "browser"],
    ["control-plane/client/client.web.ts", "web"],
    ["control-plane/dashboard/view/map.tsx", "pure"],
    ["test/origin/limiter.test.ts", "test"],
  ])("take %s to run as %s", (path, runtime) => {
    expect(runtimeOf(path)).toBe(runtime);
  });
});

test("zod is imported so that bundlers keep only what is used", () => {
  expect(wholeZod(tree)).toEqual([]);
  expect(wholeZod(file("config/a.ts", 'import { z } from "zod";'))).toHaveLength(1);
  expect(wholeZod(file("config/a.ts", 'import * as z from "zod";'))).toEqual([]);
  expect(wholeZod(file("config/a.ts", 'import type { z } from "zod";'))).toEqual([]);
});

describe("each library", () => {
  test("is imported only in its home", () => {
    expect(libraryHomes(tree)).toEqual([]);
  });

  test("is detected outside its home, and so is one without a home", () => {
    expect(libraryHomes(file("edge/serve/serve.worker.ts", 'import { Hono } from "hono/tiny";'))).toHaveLength(1);
    expect(libraryHomes(file("edge/shard/a.ts", 'import pad from "left-pad";'))).toHaveLength(1);
    expect(libraryHomes(file("edge/store/entries.ts", 'import { LRUCache } from "lru-cache";'))).toEqual([]);
  });
});

test("every form of import is detected, and none in a comment", () => {
  const text = [
    'import a from "./a.ts";',
    'import {\n  b,\n} from "./b.ts";',
    'export { c } from "./c.ts";',
    'export * from "./d.ts";',
    'import "./e.ts";',
    'const f = await import("./f.ts");',
    '// import g from "./g.ts";',
    '/* import h from "./h.ts"; */',
  ].join("\n");
  expect(importsOf({ path: "edge/x.ts", text }).sort()).toEqual(
    ["a", "b", "c", "d", "e", "f"].map((name) => `./${name}.ts`),
  );
});

test("one file writes to the log of the deployed script", () => {
  expect(consoleCalls(tree)).toEqual([]);
  expect(consoleCalls(file("edge/a.worker.ts", 'console.error("x");'))).toHaveLength(1);
  expect(consoleCalls(file("control-plane/cli/a.node.ts", 'console.error("x");'))).toEqual([]);
});

describe("fetches of external addresses", () => {
  test("are made in one place, which disables the platform's cache", () => {
    expect(globalFetches(tree)).toEqual([]);
    expect(globalFetches(file("edge/a.worker.ts", "const answer = await fetch(url);"))).toHaveLength(1);
    expect(globalFetches(file("edge/a.worker.ts", "await node.fetch(url);\n  fetch(request: Request) {}"))).toEqual([]);
  });

  test("bypass that cache also if they are for keys or node information", () => {
    expect(cachedFetches(tree)).toEqual([]);
    const keys = (init: string) =>
      file("config/runtime/http/json-web-token.worker.ts", `await fetch(url, { ${init} });`);
    expect(cachedFetches(keys("cf: { cacheTtl: -1 }"))).toHaveLength(1);
    expect(cachedFetches(keys('cache: "no-store"'))).toEqual([]);
  });
});

describe("native timers", () => {
  test("are those of one file, because each can hold the clock back, and costs an object memory or money", () => {
    expect(nativeTimers(tree)).toEqual([]);
  });

  test.each(["setTimeout(act, 1)", "clearTimeout(timer)", "scheduler.wait(1)", "AbortSignal.timeout(1)"])(
    "are found in %s",
    (call) => {
      expect(nativeTimers(file("edge/a.worker.ts", `${call};`))).toHaveLength(1);
    },
  );
});
