// `node record.node.ts CHECKOUT NAME`: runs the Worker NAME with the release in CHECKOUT, which must be installed, and
// writes what visitors get beside it. test/scenario/earlier-workers.test.ts demands the same of every later release.

import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { visitWorker } from "./visit.node.ts";

const [checkout, name] = process.argv.slice(2);
if (checkout === undefined || name === undefined) throw new Error("usage: node record.node.ts CHECKOUT NAME");
const responses = await visitWorker(resolve(checkout), name);
writeFileSync(join(import.meta.dirname, `${name}.json`), `${JSON.stringify(responses, null, 2)}\n`, { flag: "wx" });
