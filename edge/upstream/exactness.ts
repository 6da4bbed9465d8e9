// Releases up to 0.5.0 normalise a URL's spelling and the values of selecting fields, and later ones keep them exact.
// During a deployment, two nodes may therefore disagree about which requests a response answers: one would store a
// redirect for `/caf%C3%A9` under `/caf%c3%a9`, or the page for `pt_BR` as that for no language. Such a response goes
// to its own client alone. Each side says in its message that it is exact, and the later release enforces the rule.

import { purgeSpelling } from "../../config/runtime/spelling/purge-spelling.ts";
import type { Config } from "../../config/schema/schema.ts";
import type { Fields } from "../http/fields.ts";
import { ownNames, varyOf } from "../http/vary.ts";
import { wholeDataUrl } from "../request/twins.ts";
import { routeNamed } from "../route/match-route.ts";
import type { TierRequest } from "../tier/tier.ts";
import type { RequestContext, ResponseFacts } from "../tier/wire.ts";

interface Answer {
  readonly fields: Fields;
  readonly facts: ResponseFacts;
}

const roleOf = ({ askedAs, tier }: RequestContext): RequestContext["exactFor"] =>
  askedAs === "earlier-owner" ? askedAs : tier;

/** A request as it is sent to another node. */
export const sentExactly = (request: TierRequest): TierRequest => ({
  ...request,
  context: { ...request.context, exactFor: roleOf(request.context) },
});

/** The facts that a node sends with its answer to `request`. */
export function factsForSender(request: TierRequest, answer: Answer, config: Config): ResponseFacts {
  const isExact = request.context.exactFor === roleOf(request.context);
  return { ...(isExact ? answer.facts : acrossReleases(request, answer, config)), exact: true };
}

/** The facts of another node's answer to `request`, as far as they hold here. */
export const factsFromReceiver = (request: TierRequest, answer: Answer, config: Config): ResponseFacts =>
  answer.facts.exact ? answer.facts : acrossReleases(request, answer, config);

function acrossReleases(request: TierRequest, answer: Answer, config: Config): ResponseFacts {
  const { context } = request;
  const { facts } = answer;
  // A segment and a confirmation belong to one response by its entity tag or its id.
  if (context.segment !== undefined || facts.confirmed || !isReadDifferently(request, answer, config)) return facts;
  // An edge needs a grant to keep or share a response. It must still obey the lease, which `personal` would waive.
  const personal = roleOf(context) === "shard" ? facts.personal : true;
  return { ...facts, copyable: undefined, share: undefined, personal };
}

function isReadDifferently(
  { context, fields }: TierRequest,
  { fields: given, facts }: Answer,
  config: Config,
): boolean {
  const purged = purgeSpelling(context.url);
  const hasEmptyParameter = /[?&](?:&|$)/.test(context.url);
  if (context.written !== undefined || hasEmptyParameter || wholeDataUrl(purged) !== purged) return true;
  const route = routeNamed(config, context.route);
  const vary = varyOf(given);
  const names = [
    route === undefined ? [] : [...ownNames(route), ...route.key.headers.map((name) => name.toLowerCase())],
    vary.kind === "fields" ? vary.names : [],
    facts.selectedBy ?? facts.copyable?.vary ?? facts.share?.vary ?? [],
  ];
  return names.flat().some((name) => {
    if (name === "accept" || name === "accept-language") return fields.has(name);
    return name !== "accept-encoding" && fields.get(name)?.includes(",") === true;
  });
}
