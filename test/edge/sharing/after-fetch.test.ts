// Ann's request has started a fetch of /news, Bob's has joined it, and the response is not stored.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { policyOf } from "../../../edge/http/stored-response.ts";
import {
  type AfterFetch,
  afterFailedScout,
  decideUnstored,
  isForFollowers,
  type Unstored,
  type Waiter,
  whyForwardedWhole,
} from "../../../edge/sharing/after-fetch.ts";
import type { SharingDecision } from "../../../edge/sharing/decide.ts";
import { type Fills, NOTHING_KNOWN } from "../../../edge/sharing/known.ts";
import { outlineOf } from "../../../edge/sharing/outline.ts";
import { asFill, visitorOf } from "../../../edge/sharing/visitor.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const [route = expect.unreachable()] = new TwoTiers({}, () => ({})).shard.config.routes;
const head = (status: number, headers: Record<string, string> = {}) => ({
  status,
  headers: HeadersList.from(Object.entries(headers)),
});
const visitorWith = (headers: Record<string, string>) =>
  visitorOf(HeadersList.from(Object.entries(headers)), { url: "http://site.test/news" }, route);

const BOB: Waiter = {
  visitor: visitorWith({ "user-agent": "Firefox" }),
  policy: policyOf(route, 86_400),
  waits: [],
  request: { method: "GET", headers: new HeadersList() },
  sender: "bob",
  isLeader: false,
  isWhole: false,
  shareability: "nothing",
  failedFor: undefined,
  discardsDifferent: false,
};
const ANN = { sender: "ann", isLeader: true };
const BARE = { visitor: visitorWith({}) };
const SHARD = { visitor: asFill(BOB.visitor) };
const HEAD = { request: { ...BOB.request, method: "HEAD" }, shareability: "shareable" } as const;

const ANY = { vary: [], variant: "" };
const PRIVATE: Unstored = { response: head(200), reason: "private", shared: false };
const OF_HEAD: Unstored = { ...PRIVATE, reason: "method" };
const DIFFERENT: Unstored = { ...PRIVATE, reason: "fill-differs" };
const REFUSED: Unstored = { response: head(500), reason: "fill-fails", shared: false };
const OUTAGE: Unstored = { response: head(503), reason: "status", shared: true, madeFor: ANY };
const FIRST_ERROR: Unstored = { ...OUTAGE, isFirstError: true };
const ANNS_LIMIT: Unstored = { ...OUTAGE, response: head(429), madeFor: { ...ANY, sender: "ann" } };
const OF_TENANT: Unstored = { ...OUTAGE, madeFor: { vary: ["x-tenant"], variant: "x-tenant:7" } };

const TAKE = { kind: "take" } as const;
const AGAIN = { kind: "decide-again" } as const;
const SHARED_FILL = { kind: "retry-as", flightKind: "shared-fill" } as const;
const AFTER_ANN = { ...SHARED_FILL, failedFor: "ann" };
const OWN_FILL = { kind: "retry-as", flightKind: "own-fill" } as const;
const OWN_REQUEST = { kind: "retry-as", flightKind: "own-request" } as const;
const BY_TENANT = { kind: "retry", learned: ["x-tenant"] } as const;

