// `meridian top`: what is requested most, what misses the cache most, why, and what to do about it.

import type { Command } from "commander";
import { isAdvised } from "../../../config/runtime/causes.ts";
import { COOKIE_VERDICT_TEXTS } from "../../api/observe/cookie-verdicts.ts";
import type { Top, TopsAnswer } from "../../api/observe/top.ts";
import { ROUTES } from "../../api/routes.ts";
import { addCommonOptions, callApi, done } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import { wholeNumber } from "../option-values.node.ts";
import { processTerminal, type Terminal } from "../terminal.node.ts";
import { whatToDo, withheldText } from "../text/advice-text.node.ts";
import { formatCount, formatShare } from "../text/measures.ts";
import { type Column, drawTable, right } from "../text/table.node.ts";

interface TopOptions {
  readonly rows: number;
}

/** Adds `top`. */
export function register(program: Command, terminal: Terminal = processTerminal()): void {
  addCommonOptions(
    program
      .command("top")
      .description("show the most requested URLs, the most frequent misses and why, and what would give more hits")
      .option("--rows <number>", "rows of each table, 1 to 20", wholeNumber(1, 20), 5),
  )
    .addHelpText(
      "after",
      "\nCounts are estimates for the last ten to twenty minutes.\n\nExamples:\n  npx meridian top --rows 10\n  npx meridian top --json | jq '.missed[].name'\n\n" +
        "Exit codes: 0 done, 1 failed, 2 bad usage, 3 a region did not answer, so its requests are not counted.",
    )
    .action((_options: unknown, command: Command) => top(command, terminal));
}

const top = (command: Command, terminal: Terminal): Promise<void> =>
  callApi(command, terminal, async (client) => {
    const answer = await client.ask(ROUTES.top, {});
    const { rows } = command.opts<TopOptions>();
    if (answer.kind === "failed") return answer;
    const shown = firstOf(answer.value, rows);
    const json = command.getOptionValueSource("rows") === "cli" ? shown : answer.value;
    return done(json, topText(shown, terminal), shown.missing.length === 0 ? EXIT.done : EXIT.partial);
  });

const firstOf = (tops: TopsAnswer, rows: number): TopsAnswer => ({
  ...tops,
  urls: tops.urls.slice(0, rows),
  missed: tops.missed.slice(0, rows),
  outdated: tops.outdated.slice(0, rows),
  refusedPurges: tops.refusedPurges?.slice(0, rows),
  routes: tops.routes.slice(0, rows),
  tags: tops.tags.slice(0, rows),
  cookies: tops.cookies?.slice(0, rows),
});

/**
 * Formats what is requested most, and what misses the cache: a table for each list, and below them what to do.
 */
function topText(tops: TopsAnswer, terminal: Terminal): string {
  const { colours } = terminal;
  const { urls, missed, outdated, refusedPurges = [], routes, tags } = tops;
  if (urls.length === 0 && refusedPurges.length === 0)
    return ["There have been no requests in the last minutes.", ...silence(tops, terminal)].join("\n");
  const table = (columns: readonly Column[], list: readonly Top[], rowOf: (top: Top) => string[]): string[] =>
    list.length === 0 ? [] : ["", drawTable(columns, list.map(rowOf), terminal)];
  const ratios = (title: string, list: readonly Top[]): string[] =>
    table([title, right("REQUESTS"), right("HITS"), "MAIN CAUSE OF MISSES"], list, (top) => [
      top.name,
      formatCount(top.requests),
      formatShare(top.hitRatio),
      causeOf(top),
    ]);
  const urlsBy = (count: string, title: string, list: readonly Top[]): string[] =>
    table([right(count), title, "MAIN CAUSE"], list, (top) => [formatCount(top.requests), top.name, causeOf(top)]);
  const remedies = new Map(
    [...refusedPurges, ...missed, ...outdated, ...routes, ...tags]
      .flatMap(({ causes }) => causes.slice(0, 1))
      .flatMap(({ cause, text, advice }) =>
        advice === undefined || isAdvised(cause) ? [] : [[text, advice] as const],
      ),
  );
  return [
    drawTable(
      [right("REQUESTS"), right("HITS"), "MOST REQUESTED URLS"],
      urls.map(({ name, requests, hitRatio }) => [formatCount(requests), formatShare(hitRatio), name]),
      terminal,
    ),
    ...urlsBy("MISSES", "URLS WITH THE MOST MISSES", missed),
    ...urlsBy("RESPONSES", "URLS WITH OUTDATED RESPONSES", outdated),
    ...urlsBy("REQUESTS", "REFUSED PURGES", refusedPurges),
    ...ratios("ROUTE", routes),
    ...ratios("TAG", tags),
    ...cookieTable(tops, terminal),
    ...whatToDo(
      tops.advice,
      [...remedies].map(([text, what]) => `${colours.bold(text)}: ${what}`),
      terminal,
    ),
    ...withheldText(tops.withheldAdvice),
    ...silence(tops, terminal),
  ].join("\n");
}

function cookieTable({ cookies = [] }: TopsAnswer, terminal: Terminal): string[] {
  if (cookies.length === 0) return [];
  const counts = ["MISSES", "SAME PAGE", "DIFFERENT", "NO RESULT", "NOT COMPARED"].map(right);
  const rows = cookies.map(({ name, route, misses, same, different, unknown, notCompared, asLogin, ...cookie }) => [
    name || "(no name)",
    route,
    ...[misses, same, different, unknown, notCompared + asLogin].map((count) => formatCount(count)),
    cookie.isSetByOrigin ? "yes" : "not seen",
    COOKIE_VERDICT_TEXTS[cookie.verdict],
  ]);
  return ["", drawTable(["COOKIE", "ROUTE", ...counts, "SET BY ORIGIN", "VERDICT"], rows, terminal)];
}

const causeOf = ({ causes: [first] }: Top): string => first?.text ?? "-";

const silence = ({ missing }: TopsAnswer, { colours }: Terminal): string[] =>
  missing.length === 0 ? [] : ["", colours.yellow(`Without ${missing.join(", ")}, which did not answer.`)];
