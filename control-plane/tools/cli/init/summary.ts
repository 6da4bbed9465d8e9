// What `init` recognized and decided, in a few lines for the terminal. The configuration's comments have the details.

import type { Advice } from "./advice.ts";
import { isPrivate, lifetimeOf, saysHowLong } from "./lifetimes.ts";
import { listed, type Seen } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

/** One line for the site, one for its host, and one for each way in which its pages and files are treated. */
export function summaryOf({ origin: url, seen, hasOnlyFiles }: SiteSurvey, advice: Advice): readonly string[] {
  const { origin, names, routes } = advice;
  const last = routes.at(-1)?.route;
  const preset = last?.framework === undefined ? "" : `; the routes have framework: "${last.framework}"`;
  const good = seen.filter((one) => one.status === 200);
  const groups = Map.groupBy(good, (one) => treatmentOf(one, advice));
  return [
    row("Site", `${url}: ${names.join(", ") || "no program recognized"}${preset}`),
    row("Host", hostText(origin)),
    ...[...groups].map(([[label, why], group]) => row(label, `${listed(group)} (${why})`)),
    ...(last?.variantHeaders === undefined ? [] : [row("Languages", "each language of a page is cached apart")]),
    ...(hasOnlyFiles ? [row("Cookies", "unknown ones are ignored, because the site serves only files")] : []),
  ];
}

const row = (label: string, text: string): string => `${`${label}:`.padEnd(12)}${text}`;

function hostText({ url, host }: Advice["origin"]): string {
  if (host === "client") return "the site gets the name that the visitor used";
  if (host !== undefined) return `the site gets ${host}, the name by which its server knows it`;
  return `the site gets its own name, ${new URL(url).host}`;
}

const TREATMENTS = {
  own: ["Cached", "for as long as the site says"],
  short: ["Cached", "for five minutes, because the site gives no lifetime"],
  guessed: ["Cached", "for a tenth of their age, because the site gives no lifetime"],
  checked: ["Checked", "with the site for each request"],
  capped: ["Checked", "with the site for each request, because it never purges"],
  refused: ["Not cached", "the site forbids it"],
  silent: ["Not cached", "the site gives no lifetime"],
} as const;

function treatmentOf(one: Seen, { shortLived, capped }: Advice): (typeof TREATMENTS)[keyof typeof TREATMENTS] {
  if (isPrivate(one) || one.fields.vary?.includes("*")) return TREATMENTS.refused;
  if (shortLived.includes(one)) return TREATMENTS.short;
  if (lifetimeOf(one) > 0) return capped.includes(one) ? TREATMENTS.capped : TREATMENTS.own;
  if (saysHowLong(one)) return TREATMENTS.checked;
  const isDownload = one.text === "" && !/json|xml/i.test(one.fields["content-type"] ?? "");
  return isDownload && one.fields["last-modified"] !== undefined ? TREATMENTS.guessed : TREATMENTS.silent;
}
