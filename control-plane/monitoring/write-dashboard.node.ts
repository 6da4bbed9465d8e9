// Writes the Grafana dashboard (`npm run dashboard`).

import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { grafanaDashboard } from "./dashboard.ts";

const file = fileURLToPath(new URL("./grafana-dashboard.json", import.meta.url));
writeFileSync(file, `${JSON.stringify(grafanaDashboard(), null, 2)}\n`);
console.log(`${file} is up to date.`);
