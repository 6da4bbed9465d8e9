// Explains which region and shard would serve a URL to a client at some place, with which key and rules. An explanation
// uses the same functions as real requests, contacts no origin and stores nothing. It queries hubs for drains and
// rings. On request, every region reports what it has stored.

import { LIMITS } from "../../../config/limits.ts";
import { tryNode } from "../../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { nodesOf } from "../../../config/rpc/nodes.worker.ts";
import type { ExplainQuery } from "../../../config/runtime/explain/explanation.ts";
import type { Explained, ExplainedRegion, Explanation } from "../../../config/runtime/explain/explanation-schema.ts";
import { nearestDataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { greatCircle } from "../../../config/runtime/geo/distance.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { after, now } from "../../../config/runtime/time/timers.worker.ts";
import { targetOfUrl } from "../../../config/runtime/url/normal-url.ts";
import { originGroup } from "../../../config/schema/origin-group.ts";
import { regionPlace, regionsOf } from "../../../config/schema/places.ts";
import { shieldRegions, shieldsBefore } from "../../../config/schema/shields.ts";
import { layersOf } from "../../../config/schema/site-actions.ts";
import type { RegionRing } from "../../../control-plane/purge/wire.ts";
import { ownHandlers } from "../../../origin/transport/own-code.worker.ts";
import { actBefore } from "../../action/before.ts";
import { actionsFor } from "../../action/route-actions.ts";
import { ringWith } from "../../hashing/ring.ts";
import { withoutInternal } from "../../http/forwardable.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { forImage } from "../../images/image-request.ts";
import { type Admitted, type AdmittedRequest, type Arrival, admit } from "../../request/admit.ts";
import { keyOfAdmitted } from "../../request/cache-key.ts";
import { hasUnsafeTicket, KERBEROS_LOGIN } from "../../request/kerberos.ts";
import { byContent } from "../../request/request-content.worker.ts";
import { newRequestId } from "../../request/request-id.worker.ts";
import { originPath } from "../../request/rewrite.ts";
import { withoutWriterCookie } from "../../request/writer-cookie.ts";
import { WorkerPorts } from "../../serve/ports.worker.ts";
import { knownNodes } from "../../upstream/known-nodes.worker.ts";
import { originOrder } from "../../upstream/origin-order.ts";
import { readVersion } from "../../version/fetch-version.worker.ts";
import { countryRules } from "../country-rules.ts";
import { countingNobody, edgeResponse } from "./edge-response.ts";
import { edgeTier } from "./edge-tier.ts";
import { explainImage, knownOfOriginal, knownOfRendition } from "./image.ts";
import { chooseServers } from "./servers.ts";
import { storedInRegions } from "./stored.worker.ts";

/** The explanation, or the query parameter that is invalid. */
export async function explain(
  env: Environment,
  query: ExplainQuery,
  recordOf: Arrival["recordOf"],
): Promise<Explained> {
  // Admit the request as an edge would, under the query's version of the configuration if it names one.
  const { version } = query;
  const ports = new WorkerPorts(env);
  const { regions } = ports.edge;
  const config = (version && (await readVersion(env, version.id, version))) ?? (await ports.confirmedConfig());
  const sent = withoutInternal(HeadersList.from(query.headers ?? []));
  const requestHeaders = HeadersList.from(sent);
  if (query.from !== undefined) requestHeaders.set("meridian-from", query.from);
  const { url } = query;
  // `local` lets the caller choose the client's place. That is safe in production too, because explanations need a
  // token.
  const arrived = admit({
    method: query.method,
    url,
    headers: requestHeaders,
    cf: undefined,
    assertedAddress: undefined,
    local: true,
    region: ports.ownRegion,
    recordOf,
    config,
  });
  if (arrived.kind === "refused") {
    const parameter =
      arrived.code === "bad-meridian-from" ? "from" : arrived.code === "purge-not-here" ? "method" : "url";
    return { kind: "invalid", parameter, detail: arrived.detail };
  }

  // Run the route's actions, and apply the rules for requests that are cached by their content and for images.
  const { edgeAnswer, ...request } = await act(ports, arrived, query, withoutWriterCookie(sent, config) ?? sent);
  if (edgeAnswer === undefined && hasUnsafeTicket(request.admitted, request.headers)) {
    return { kind: "invalid", parameter: "url", detail: KERBEROS_LOGIN.detail };
  }
  const content = { kind: "whole", bytes: new TextEncoder().encode(query.content) } as const;
  const prepared = arrived.handling === "lookup-by-content" ? await byContent(request, content) : request;
  const serving = forImage({ ...prepared, requestId: newRequestId(), arrivedAt: now() });
  const { admitted, headers, image } = serving;
  const { route, place } = admitted;
  const own = config.origins[route.origin];
  if (own === undefined) return { kind: "invalid", parameter: "url", detail: `route ${route.name} has no origin` };

  // Choose the regions in the edge's order, once a hub has said which are drained.
  const states = new Map(regionsOf(config).map((region) => [region, hubState(env, region)]));
  // What this isolate knows of drains may be old: it learns of them from responses to clients.
  regions.learnDrained((await firstOf([...states.values()]))?.drained);
  const choices = regions.choicesFor(admitted);

  // Find the key, the shield and the key's owners. The hubs of the first region and of the shield supply the rings.
  const { key } = keyOfAdmitted(admitted, headers);
  const [first] = choices;
  const shieldOf = (region: RegionId): RegionId => shieldsBefore(region, own, config, route.residency)[0] ?? region;
  const shield = first ? shieldOf(first.region) : shieldRegions(own, config, route.residency)[0];
  const [state] = await Promise.all([first && states.get(first.region), shield && states.get(shield)]);
  const earlier = first && state?.ring?.before && ringWith(first.region, state.ring.before).owner(key);
  const cached = admitted.handling === "lookup";
  const ownerIn = (region: RegionId) => ({ region, index: regions.rings.of(config, region).owner(key) });

  // Find out whether the edge contacts the origin itself, and which path the origin gets.
  const isDirect = admitted.handling === "pass-at-edge" || admitted.handling === "pipe";
  const path = admitted.written ?? targetOfUrl(admitted.url);
  const rewritten = originPath(route, path);

  // With `live`, ask every region what it has stored. If an image is known to get no rendition, as when it is too
  // large, report its original instead. A rendition that is merely not smaller is still reported itself.
  const storedFor = (sent: AdmittedRequest) => storedInRegions(env, sent, key, { shieldOf, edgeAnswer });
  let stored = query.live === true ? await storedFor(serving) : undefined;
  let known = knownOfRendition(stored?.reports);
  if (stored && image?.kind === "rendition" && known !== "made" && known !== "not-smaller") {
    const original = await storedFor(image.original);
    known ??= knownOfOriginal(original.reports);
    if (known !== undefined) stored = original;
  }

  // List the origin's servers in the order in which they would be tried.
  const report = shield && stored?.reports.get(shield);
  const sender = shield && {
    place: regionPlace(config, shield),
    doubt: typeof report === "object" ? report.doubt : undefined,
  };
  const servers = own.replicas && (await chooseServers(serving, isDirect ? undefined : sender));
  const origins =
    servers?.names ?? (cached ? originOrder(route.origin, config, key) : originGroup(route.origin, config));
  const [origin = { name: route.origin, url: own.url }, ...otherOrigins] = origins.map((name) => ({
    name,
    url: config.origins[name]?.url ?? "",
  }));

  return {
    kind: "explained",
    explanation: {
      url: admitted.url,
      method: query.method,
      route: route.name,
      mode: cached ? "cache" : "bypass",
      cause: admitted.privateBy ?? admitted.unkeyed,
      key: cached ? key : undefined,
      client: {
        coordinates: place.coordinates,
        source: place.source,
        country: place.country,
        dataCentre: (place.dataCentre ?? nearestDataCentre(place.coordinates)).code,
      },
      edgeAnswer,
      edge: edgeAnswer === undefined ? first && edgeTier(admitted, stored?.reports.get(first.region)) : undefined,
      regions: choices.map(({ region, reason, roundTrip, source }) => ({
        region,
        reason,
        distanceKm: greatCircle(place.coordinates, regionPlace(config, region)),
        rttMillis: roundTrip,
        rttSource: source,
        avoided: avoidedSince(region),
      })),
      excluded: excludedFrom(regionsOf(config), choices, route.residency),
      shard: isDirect
        ? undefined
        : first && {
            ...ownerIn(first.region),
            ring: regions.rings.of(config, first.region).version,
            earlierIndex: earlier,
          },
      shield: isDirect ? undefined : shield && ownerIn(shield),
      byCountry: countryRules(admitted, query.method),
      origin,
      replicas: servers?.choice,
      originPath: rewritten === path ? undefined : rewritten,
      image: image && explainImage(image, known),
      actions: actionNames(admitted),
      guardedBy: admitted.guardedBy?.map(({ name }) => name),
      ownCode: ownHandlers().length > 0 ? ownHandlers() : undefined,
      otherOrigins: otherOrigins.length > 0 ? otherOrigins : undefined,
      live: stored?.live,
      rules: {
        ttl: route.ttl,
        key: route.key,
        whenCutOff: route.whenCutOff,
        residency: route.residency,
        unknownCookies: route.unknownCookies,
        sameForAll: route.sameForAll,
      },
    },
  };
}

/** The request after the route's actions have run, or the response that the edge would generate instead. */
async function act(ports: WorkerPorts, admitted: Admitted, { url, method }: ExplainQuery, headers: HeadersList) {
  const unchanged = { admitted, method, headers, edgeAnswer: undefined };
  const actions = actionsFor(admitted);
  if (actions === undefined) return unchanged;
  const scheme = url.startsWith("https:") ? "https" : "http";
  const client = { ...admitted.client, scheme } as const;
  const local = ports.ownRegion !== undefined;
  const arriving = { admitted: { ...admitted, client }, method, headers, requestedUrl: url, local, now: now() };
  const before = await actBefore(actions, arriving, countingNobody(ports.actions()));
  if (before.kind !== "on") return { ...unchanged, edgeAnswer: edgeResponse(before) };
  return { ...unchanged, admitted: { ...before.admitted, client: admitted.client }, headers: before.headers };
}

function actionNames({ route, config }: Admitted): Explanation["actions"] {
  const namesIn = (actions: object = {}): string[] =>
    Object.entries(actions).flatMap(([name, rule]) => (rule ? name : []));
  const layers = layersOf(route);
  const [site, own] = [namesIn(layers.site), namesIn(layers.route)];
  const off = namesIn(config.actions).filter((name) => !site.includes(name));
  return site.length + own.length + off.length === 0 ? undefined : { site, route: own, off };
}

function avoidedSince(region: RegionId): ExplainedRegion["avoided"] {
  const avoided = knownNodes.health.avoided(region, now());
  return avoided && { since: new Date(avoided.since).toISOString(), because: avoided.because };
}

function excludedFrom(
  all: readonly RegionId[],
  choices: readonly { readonly region: RegionId }[],
  residency: readonly RegionId[] | undefined,
): Explanation["excluded"] {
  const excluded = all
    .filter((region) => choices.every((choice) => choice.region !== region))
    .map((region) => ({ region, because: (residency?.includes(region) ?? true) ? "drained" : "residency" }) as const);
  return excluded.length === 0 ? undefined : excluded;
}

/** The part of a hub's state that an explanation uses. */
interface DescribedState {
  readonly drained?: readonly RegionId[];
  readonly ring?: Pick<RegionRing, "weights" | "before">;
}

/** The first hub state that arrives; undefined if no hub responds. */
const firstOf = (states: readonly Promise<DescribedState | undefined>[]): Promise<DescribedState | undefined> =>
  Promise.any(states.map(async (state) => (await state) ?? Promise.reject(new Error("no response")))).catch(
    () => undefined,
  );

/** Fetches the state of a region's hub, and adopts its ring in this isolate. Undefined without a response. */
async function hubState(env: Environment, region: RegionId): Promise<DescribedState | undefined> {
  const options = { path: "/state", timeoutMillis: LIMITS.gatherTimeoutMillis, after };
  const state = await tryNode<DescribedState>(() => nodesOf(env).hub(region), options);
  // Without the hub's state, the explanation shows the ring that this isolate knows.
  if (state !== undefined) knownNodes.rings.learn(region, state.ring?.weights);
  return state;
}
