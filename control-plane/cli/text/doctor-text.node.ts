// Formats the results of `meridian doctor`: how many problems there are, a row for each with what to do, the warnings,
// and then the names of the checks that are in order.

import { formatPlural } from "../../../config/runtime/wording.ts";
import type { CheckResult, CheckSeverity } from "../../doctor/check-result.ts";
import type { Terminal } from "../terminal.node.ts";
import { drawTable } from "./table.node.ts";

/** With `verbose`, every check has a row. */
export function doctorText(
  results: readonly CheckResult[],
  { verbose = false }: { readonly verbose?: boolean },
  terminal: Terminal,
): string {
  const { colours } = terminal;
  const having = (severity: CheckSeverity): CheckResult[] => results.filter((result) => result.severity === severity);
  const [problems, warnings, inOrder] = [having("problem"), having("warning"), having("ok")];
  const counts = `${formatPlural(problems.length, "problem")}, ${formatPlural(warnings.length, "warning")}.`;
  const tone = { ok: colours.green, warning: colours.yellow, problem: colours.red } as const;
  const shown = [...problems, ...warnings, ...inOrder.filter(({ advice }) => verbose || advice !== undefined)];
  const rows = shown.flatMap(({ severity, check, detail, advice }) => [
    [tone[severity](severity), check, detail],
    ...(advice?.split("\n") ?? []).map((line, index) => ["", "", colours.dim(`${index === 0 ? "->" : "  "} ${line}`)]),
  ]);
  const names = new Set(inOrder.filter((result) => !shown.includes(result)).map(({ check }) => check));
  return [
    colours.bold(problems.length + warnings.length === 0 ? "All checks passed." : counts),
    ...(rows.length > 0 ? [drawTable(["RESULT", "CHECK", "DETAILS"], rows, terminal)] : []),
    ...(names.size > 0 ? [`Passed: ${[...names].join(", ")}.\n--verbose shows what these checks found.`] : []),
  ].join("\n\n");
}
