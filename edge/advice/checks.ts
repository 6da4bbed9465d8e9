// Advice for URLs whose fills get a different response from the origin, for example a 403 because they lack a Referer.
// Traffic does not show which header matters. So this advice lists the candidates and a way to test them, and promises
// no gain. If all visitors of a URL sent the same kind of credential, the advice is to put that header into the key.

import { explainCause } from "../../config/runtime/explain/causes.ts";
import { MASK } from "../../config/runtime/metrics/masked-url.ts";
import { isCredential, kindOfHeader } from "../http/credentials.ts";
import { STRANGER_ADDRESS } from "../request/forwarded.ts";
import { isDisagreement } from "../sharing/reasons.ts";
import type { Evidence } from "./evidence.ts";
import { forecastOf, type RoutedMiss, requestsOf } from "./forecast.ts";
import { type DraftAdvice, headerName, type Misses } from "./remedies.ts";
import { changeSteps } from "./route-steps.ts";

export function checksOf(misses: readonly RoutedMiss[], evidence: Evidence): DraftAdvice[] {
  const refused = misses.filter((one) => {
    const forecast = forecastOf(one);
    return forecast.kind === "miss" && isDisagreement(forecast.cause) && one.needs === undefined;
  });
  const credentialOf = ({ miss, path }: RoutedMiss): string | undefined =>
    miss.withheld
      .filter(isCredential)
      .find((name) => refused.every((other) => other.path !== path || other.miss.withheld.includes(name)));
  return [...Map.groupBy(refused, credentialOf)].flatMap(([name, [first, ...others]]) => {
    if (first === undefined) return [];
    const check = refusedFills([first, ...others], evidence);
    return name === undefined ? check : withKeyedHeader(check, headerName(name));
  });
}

/**
 * Advice for URLs whose fills have used up a rate limit of the origin. `forward: "all"` is no remedy: it would give
 * fills a visitor's address, perhaps one that may see more than others.
 */
export function limitedFills(misses: readonly RoutedMiss[]): DraftAdvice[] {
  const limited = misses.filter(({ miss, route }) => miss.cause === "fill-limited" && route.forward !== "all");
  const advice = `Exempt ${STRANGER_ADDRESS} from your origin's rate limits and bans, but allow it nothing that a visitor may not see.`;
  return checkOf(limited, { text: explainCause("fill-limited").text, advice });
}

/** The advice to check something, with one finding and one step. Empty without misses. */
export function checkOf(
  misses: readonly RoutedMiss[],
  { text, advice = "" }: ReturnType<typeof explainCause>,
): DraftAdvice[] {
  const [first, ...others] = misses;
  if (first === undefined) return [];
  const steps = [{ text: advice, lines: [] }];
  return [{ kind: "check", misses: [first, ...others], requests: requestsOf(misses), finding: `${text}.`, steps }];
}

function withKeyedHeader(check: DraftAdvice, name: string): DraftAdvice {
  const { route } = check.misses[0];
  const steps = changeSteps(route, { ...route, key: { ...route.key, headers: [...route.key.headers, name] } });
  if (steps === undefined) return check;
  return {
    ...check,
    finding: `the origin seems to require ${name}. All visitors sent it, and Meridian's own request for the cache, the fill, did not.`,
    steps,
    price: `Each value of ${name} has its own cached responses. A revoked one reads them until they expire or are purged.`,
  };
}

/**
 * The `meridian doctor` command that examines a miss. The path comes from a client, so characters special to a shell
 * are escaped.
 */
function doctorLine({ path, miss }: RoutedMiss): string {
  const safe = path
    .replaceAll(MASK, "ID")
    .replace(/[^\w/%.~+,:@=-]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`);
  return `npx meridian doctor --url ${miss.url.includes("?") ? `"${safe}?QUERY"` : safe}`;
}

/** Introduces `doctorLine`, whose placeholders stand for what may be a visitor's secret. */
function doctorText({ path, miss }: RoutedMiss): string {
  const placeholders = [...(path.includes(MASK) ? ["ID"] : []), ...(miss.url.includes("?") ? ["QUERY"] : [])];
  const text = "This finds the header that matters, and the lines for it";
  return placeholders.length === 0 ? `${text}:` : `${text}. Take ${placeholders.join(" and ")} from a real URL:`;
}

function refusedFills(misses: Misses, { traffic }: Evidence): DraftAdvice {
  // Unusual headers come first: `X-App-Version` is a likelier cause than `Accept`.
  const withheld = [...new Set(misses.flatMap(({ miss }) => miss.withheld))]
    .filter((name) => !isCredential(name))
    .sort((a, b) => Number(kindOfHeader(a) === "usual") - Number(kindOfHeader(b) === "usual"));
  const lacking = withheld.length === 0 ? "their address" : withheld.map(headerName).join(", ");
  return {
    kind: "check",
    misses,
    requests: requestsOf(misses),
    finding: `the origin responds to visitors differently than to Meridian's own request for the cache, the fill. They sent ${lacking}, and the fill did not. A rate limit or a ban may also refuse its address, ${STRANGER_ADDRESS}.`,
    steps: [
      {
        text: traffic
          ? doctorText(misses[0])
          : "The doctor tries each of them. If none matters alone, the origin may read the visitor's address: compare both requests in its log.",
        lines: traffic ? [doctorLine(misses[0])] : [],
      },
    ],
    withheld,
  };
}
