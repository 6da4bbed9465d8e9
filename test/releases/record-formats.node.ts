// Records the formats of the present code as those of the release in package.json, and deletes the previous release's
// messages, surface and printed output. It is the last step of record.node.ts. It never changes a recorded release, and
// refuses formats that nodes of the previous one would misread.

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { misreadings, UNDERSTOOD } from "./compare.ts";
import { FORMATS } from "./formats.ts";
import { latestRelease, readRecord, recordsIn } from "./recorded.node.ts";
import { type StoredRecord, storedFormats } from "./stored/stored.ts";
import type { ReleaseRecord } from "./surface/record.node.ts";

const manifest = readFileSync(new URL("../../package.json", import.meta.url), "utf8");
const { version } = JSON.parse(manifest) as { readonly version: string };
const fileOf = (part: string, name: string): URL => new URL(`./${part}/${name}.json`, import.meta.url);
const write = (part: string, content: object): void =>
  writeFileSync(fileOf(part, version), `${JSON.stringify(content, null, 2)}\n`);

const { release, formats } = latestRelease();
const problems = misreadings(release, formats, FORMATS).filter((difference) => UNDERSTOOD[difference] === undefined);
if (release === version) problems.unshift(`release ${version} is recorded: raise the version in package.json`);
if (problems.length === 0) {
  const { latency, signed } = readRecord<ReleaseRecord>("surface", version);
  write("stored", { formats: storedFormats(FORMATS), latency, signed } satisfies StoredRecord);
  write(".", FORMATS);
  for (const part of [".", "surface", "printed"])
    for (const name of recordsIn(part)) if (name !== version) rmSync(fileOf(part, name));
  console.log(`Recorded the formats of ${version}. Deleted the messages, surface and printed output of ${release}.`);
  if (Object.keys(UNDERSTOOD).length > 0) console.log(`Empty UNDERSTOOD in compare.ts: it is about ${release}.`);
} else {
  console.error(problems.join("\n"));
  process.exitCode = 1;
}
