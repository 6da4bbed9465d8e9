// Follows docs/guide/watch-it-work.md behind `npm start`, in a copy of the checkout and on other ports. Each command must
// print the lines below it, in their order. There, "..." stands for any text. The tests run in order.
// Two control runs then repeat the experiments in copies that lack their mechanisms, and must get other results.
// The mechanisms that one copy lacks do not affect each other's experiments.

import { cpSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import example from "../../config/example.config.ts";
import { validate } from "../../config/schema/validate.ts";
import { withAddresses } from "../../config/version/settings.ts";
import { buildRing } from "../../edge/hashing/ring.ts";
import { HeadersList } from "../../edge/http/headers-list.ts";
import { cacheKey } from "../../edge/request/cache-key.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { makeScratch, Project } from "../package/project.node.ts";
import type { Program } from "../sites/program.node.ts";
import { filePaths, ROOT } from "../tidy/source-tree.ts";

/** A command, and the lines that the page shows below it. */
type Step = readonly string[];
/** Replaces a text that a file has once. */
type Edit = readonly [path: string, text: string, replacement: string];

/** How many product pages a fifth shard takes. A cache key depends on the ports of the front door and the shop. */
function movedPages(frontDoor: number): number {
  const shop = { ...example.origins.shop, url: `http://127.0.0.1:${frontDoor + 12}` };
  const checked = validate({ ...example, origins: { ...example.origins, shop } });
  const route = checked.kind === "valid" ? withAddresses(checked.config).routes.at(-1) : undefined;
  if (route === undefined) throw new Error("the example's configuration is invalid");
  const ring = buildRing("enam", [1, 1, 1, 1, 1]);
  return Array.from({ length: 24 }, (_, index) => `http://127.0.0.1:${frontDoor}/products/${index + 1}`)
    .map((url) => cacheKey({ url, headers: HeadersList.from([]) }, route).key)
    .filter((key) => ring.owner(key) === 4).length;
}

// On a few ports no page moves, and the experiment would show nothing.
let port = await freeFrontDoor();
while (movedPages(port) === 0) port = await freeFrontDoor();

const MOVED_PAGES = /(?<=grep -c earlier-owner\n)\d+/;
const page = readFileSync(`${ROOT}docs/guide/watch-it-work.md`, "utf8");
const stepsIn = (text: string): Step[] =>
  [...text.matchAll(/^```console\n(.*?)^```/gms)]
    .flatMap(([, block = ""]) => block.split(/^\$ /m).slice(1))
    .map((step) => step.trim().split("\n"));
const experiments = page
  .replaceAll(":8787", `:${port}`)
  .replaceAll(":8799", `:${port + 12}`)
  .replace(MOVED_PAGES, String(movedPages(port)))
  .split(/^## /m)
  .slice(1)
  .map((section) => ({
    title: section.split("\n")[0],
    steps: stepsIn(section),
    /** The steps before the page's own control run. */
    ownSteps: stepsIn(section.split("As a control")[0] ?? ""),
  }));

/** Runs `npm start` during the tests of the current `describe`, in a copy of the checkout with these edits. */
function runningCopy(edits: readonly Edit[]): () => Project {
  let scratch: string;
  let clone: Project;
  let localRun: Program | undefined;
  beforeAll(async () => {
    scratch = makeScratch();
    clone = new Project(join(scratch, "meridian"));
    for (const path of filePaths()) cpSync(ROOT + path, join(clone.folder, path));
    symlinkSync(`${ROOT}node_modules`, join(clone.folder, "node_modules"));
    for (const [path, text, replacement] of edits) {
      const parts = clone.read(path).split(text);
      if (parts.length !== 2) throw new Error(`${path} must have this once: ${text}`);
      clone.write(path, parts.join(replacement));
    }
    // npx records each clone in npm's cache.
    clone.variables = { npm_config_cache: join(scratch, "npm") };
    const started = clone.start(`npm start -- --port ${port}`);
    localRun = started;
    await started.until(() => started.output().includes("Meridian is ready"));
  });
  afterAll(async () => {
    await localRun?.stop();
    rmSync(scratch, { recursive: true, force: true });
  });
  return () => clone;
}

/** These report what the CDN learns a moment later, so the page sleeps before them. */
const IS_LATE = /^npx meridian (?:status|purge show)/;
/** Their figures depend on the machine's speed. */
const HAS_OTHER_FIGURES = /^npx meridian (?:status|purge show)|^for round/;

/** Matches an output that has these lines. With `anyFigures`, a figure stands for any but zero. */
function patternOf(lines: readonly string[], anyFigures: boolean): RegExp {
  const tokenOf = (token: string): string => {
    if (token === "...") return ".*";
    if (/^\s+$/.test(token)) return " +";
    if (anyFigures && /^m?s$/.test(token)) return "m?s";
    return anyFigures && /^(?!0$)[\d.]+$/.test(token) ? "(?:[1-9][\\d.,]*|0\\.\\d*[1-9])" : RegExp.escape(token);
  };
  const lineOf = (line: string): string =>
    `^${line
      .split(/(\.\.\.|\s+)/)
      .filter(Boolean)
      .map(tokenOf)
      .join("")}\\r?$`;
  return new RegExp(
    lines
      .filter((line) => line !== "...")
      .map(lineOf)
      .join("[^]*"),
    "m",
  );
}

/** The count after a hundred different URLs. Some of them may cost the origin a second request. */
const UNSHARED = /"total":\d{3},/;

/** What the page promises of a step's output. */
const promiseOf = ([command = "", ...lines]: Step): RegExp =>
  UNSHARED.test(lines.join()) ? UNSHARED : patternOf(lines, HAS_OTHER_FIGURES.test(command));

test("the page has six experiments, and each shows a result", () => {
  const showsResult = ({ steps }) => steps.some(([, ...lines]) => lines.some((line) => line !== "..."));
  expect(experiments.filter(showsResult)).toHaveLength(6);
});

test("the page shows as many moved pages as its own port gives", () => {
  expect(Number(MOVED_PAGES.exec(page)?.[0])).toBe(movedPages(8787));
});

describe("as the page says", () => {
  const clone = runningCopy([]);

  describe.each(experiments)("$title", ({ steps }) => {
    for (const step of steps) {
      const [command = ""] = step;
      if (command.startsWith("sleep ")) continue;
      test(command, async () => {
        const output = () => clone().run("bash -c", command);
        if (IS_LATE.test(command)) await expect.poll(output, { interval: 1_000 }).toMatch(promiseOf(step));
        else expect(await output()).toMatch(promiseOf(step));
      });
    }
  });

  test("the tour ends with about half of the bytes saved", async () => {
    const savedShare = async (): Promise<number> => {
      const status = await clone().run("npx meridian status");
      const [, sent, fetched] = /sent \D*(\d+) MiB, and fetched \D*(\d+) MiB/.exec(status) ?? [];
      return 1 - Number(fetched) / Number(sent);
    };
    await expect.poll(savedShare, { interval: 1_000 }).toBeGreaterThan(0.45);
  });
});

/** An experiment without its mechanism. */
interface Control {
  readonly name: string;
  /** The experiment's number on the page. */
  readonly experiment: number;
  readonly edits: readonly Edit[];
  /** A part of the command that shows the difference. The experiment runs up to the last such command. */
  readonly shownBy: string;
  /** What that command prints instead. */
  readonly prints: RegExp;
}

const LRU_CALL = /(?<=`)defineConfig.*"lru".*?(?=`)/.exec(page)?.[0] ?? "";

const CONTROL_RUNS: readonly (readonly Control[])[] = [
  [
    {
      name: "without a shield, each of the four regions fetches from the origin",
      experiment: 2,
      edits: [["edge/shard/upstream/shield-client.ts", 'request.context.tier === "shield"', "true"]],
      shownBy: "/admin/requests",
      prints: /"total":[4-8],/,
    },
    {
      name: "if hubs send only their own events, the purge does not reach apac",
      experiment: 4,
      edits: [
        [
          "control-plane/hub/peers/peer-delta.ts",
          "lacking(read, upTo,",
          "lacking(read, { [ledger.hub]: upTo[ledger.hub] ?? 0 },",
        ],
      ],
      shownBy: "purge show",
      prints: /^enam +(?:applied|complete).*^apac +pending/ms,
    },
    {
      name: "without earlier owners, the origin gets requests for the moved pages",
      experiment: 5,
      edits: [["edge/shard/upstream/moved-keys.ts", "ring.earlierOwner(key)", "undefined"]],
      shownBy: "/admin/requests",
      prints: /"path":"\/products\/\d+"/,
    },
    {
      // The pages are those that experiment 5 has prefetched.
      name: "with the page's setting for LRU, the files displace all pages from memory",
      experiment: 6,
      edits: [["config/meridian.config.ts", "defineConfig(example)", LRU_CALL]],
      shownBy: "shelf",
      prints: /^0$/m,
    },
  ],
  [
    {
      name: "without geography, all visitors get the same region",
      experiment: 1,
      edits: [
        [
          "edge/route/choose-region.ts",
          "= trips.filter(",
          "= trips.toSorted((a, b) => a.region.localeCompare(b.region)).filter(",
        ],
      ],
      shownBy: "Meridian-Region",
      prints: /^(?:Meridian-Region: apac\s+){4}$/,
    },
    {
      name: "without coalescing, the crowd costs the origin ten requests or more",
      experiment: 3,
      edits: [
        ["edge/serve/edge-request.ts", "query.member ??= query.asMember?.();", ""],
        [
          "edge/shard/fetch/flights.ts",
          'if (flightKind === "shared-fill") return flightKeyOf(shardRequest, names);',
          "return;",
        ],
      ],
      shownBy: "/admin/requests",
      prints: /"total":\d{2,}/,
    },
    {
      name: "if a key's shard is the remainder of its hash, four fifths of the keys move",
      experiment: 5,
      edits: [["config/runtime/ring-slots.ts", "return owner;", "return slot % seeds.length;"]],
      shownBy: "region shards",
      prints: /^80\.0 % of the keys moved/m,
    },
    {
      name: "without a cache, no download is a hit",
      experiment: 6,
      edits: [["config/example.config.ts", '"/cart/*"', '"/cart/*", "/files/*"']],
      shownBy: "for round",
      prints: /^(?:0\n){4}$/,
    },
  ],
];

test("each experiment has a control", () => {
  expect(new Set(CONTROL_RUNS.flat().map(({ experiment }) => experiment)).size).toBe(experiments.length);
});

for (const [index, controls] of CONTROL_RUNS.entries()) {
  describe(`control run ${index + 1}`, () => {
    const clone = runningCopy(controls.flatMap(({ edits }) => edits));
    // grep fails if it counts nothing.
    const outputOf = ([command]: Step): Promise<string> => clone().run("bash -c", `${command} || true`);

    test.for(controls.map((one) => [one.name, one] as const))("%s", async ([, { experiment, shownBy, prints }]) => {
      const steps = experiments[experiment - 1]?.ownSteps ?? [];
      const last = steps.findLastIndex(([command]) => command?.includes(shownBy));
      const telling = steps[last];
      if (telling === undefined) throw new Error(`experiment ${experiment} has no command with ${shownBy}`);
      for (const step of steps.slice(0, last)) await outputOf(step);
      const output = await outputOf(telling);
      expect(output).toMatch(prints);
      expect(output).not.toMatch(promiseOf(telling));
      // Later experiments need the links that this one has cut.
      for (const step of steps.filter(([command]) => command?.includes("region heal"))) await outputOf(step);
    });
  });
}
