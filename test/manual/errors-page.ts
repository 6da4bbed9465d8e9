// The page of errors and of the causes of misses, docs/reference/errors.md. Its texts are those that `top`, `tail` and `explain`
// print. Only what they do not print is described here: the errors of the local run's front door, and the reasons for
// an expired response.

import {
  BYPASS_CAUSES,
  type CauseTexts,
  explainCause,
  OUTDATED_CAUSES,
  SEE_THE_ADVISOR,
  UNCACHED_CAUSES,
  UNUSABLE_CAUSES,
} from "../../config/runtime/explain/causes.ts";
import {
  ACTION_ERRORS,
  type ErrorTexts,
  LOAD_ERRORS,
  ORIGIN_ERRORS,
  REGION_ERRORS,
  REQUEST_ERRORS,
  SEGMENT_ERRORS,
} from "../../config/runtime/explain/errors.ts";
import { IMAGE_REASONS } from "../../config/runtime/explain/image-reasons.ts";
import { STALE_AFTER_MILLIS } from "../../edge/shard/phases/stale.ts";
import { code, linked, sentence, table } from "./markdown.ts";

/** The page that lists errors and causes. */
export const ERRORS_PAGE = "docs/reference/errors.md";

const DOOR_LOG = "The logs in .meridian/logs have the reason.";

const LOCAL_ERRORS: ErrorTexts = {
  "bad-request": [400, "the request is not valid HTTP", "Correct the client. The local run has no HTTPS."],
  "request-timeout": [408, "the request's headers did not arrive in time", "Send it again."],
  "bad-answer": [502, "a region's response could not be forwarded", DOOR_LOG],
  unreachable: [503, "no region's process can be reached", "npx meridian region list shows the processes."],
  "too-many-connections": [503, "the port has too many open connections", "Let the client reuse its connections."],
};

/** All errors, by the headings of the page. */
export const ERROR_SECTIONS: Readonly<Record<string, ErrorTexts>> = {
  "The origin fails": ORIGIN_ERRORS,
  "The request is refused": REQUEST_ERRORS,
  "A route's action refuses it": ACTION_ERRORS,
  "Meridian is overloaded": LOAD_ERRORS,
  "A region fails": REGION_ERRORS,
  "A part of a large file is missing": SEGMENT_ERRORS,
  "Only in the local run": LOCAL_ERRORS,
};

const CAUSE_SECTIONS: Readonly<Record<string, CauseTexts>> = {
  "Nothing cached fits the request": UNUSABLE_CAUSES,
  "The response is not cached": UNCACHED_CAUSES,
  "The cache is bypassed": BYPASS_CAUSES,
  "A cached response is outdated": OUTDATED_CAUSES,
};

const INTRODUCTION = `Look up the \`code\` of an [error](#errors), or the cause of a [miss](#causes-of-misses). To start from a symptom, see
[Troubleshooting](../guide/troubleshooting.md). The control API has [errors of its own](api.md#errors).
[The guide](../guide/caching.md#terms) explains *edge*, *shard* and *shield*.`;

const ERRORS = `Meridian's own errors have \`Content-Type: application/problem+json\`, a stable \`code\` in the body, and a
\`Proxy-Status\` header. They are never cached. Any other error comes from your origin. For a 403, 429 or 5xx, browsers get
a short page with the code. A route's [\`errorPages\`](../guide/site-rules.md#show-your-own-error-page) replace the body.`;

const CAUSES = `\`npx meridian top\` counts misses by these causes. \`Cache-Status\` shows the cause in \`detail\`, or in \`fwd\` if there is no \`detail\`.
\`new\` and \`query\` both appear as \`fwd=uri-miss\`. A few causes, such as \`at-shield\` and \`origin-error\`, appear only in \`top\`.
The remedies name a route's [settings](settings.md).`;

const STALE = `If Meridian [serves an expired response](caching.md#lifetimes), \`Cache-Status\` has a hit with a negative \`ttl\`, and
\`detail\` says why:

| detail | meaning |
|---|---|
| \`refreshing\` | A new response is being fetched in the background (\`stale-while-revalidate\`). |
| \`origin-503\`, or another status | The origin has responded with this error (\`stale-if-error\`). |
| \`origin-error\` | Another visitor's request for this URL has just failed. |
| \`late\` | The origin has taken over ${STALE_AFTER_MILLIS / 1_000} seconds, or the request has timed out. |
| the code of [an error](#errors) | The visitor would have got this error. |
| \`cut-off\` | The region is [cut off](consistency.md#when-a-region-is-cut-off). This hides the other reasons. |`;

/** Commands, the names of settings, and paths. */
const CODE_IN_TEXT =
  /npx meridian (?:region \w+|purge list|\w+)(?: URL| --\w+ [\w.:]*\w)?|(?<![\w/-])(?:[a-z]+(?:\.[a-zA-Z]+)+|[a-z]+[A-Z]\w*)(?:: "\w+")?|\.meridian\/\w+|\*|<!doctype html>|Meridian-CDN-Cache-Control: max-age=\d+|curl -(?:I|si URL)/g;

