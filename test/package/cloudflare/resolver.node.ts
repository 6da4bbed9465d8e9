// The DNS resolver of the user's machine. A name without a record does not resolve, and stays missing for longer than
// any test (RFC 2308; Cloudflare's documents, "Newly created record still does not resolve"). A new custom domain's
// record appears late. The state is a folder, which only-loopback.mjs uses in the commands' processes.

import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { StandInAccount } from "./account.node.ts";

/** Has a file for each name in `names`, and also in `late` until its record appears. `missing` is the negative cache. */
export class StandInResolver {
  readonly folder: string;

  constructor(home: string) {
    this.folder = join(home, "resolver");
    for (const list of ["names", "late", "missing"]) mkdirSync(join(this.folder, list), { recursive: true });
  }

  /** Makes the names those of the account. */
  update({ records, domains }: StandInAccount): void {
    const [known, names] = [readdirSync(join(this.folder, "names")), [...records.keys(), ...domains.keys()]];
    for (const host of known.filter((one) => !names.includes(one))) rmSync(join(this.folder, "names", host));
    for (const host of names.filter((one) => !known.includes(one))) {
      if (domains.has(host)) writeFileSync(join(this.folder, "late", host), "");
      writeFileSync(join(this.folder, "names", host), "");
    }
  }

  /** The names that were requested before they existed. */
  missing = (): string[] => readdirSync(join(this.folder, "missing"));
}
