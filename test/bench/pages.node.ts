// `npm run bench -- pages`: how long whole pages of a generated site take, and how many requests its origin gets: without
// a CDN, behind models of two ordinary CDNs, and behind the deployed script. It runs on virtual time, reads no file of
// traffic, and nothing leaves the machine. The run fails if a request gets anything but the origin's response.

import { reportOf } from "./pages/report.ts";
import { compare, HELP, type Row, rowsOf } from "./pages/rows.node.ts";

function wantedRows(): Row[] | "help" {
  try {
    return rowsOf(process.argv.slice(2));
  } catch (error) {
    console.error(`${(error as Error).message}\n${HELP}`);
    process.exit(2);
  }
}

async function print(rows: readonly Row[]): Promise<void> {
  console.log(
    "A generated site, simulated from empty caches. A page view lasts until the first byte of its last file.",
  );
  for (const row of rows) {
    const comparison = await compare(...row.sites);
    console.log(`\n${reportOf(row, comparison)}`);
    const { wrong, refused } = comparison.verdict;
    if (wrong.size + refused === 0) continue;
    console.error(`Wrong answers: ${wrong.size}. Refused requests: ${refused}.`);
    for (const [{ target }, got] of wrong.entries().take(1)) console.error(`${target} got ${got}`);
    process.exitCode = 1;
  }
}

const rows = wantedRows();
if (rows === "help") console.log(HELP);
else await print(rows);
