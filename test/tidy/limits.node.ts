// Writes the page of limits (`npm run limits`).

import { writeFileSync } from "node:fs";
import { LIMITS_PAGE, limitsPage } from "./limits-page.ts";
import { ROOT } from "./source-tree.ts";

writeFileSync(ROOT + LIMITS_PAGE, limitsPage());
console.log(`${LIMITS_PAGE} is up to date.`);
