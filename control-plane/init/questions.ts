// The two things that only a site's owner knows: whether guests may share pages, and where editors work. A flag answers
// its question. At the end of the input a question stays open, and the routes are those of a run without a terminal.

import { type EditorPaths, hostsOf, parseEditors } from "./editors.ts";
import type { Dialogue } from "./place-question.ts";
import { recognize } from "./programs.ts";
import type { SiteSurvey } from "./survey.ts";

/** What the owner has said. Undefined: nothing. */
export interface Answers {
  readonly cachePages?: boolean | undefined;
  readonly editors?: EditorPaths | undefined;
}

/** What sharing pages costs. */
export const PRICE_OF_PAGES: readonly string[] = [
  "Unless a save purges it, a page can be five minutes old, or 65 if nobody has opened it meanwhile.",
  "Guests in all countries get the same page, with the same prices.",
];

const [YES, NO] = [/^y(?:es)?$/i, /^(?:no?|none|nowhere)$/i];

/** Asks what `given` leaves open. WordPress's paths are known. */
export async function askOwner(given: Answers, survey: SiteSurvey, dialogue: Dialogue): Promise<Answers> {
  if (survey.isApi) return given;
  const cachePages = given.cachePages ?? (await askForPages(dialogue));
  const isKnown = recognize(survey.seen).framework === "wordpress";
  return { cachePages, editors: given.editors ?? (isKnown ? undefined : await askForEditors(survey, dialogue)) };
}

async function askForPages({ say, ask }: Dialogue): Promise<boolean | undefined> {
  say("\nMay guests share pages for five minutes? Visitors with a common session cookie get their own.");
  say("  If your login cookie has an unusual name, add it to bypassCookies.");
  for (const line of PRICE_OF_PAGES) say(`  ${line}`);
  say("  Static files with max-age=0 are cached for five minutes too.");
  for (;;) {
    const answer = (await ask("Cache pages? [Y/n]: "))?.trim();
    if (answer === undefined) return undefined;
    if (answer === "" || YES.test(answer) || NO.test(answer)) return !NO.test(answer);
    say("Answer y or n.");
  }
}

async function askForEditors(survey: SiteSurvey, { say, ask }: Dialogue): Promise<EditorPaths | undefined> {
  say("\nWhere do editors work? That path is never cached, and a save there purges the pages.");
  for (;;) {
    const answer = (await ask("A path such as /admin, or / for a wiki or forum [nowhere]: "))?.trim();
    if (answer === undefined) return undefined;
    if (answer === "" || NO.test(answer)) return [];
    const parsed = parseEditors(YES.test(answer) || answer === "?" ? "" : answer, hostsOf(survey));
    if (parsed.kind === "paths") return parsed.paths;
    say(parsed.reason);
  }
}
