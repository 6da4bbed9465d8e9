// `node record.node.ts CHECKOUT NAME` records the keys that a release's commands print, from the port in PORT on.
// test/scenario/printed.test.ts demands them of the next release. A record is never replaced.

import { writeFileSync } from "node:fs";
import { withRun } from "../release-run.node.ts";
import { printedKeys } from "./printed.node.ts";

const [checkout, name] = process.argv.slice(2);
if (checkout === undefined || name === undefined) throw new Error("usage: node record.node.ts CHECKOUT NAME");
const keys = await withRun(checkout, Number(process.env.PORT ?? 18_787), printedKeys);
writeFileSync(new URL(`${name}.json`, import.meta.url), `${JSON.stringify(keys, null, 2)}\n`, { flag: "wx" });
