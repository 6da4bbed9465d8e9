// Advice for URLs whose fills the origin answers differently, for example with 403 because they lack a Referer. Traffic
// does not show which header matters. So this advice lists the candidates and a way to test them, and promises no gain.

import { MASK } from "../../config/runtime/metrics/masked-url.ts";
import { isCredential, kindOfField } from "../http/credentials.ts";
import { isDisagreement } from "../sharing/reasons.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss } from "./forecast.ts";
import { type DraftAdvice, headerName, type Misses } from "./remedies.ts";

export function checksOf(misses: readonly RoutedMiss[], evidence: Evidence): DraftAdvice[] {
  const [first, ...others] = misses.filter((one) => {
    const forecast = forecastOf(one);
    return forecast.kind === "miss" && isDisagreement(forecast.cause) && one.needs === undefined;
  });
  return first === undefined ? [] : [refusedFills([first, ...others], evidence)];
}

/** The path comes from a client, so no character of it may mean something to a shell. */
function doctorLine({ path, miss }: RoutedMiss): string {
  const safe = path
    .replaceAll(MASK, "ID")
    .replace(/[^\w/%.~+,:@=-]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`);
  return `npx meridian doctor --url ${miss.url.includes("?") ? `'${safe}?QUERY'` : safe}`;
}

function refusedFills(misses: Misses, { traffic }: Evidence): DraftAdvice {
  // Unusual headers come first: `X-App-Version` is a likelier cause than `Accept`.
  const withheld = [...new Set(misses.flatMap(({ miss }) => miss.withheld))]
    .filter((name) => !isCredential(name))
    .sort((a, b) => Number(kindOfField(a) === "usual") - Number(kindOfField(b) === "usual"));
  const lacking = withheld.length === 0 ? "their address" : withheld.map(headerName).join(", ");
  return {
    kind: "check",
    misses,
    requests: misses.reduce((sum, { requests }) => sum + requests, 0),
    finding: `the origin answers visitors differently than Meridian's own request for the cache, the fill. They sent ${lacking}, and the fill did not.`,
    steps: [
      {
        text: traffic
          ? "This finds the header that matters, and the lines for it:"
          : "The doctor tries each of them. If none matters alone, the origin may read the visitor's address: compare both requests in its log.",
        lines: traffic ? [doctorLine(misses[0])] : [],
      },
    ],
    withheld,
  };
}
