// Writes the pages that are generated from the code (`npm run pages`).

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { buildProgram } from "../../control-plane/cli/program.node.ts";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { COMMANDS_PAGE, commandsPage } from "./commands-page.ts";
import { ERRORS_PAGE, errorsPage, TROUBLESHOOTING_PAGE, troubleshootingPage } from "./errors-page.ts";
import { LIMITS_PAGE, limitsPage } from "./limits-page.ts";
import { SECTIONS, SETTINGS_PAGE, settingsPage } from "./settings-page.ts";

const pages = {
  [ERRORS_PAGE]: errorsPage(),
  [TROUBLESHOOTING_PAGE]: troubleshootingPage(readFileSync(ROOT + TROUBLESHOOTING_PAGE, "utf8")),
  [COMMANDS_PAGE]: commandsPage(await buildProgram()),
  [LIMITS_PAGE]: limitsPage(),
  [SETTINGS_PAGE]: settingsPage(SECTIONS, readTree(".ts")),
};
for (const [path, text] of Object.entries(pages)) {
  const isSame = existsSync(ROOT + path) && readFileSync(ROOT + path, "utf8") === text;
  if (!isSame) writeFileSync(ROOT + path, text);
  console.log(isSame ? `${path} is unchanged.` : `Wrote ${path}.`);
}
