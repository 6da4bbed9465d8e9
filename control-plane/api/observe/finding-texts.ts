// The words for each finding of findings.ts: what is wrong, what that means, and what to do. `meridian status`, `doctor`
// and the dashboard all show these.

import type { CauseTexts } from "../../../config/runtime/explain/causes.ts";
import { IMAGE_REASONS } from "../../../config/runtime/explain/image-reasons.ts";
import { formatPlural, inLargestUnit } from "../../../config/runtime/text/wording.ts";
import { type EpochMillis, epochMillis } from "../../../config/runtime/units.ts";
import { majorityOf } from "../../membership/majority.ts";
import {
  type ExpiringToken,
  type HealthFinding,
  type HeldOrigin,
  type OriginalImages,
  type OriginWaits,
  waitToneOf,
} from "./findings.ts";

/** A problem that the screens show. Its `id` is stable across refreshes. */
export interface Alert {
  readonly id: string;
  readonly severity: "bad" | "warn";
  /** What is wrong, as a short sentence without a full stop. */
  readonly title: string;
  /** What the problem means for clients. */
  readonly detail: string;
  /** What the operator should do. */
  readonly action: string;
  /** When the problem began, if the API reports that. */
  readonly since?: EpochMillis;
}

export function alertOf(finding: HealthFinding, now: EpochMillis): Alert {
  const age = (at: string): string => inLargestUnit(Math.max(0, Math.floor((now - Date.parse(at)) / 1_000)));
  switch (finding.kind) {
    case "no-majority": {
      const { silent, all } = finding;
      return {
        id: "no-majority",
        severity: "bad",
        title: `No purge can complete: ${silent.length} of ${all} regions ${silent.length === 1 ? "does" : "do"} not respond`,
        detail: `A purge needs a majority, which is ${majorityOf(all)} regions. Silent: ${silent.join(", ")}.`,
        action: "Bring regions back. Draining them does not help. Pending purges then complete by themselves.",
      };
    }
    case "awaited":
      return {
        id: `awaited:${finding.origin}`,
        severity: "warn",
        title: `Requests are waiting for the origin ${finding.origin}`,
        detail: waitsText(finding),
        action: waitAdvice(finding),
      };
    case "unserved":
      return {
        id: "unserved",
        severity: "bad",
        title: "No region serves clients",
        detail: "Every region is drained or does not respond.",
        action: "Undrain a region that responds, or bring one back.",
      };
    case "lost": {
      const { region, heardAt, heardBy } = finding;
      const last = heardAt === undefined ? "" : `; ${heardBy} last heard from it ${age(heardAt)} ago`;
      return {
        id: `lost:${region}`,
        severity: "bad",
        title: `${region} is lost`,
        detail: `No other region can reach it${last}. ${WHO_SERVES}`,
        action: DRAIN_IF_IT_LASTS,
        ...sinceOf(heardAt),
      };
    }
    case "unreachable": {
      const { id, name, reason = "it is unreachable" } = finding.region;
      return {
        id: `unreachable:${id}`,
        severity: "bad",
        title: `${id} does not respond`,
        detail: `${name}: ${reason.replace(/\.$/, "")}. ${WHO_SERVES}`,
        action: DRAIN_IF_IT_LASTS,
      };
    }
    case "joining": {
      const { id, reason } = finding.region;
      return {
        id: `joining:${id}`,
        severity: "warn",
        title: `${id} accepts no purges yet`,
        detail:
          reason ??
          "Its purge log is new or the list of regions has changed, so it must first synchronize with other regions.",
        action: "Wait a moment. If this lasts, check that most of the other regions respond.",
      };
    }
    case "cut": {
      const { from, to, since } = finding;
      return {
        id: `cut:${from}>${to}`,
        severity: "bad",
        title: `The link ${from} → ${to} is cut`,
        detail: `${to} has not responded to ${from} for ${age(since)}. Requests from ${from} to ${to} fail.`,
        action: `Nothing: other regions reach ${to}, and pass purges and requests on until the link is back.`,
        ...sinceOf(since),
      };
    }
    case "expiring": {
      const { finding: what, remedy: action } = expiryTexts(finding);
      const detail = "After that, its calls purge nothing, and edited pages stay old.";
      return { id: `${finding.noun}:${finding.name}`, severity: "warn", title: `The ${what}`, detail, action };
    }
    case "down": {
      const { origin, regions } = finding;
      return {
        id: `down:${origin}`,
        severity: "bad",
        title: `The origin ${origin} is down`,
        detail: `Its latest requests from ${regions.join(", ")} failed. The site's other origins respond, if it has any. If not, stored responses are served, and other requests wait or get an error.`,
        action: `Check that the origin "${origin}" runs and responds. It is tried again every few seconds while requests arrive.`,
      };
    }
    case "failed":
      return {
        id: `down:${finding.origin}`,
        severity: "warn",
        title: `The origin ${finding.origin} failed ${inLargestUnit(Math.floor(finding.secondsAgo))} ago`,
        detail: `No request from ${finding.regions.join(", ")} has failed or succeeded there since, so it may have recovered.`,
        action: `Open an uncached URL to find out whether the origin "${finding.origin}" responds. It gets no requests while visitors get hits.`,
      };
    case "errors": {
      const { origin, regions } = finding;
      return {
        id: `errors:${origin}`,
        severity: "warn",
        title: `The origin ${origin} is failing`,
        detail: `Many recent requests from ${regions.join(", ")} got a 5xx or no response.`,
        action: `Look for the reason in the log of the origin "${origin}". This alert ends half a minute after the errors.`,
      };
    }
    case "held": {
      const { origin, visitors, crawlers } = finding;
      const waits = [...heldText("visitors", visitors), ...heldText("crawlers", crawlers)];
      return {
        id: `held:${origin}`,
        severity: "warn",
        title: `${visitors.requests === 0 ? "Only crawlers' requests" : "Requests"} to the origin ${origin} are held back`,
        detail: `In the last minute, ${waits.join(" and ")} on average.`,
        action:
          "Check the origin's load and its `maxConcurrent`. `npx meridian top` shows which requests reach it, and why.",
      };
    }
    case "originals":
      return { id: `originals:${finding.reason}`, severity: "warn", ...originalsTexts(finding) };
    case "widened":
      return {
        id: "widened",
        severity: "warn",
        title: "Purges were widened",
        detail: `Too many different URLs or tags were purged, so responses that no purge named are fetched again. It last happened ${age(finding.at)} ago.`,
        action: "Find the sender with `npx meridian purge list`, and let it purge a prefix or a shared tag instead.",
      };
  }
}

