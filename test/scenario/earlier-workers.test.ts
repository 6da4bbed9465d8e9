// Own code that was written for a release gives visitors what it gave them with that release (test/releases/workers/).

import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { visitWorker } from "../releases/workers/visit.node.ts";
import { ROOT } from "../tidy/source-tree.ts";

const FIXTURES = `${ROOT}test/releases/workers`;
const RELEASES = readdirSync(FIXTURES).flatMap((name) => /^(.+)\.worker\.ts$/.exec(name)?.[1] ?? []);

test.for(RELEASES)("the Worker for %s responds as it did", async (release) => {
  expect(await visitWorker(ROOT, release)).toEqual(JSON.parse(readFileSync(`${FIXTURES}/${release}.json`, "utf8")));
});