/** A text for the terminal as Markdown. A reference to the manual at its end becomes a link. */
function marked(text: string): string {
  const [before = "", see, heading, page] = text.split(/([Ss]ee) "(.+)" in docs\/(\w+\/[\w-]+\.md)\.$/);
  const link = heading && `${see} [${heading}](../${page}#${heading.toLowerCase().replaceAll(" ", "-")}).`;
  return linked(before.replaceAll(CODE_IN_TEXT, code)) + (link ?? "");
}

/** A sentence of advice that so many rows of a table have is printed once, above it. */
const REPEATED_FROM = 3;

/** A table whose last cell has a row's meaning and its advice. Each row is its first cells, its meaning and its advice. */
function section(heading: string, head: readonly string[], rows: readonly [string[], string, string][]): string[] {
  const sentencesOf = (advice: string): string[] => advice.split(/(?<=[.?]) /);
  const all = rows.flatMap(([, , advice]) => sentencesOf(advice));
  // Only advice on where to look helps with every row. A remedy, such as adding shards, stays in its own row.
  const general = [...new Set(all)].filter(
    (one) =>
      /^(?:npx meridian|Search|Check) /.test(one) && all.filter((other) => other === one).length >= REPEATED_FROM,
  );
  const cells = rows.map(([first, meaning, advice]) => {
    const own = sentencesOf(advice).filter((one) => !general.includes(one));
    return [...first, marked([sentence(meaning), ...own].join(" ").trim())];
  });
  return [`### ${heading}`, ...general.map(marked), table([...head, "meaning and remedy"], cells)];
}

/** The guide's page with a table of the usual causes. */
export const TROUBLESHOOTING_PAGE = "docs/guide/troubleshooting.md";

const BY_ORIGIN = "[Let the origin set the TTL](caching.md#let-the-origin-set-the-ttl).";
const BY_COOKIE = "Try a private window, and [list your cookies](caching.md#cache-pages-that-depend-on-a-cookie).";

/** The usual causes as `Cache-Status` shows them, each with the guide's pointer to its task. */
const USUAL_CAUSES: Readonly<Record<string, string>> = {
  "detail=scout":
    "Request it twice more. Each query makes a new URL, unless you [ignore the parameter](caching.md#ignore-a-query-parameter).",
  "detail=method": "",
  "detail=no-freshness":
    "Visitors with a session need a TTL for files too. See [what is cached](caching.md#what-is-cached).",
  "detail=private": BY_ORIGIN,
  "detail=no-store": BY_ORIGIN,
  "detail=form-token": "",
  "detail=fragment": "",
  "detail=header-token": "",
  "detail=bypass-cookie": BY_COOKIE,
  "detail=compared": BY_COOKIE,
  "detail=cookie": BY_COOKIE,
  "fwd=bypass": 'Check the paths of the routes with `mode: "bypass"`.',
  "fwd=stale": "If it happens every time, look for a cache at the origin that sends an `Age` above the TTL.",
};

/** The guide's page `text`, with a new table below the comment that announces it. */
export function troubleshootingPage(text: string): string {
  const rows = Object.entries(USUAL_CAUSES).map(([seen, task]) => {
    const { text: cause, advice = "" } = explainCause(seen.replace(/.*=/, ""));
    const remedy = marked(advice.replace(SEE_THE_ADVISOR, "").trim()).replace(/\]\((?=[\w-]+\.md)/g, "](../reference/");
    return [code(seen), marked(sentence(cause)), `${remedy} ${task}`.trim()];
  });
  const generated = table(["you see", "cause", "remedy"], rows);
  return text.replace(/(?<=generates this table .*-->\n\n)(?:\|.*\n)+/, () => `${generated}\n`);
}

/** The page. */
export function errorsPage(): string {
  const errors = Object.entries(ERROR_SECTIONS).flatMap(([heading, texts]) =>
    section(
      heading,
      ["code", "status"],
      Object.entries(texts).map(([name, [status, text, advice]]) => [[code(name), `${status}`], text, advice]),
    ),
  );
  const causes = Object.entries(CAUSE_SECTIONS).flatMap(([heading, texts]) =>
    section(
      heading,
      ["cause"],
      Object.entries(texts).map(([name, { text, advice = "" }]) => [[code(name)], text, advice]),
    ),
  );
  const images = [
    "## Original images",
    "If a route with [`images`](../guide/images.md) serves the original, `Cache-Status` has the reason after `meridian-image;detail=`. `explain` shows it too.",
    table(
      ["reason", "meaning and remedy"],
      Object.entries<CauseTexts[string]>(IMAGE_REASONS).map(([name, { text, advice = "" }]) => [
        code(name),
        marked(`${sentence(text)} ${advice}`.trim()),
      ]),
    ),
  ];
  const note =
    "<!-- `npm run pages` generates this page from config/runtime/explain/errors.ts, causes.ts and image-reasons.ts. -->";
  const parts = ["# Errors and misses", note, INTRODUCTION, "## Errors", ERRORS, ...errors];
  return `${[...parts, "## Causes of misses", CAUSES, ...causes, "## Expired responses", STALE, ...images].join("\n\n")}\n`;
}