/** A region that is only cut off from the others still serves its clients. */
const WHO_SERVES = "Clients that cannot reach it go to the next region, if there is one.";
const DRAIN_IF_IT_LASTS =
  "Nothing, if it returns soon. If it is to stay down, drain it, so that no request waits for it.";

export const sinceOf = (text: string | undefined): Pick<Alert, "since"> =>
  text === undefined ? {} : { since: epochMillis(Date.parse(text)) };

/** Sentences about the waits that cause no alert. Without any wait, one sentence says how many requests had none. */
export function waitStatements(all: readonly OriginWaits[] = []): string[] {
  const [first] = all;
  if (first === undefined || first.waited > 0)
    return all.filter((waits) => waits.waited > 0 && waitToneOf(waits) !== "warn").map(waitsText);
  const requests = all.reduce((sum, waits) => sum + waits.requests, 0);
  return [
    `In the last minute, 0 of ${formatPlural(requests, "request")} to origins waited over ${first.minSeconds} s.`,
  ];
}

function waitsText({ origin, requests, waited, gaveUp, minSeconds, maxSeconds, urls }: OriginWaits): string {
  return [
    `In the last minute, ${waited} of ${formatPlural(requests, "request")} to the origin ${origin} waited over ${minSeconds} s.`,
    ...(maxSeconds > minSeconds ? [`The longest wait was over ${maxSeconds} s.`] : []),
    ...(gaveUp > 0 ? [`${formatPlural(gaveUp, "client")} gave up.`] : []),
    ...(urls.length > 0 ? [`Most awaited: ${urls.map((one) => `${one.url} (${one.requests})`).join(", ")}.`] : []),
  ].join(" ");
}

/** What to do about waits. A hang looks like long polls, so the origin is checked before the waits are hidden. */
export const waitAdvice = ({ origin }: OriginWaits): string =>
  `Check whether the origin "${origin}" hangs or is overloaded. If these URLs are meant to take long, like long polls, give their route \`expectWaits: true\`.`;

const heldText = (who: string, { requests, waitMillis }: HeldOrigin["visitors"]): string[] =>
  requests === 0 ? [] : [`${formatPlural(requests, "request")} of ${who} waited ${(waitMillis / 1_000).toFixed(1)} s`];

const RENEWALS = { webhook: "Give its CMS a new address", token: "Give its program a new secret" } as const;

export const expiryTexts = ({ noun, name, expiresAt }: ExpiringToken): { finding: string; remedy: string } => ({
  finding: `${noun} ${name} expires on ${expiresAt.slice(0, 10)}`,
  remedy: `${RENEWALS[noun]}: npx meridian token rotate --overlap 24h --expires 366d ${name.startsWith("-") ? "-- " : ""}${name}`,
});

/** Typed to allow any key, because a later release may report an unknown reason. */
const REASONS: CauseTexts = IMAGE_REASONS;

/** The advice for images that are served unresized for this reason. */
export const originalsAdvice = (reason: string): string =>
  REASONS[reason]?.advice ?? `Such responses have meridian-image;detail=${reason} in Cache-Status.`;

/** The alert for images that could not be resized. */
export const originalsTexts = ({ reason, attempts }: OriginalImages): Pick<Alert, "title" | "detail" | "action"> => ({
  title: "Visitors get some images in full size",
  detail: `In the last ten minutes, ${formatPlural(attempts, "attempt")} to resize failed, because ${REASONS[reason]?.text ?? reason}.`,
  action: originalsAdvice(reason),
});
