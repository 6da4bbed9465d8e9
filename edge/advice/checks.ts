// What to find out about misses for which the observations show no remedy: a fill that the origin answers differently,
// and cookies with which it does. A check names the suspects, and promises nothing.

import { isCredential, kindOfField } from "../http/credentials.ts";
import { anyOf } from "../route/match-route.ts";
import { isDisagreement } from "../sharing/reasons.ts";
import type { Evidence } from "./evidence.ts";
import { type Case, forecastOf } from "./forecast.ts";
import { type Cases, headerName, type Proposal, theCookies, unknownCookiesOf } from "./remedies.ts";

/** The checks for these misses of one route. */
export function checksOf(misses: readonly Case[], evidence: Evidence): Proposal[] {
  const missingBy = (isMeant: (cause: string) => boolean): Case[] =>
    misses.filter((one) => {
      const forecast = forecastOf(one);
      return forecast.kind === "miss" && isMeant(forecast.cause);
    });
  const [refused, ...moreRefused] = missingBy(isDisagreement).filter(({ needs }) => needs === undefined);
  const [differing, ...moreDiffering] = missingBy((cause) => cause === "cookie").filter(({ isDoubted }) => isDoubted);
  return [
    ...(refused === undefined ? [] : [refusedFills([refused, ...moreRefused], evidence)]),
    ...(differing === undefined ? [] : [differingCookies([differing, ...moreDiffering], evidence)]),
  ];
}

const check = (cases: Cases): Pick<Proposal, "kind" | "cases" | "requests"> => ({
  kind: "check",
  cases,
  requests: cases.reduce((sum, { requests }) => sum + requests, 0),
});

/** The path comes from a client, so no character of it may mean something to a shell. */
function doctorLine({ path, miss }: Case): string {
  const safe = path.replace(/[^\w/%.~+,:@=-]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`);
  return `npx meridian doctor --url ${miss.url.includes("?") ? `'${safe}?QUERY'` : safe}`;
}

function refusedFills(cases: Cases, { traffic }: Evidence): Proposal {
  // An application's own header is the likeliest.
  const withheld = [...new Set(cases.flatMap(({ miss }) => miss.withheld))]
    .filter((name) => !isCredential(name))
    .sort((a, b) => Number(kindOfField(a) === "usual") - Number(kindOfField(b) === "usual"));
  const lacking = withheld.length === 0 ? "their address" : withheld.map(headerName).join(", ");
  return {
    ...check(cases),
    finding: `the origin answers visitors differently than Meridian's own request for the cache, the fill. They sent ${lacking}, and the fill did not.`,
    steps: [
      {
        text: traffic
          ? "This finds the header that matters, and the lines for it:"
          : "The doctor tries each of them. If none matters alone, the origin may read the visitor's address: compare both requests in its log.",
        lines: [doctorLine(cases[0])],
      },
    ],
    withheld,
  };
}

function differingCookies(cases: Cases, { traffic }: Evidence): Proposal {
  const isHarmless = anyOf(traffic?.harmlessCookies.map(({ name }) => name) ?? []);
  const names = unknownCookiesOf(cases).filter((name) => !isHarmless(name));
  const own =
    "A preference with few values, such as a currency, gets hits in key.cookies. A login or a cart belongs in bypassCookies.";
  return {
    ...check(cases),
    finding: `visitors with ${theCookies(names)} got another response than the shared one.`,
    steps: [
      { text: own, lines: [] },
      ...(traffic
        ? [
            {
              text: "If the origin reads none of them, the page may change by itself. This shows it:",
              lines: [doctorLine(cases[0])],
            },
          ]
        : []),
    ],
  };
}
