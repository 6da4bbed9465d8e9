// Scripts read what commands print with `--json`, so no key of the latest release may go without an upgrade step.

import { expect, test } from "vitest";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { printedKeys } from "../releases/printed/printed.node.ts";
import { latestRelease, readRecord, upgradingPage } from "../releases/recorded.node.ts";
import { withRun } from "../releases/release-run.node.ts";
import { unannounced } from "../releases/surface/surface.ts";
import { ROOT } from "../tidy/source-tree.ts";

test("commands print every key that the latest release printed", async () => {
  const present = await withRun(ROOT, await freeFrontDoor(), printedKeys);
  expect(unannounced(readRecord("printed", latestRelease().release), present, upgradingPage())).toEqual([]);
}, 240_000);
