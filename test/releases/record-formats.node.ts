// Records the formats of the present code as those of the release in package.json. It is the last step of
// record.node.ts. It never changes a recorded release, and refuses formats that nodes of an earlier one
// would misread.

import { readFileSync, writeFileSync } from "node:fs";
import { misreadings, UNDERSTOOD } from "./compare.ts";
import { FORMATS } from "./formats.ts";
import { recordedReleases } from "./recorded.node.ts";

const manifest = readFileSync(new URL("../../package.json", import.meta.url), "utf8");
const { version } = JSON.parse(manifest) as { readonly version: string };
const recorded = recordedReleases();
const problems = recorded
  .flatMap(({ release, formats }) => misreadings(release, formats, FORMATS))
  .filter((difference) => UNDERSTOOD[difference] === undefined);
if (recorded.some(({ release }) => release === version))
  problems.unshift(`release ${version} is recorded: raise the version in package.json`);
if (problems.length === 0) {
  writeFileSync(new URL(`./${version}.json`, import.meta.url), `${JSON.stringify(FORMATS, null, 2)}\n`);
  console.log(`Recorded the message formats of ${version}.`);
} else {
  console.error(problems.join("\n"));
  process.exitCode = 1;
}
