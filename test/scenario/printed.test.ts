// Scripts read what commands print with `--json`, so no key of a release may go.

import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { printedKeys } from "../releases/printed/printed.node.ts";
import { withRun } from "../releases/release-run.node.ts";
import { losses } from "../releases/surface/surface.ts";
import { ROOT } from "../tidy/source-tree.ts";

const FOLDER = `${ROOT}test/releases/printed/`;

test("commands print every key that a recorded release printed", async () => {
  const present = await withRun(ROOT, await freeFrontDoor(), printedKeys);
  const records = readdirSync(FOLDER).filter((name) => name.endsWith(".json"));
  expect(records).not.toEqual([]);
  for (const name of records)
    expect(losses(JSON.parse(readFileSync(FOLDER + name, "utf8")), present), name).toEqual([]);
}, 240_000);