test.each<[string, Partial<Waiter>, Unstored, AfterFetch]>([
  ["Ann takes the response to her own request", { ...ANN, isWhole: true }, PRIVATE, TAKE],
  ["Bob never takes the response to Ann's own request", { isWhole: true }, PRIVATE, { kind: "retry" }],
  ["Ann takes the first error after a success", ANN, FIRST_ERROR, TAKE],
  ["Bob tries another fill after the first error", {}, FIRST_ERROR, SHARED_FILL],
  ["Bob takes the error of an outage", {}, OUTAGE, TAKE],
  [
    "an event stream takes no fill's error",
    { visitor: { ...BOB.visitor, wants: "events" } },
    OUTAGE,
    { kind: "private", reason: "event-stream" },
  ],
  ["Bob does not take another variant's error", {}, OF_TENANT, BY_TENANT],
  ["a key's holder takes no anonymous 429", { visitor: visitorWith({ authorization: "k" }) }, ANNS_LIMIT, OWN_REQUEST],
  ["Ann takes her own 429", ANN, ANNS_LIMIT, TAKE],
  ["Bob does not take Ann's first 429", {}, ANNS_LIMIT, AFTER_ANN],
  ["Bob does not take Ann's second 429", { failedFor: "ann" }, ANNS_LIMIT, AFTER_ANN],
  ["Ann's other tab takes her second 429", { sender: "ann", failedFor: "ann" }, ANNS_LIMIT, TAKE],
  ["Bob takes a 429 that two addresses have got", { failedFor: "eve" }, ANNS_LIMIT, TAKE],
  ["Ann takes no private page made without her headers", { ...ANN, shareability: "private" }, PRIVATE, AGAIN],
  ["a leader that equals a fill takes a private page", { ...ANN, ...BARE }, PRIVATE, TAKE],
  ["a follower that equals a fill needs its own", { ...BARE, shareability: "private" }, PRIVATE, OWN_REQUEST],
  ["Bob learns the header that made a page Ann's own", {}, { ...PRIVATE, vary: ["x-tenant"] }, BY_TENANT],
  ["Ann takes a cacheable HEAD", { ...ANN, ...HEAD }, OF_HEAD, TAKE],
  [
    "an unknown cookie prevents that",
    { ...ANN, ...HEAD, visitor: visitorWith({ cookie: "a=1" }) },
    OF_HEAD,
    OWN_REQUEST,
  ],
  ["Bob repeats a cacheable HEAD as a fill", HEAD, OF_HEAD, OWN_FILL],
  ["Bob does not take Ann's 416", {}, { ...PRIVATE, response: head(416) }, OWN_FILL],
  ["Ann takes no fill that differs from what visitors got", ANN, DIFFERENT, AGAIN],
  [
    "a shard that will discard it gets no body",
    { ...SHARD, discardsDifferent: true },
    DIFFERENT,
    { kind: "take-header" },
  ],
  ["other shards share one more fill", SHARD, DIFFERENT, AGAIN],
  ["after that, each shard has its own fill", { ...SHARD, waits: ["fill"] }, DIFFERENT, OWN_FILL],
  ["requests that equal a fill share another after an error", { ...BARE, waits: ["fill"] }, REFUSED, AGAIN],
  ["they stop sharing after two waits", { ...BARE, waits: ["fill", "fill"] }, REFUSED, OWN_FILL],
])("%s", (_, waiter, fetched, expected) => {
  expect(decideUnstored(NOTHING_KNOWN, { ...BOB, ...waiter }, fetched, epochMillis(1e12))).toEqual(expected);
});

test.each([
  ["no response", "shared-fill", undefined],
  ["a plain 500", "shared-fill", head(500)],
  ["a private 500", "own-request", head(500, { "cache-control": "private" })],
  ["a 500 with a cookie", "own-request", head(500, { "set-cookie": "a=1" })],
])("after a scout has got %s, the next flight is of the kind %s", (_, expected, error) => {
  expect(afterFailedScout(BOB, error)).toBe(expected);
});

test.each([
  ["get the error of an outage", OUTAGE, {}, true],
  ["get no scout's error", OUTAGE, { isSharedFill: false }, false],
  ["get no private page", PRIVATE, {}, false],
  ["get no first error", FIRST_ERROR, {}, false],
  ["get no 429 of one address", ANNS_LIMIT, {}, false],
  ["get no repeated 429 of one address", ANNS_LIMIT, { failedFor: "ann" }, false],
  ["get a 429 of two addresses", ANNS_LIMIT, { failedFor: "eve" }, true],
])("the followers at an edge %s", (_, fetched, flight, expected) => {
  expect(isForFollowers(fetched, { isSharedFill: true, failedFor: undefined, ...flight })).toBe(expected);
});

const SCOUT = { kind: "scout", group: undefined } as const;
const scout = outlineOf(head(200));

test.each<[string, Fills, SharingDecision]>([
  ["scout", { kind: "unknown" }, SCOUT],
  ["fill-differs", { kind: "doubted", scout }, SCOUT],
  ["fill-fails", { kind: "refused", scout, reason: "fill-fails" }, SCOUT],
  ["cookie", { kind: "doubted", scout }, { kind: "compare", traits: [], mayWait: false, cause: "cookie" }],
  ["parameters", { kind: "doubted", scout }, { kind: "private", reason: "parameters" }],
])("Cache-Status explains a whole request with %s", (expected, fills, sharing) => {
  expect(whyForwardedWhole({ ...NOTHING_KNOWN, fills }, sharing)).toBe(expected);
});

test.each<[string, Record<string, string>, AfterFetch]>([
  ["takes a fill's response that may serve her", {}, TAKE],
  ["sends her own request if the fill's response varies by everything", { vary: "*" }, OWN_REQUEST],
])("under sameForAll, Ann %s", (_, headers, expected) => {
  const visitor = { ...BARE.visitor, isVouchedFor: true };
  const fetched = { ...OF_HEAD, response: head(200, headers) };
  expect(decideUnstored(NOTHING_KNOWN, { ...BOB, ...ANN, ...HEAD, visitor }, fetched, epochMillis(0))).toEqual(
    expected,
  );
});
