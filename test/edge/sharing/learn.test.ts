// Every short sequence of observations, and what `decide` says after it.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { policyOf } from "../../../edge/http/stored-response.ts";
import { AGREEING_AFTER_DIFFERENCE, AGREEING_VALUES, hashedTrait } from "../../../edge/sharing/comparisons.ts";
import { decide } from "../../../edge/sharing/decide.ts";
import { NOTHING_KNOWN, SPARE_FILLS } from "../../../edge/sharing/known.ts";
import { learn } from "../../../edge/sharing/learn.ts";
import { visitorOf } from "../../../edge/sharing/visitor.ts";
import { ShardWorld } from "../../fixtures/shard-world.ts";

const LONGEST = 5;
const NOW = epochMillis(Date.UTC(2026, 0, 1));
const { routes, maxRetentionSeconds } = new ShardWorld().config;
const [route] = routes;
const policy = policyOf(route, maxRetentionSeconds);

const visitorWith = (cookie?: string) =>
  visitorOf(
    HeadersList.from(cookie ? [["cookie", cookie]] : []),
    { url: "http://site.test/a", client: { address: "192.0.2.1" } },
    route,
  );
const GUEST = visitorWith();
const NEWCOMER = visitorWith("id=new");
const page = (digest?: string, status = 200) => ({ status, type: "text/html", digest, allowsOrigins: false, vary: [] });

const own = (visitor, outline) => [
  { kind: "cacheable", visitor, outline: { ...outline, digest: undefined } },
  { kind: "content", sample: { traits: visitor.traits.map(hashedTrait), outline, sentAt: NOW } },
];
const privateFor = (visitor) => {
  const response = { reason: "private", weight: "success" };
  return [{ kind: "private", visitor, response, isHtml: true, blamed: visitor.traits.map(hashedTrait), sentAt: NOW }];
};

/** What one response shows. Each visitor with a cookie has a value of their own. */
const EVENTS = {
  guest: () => own(GUEST, { ...page("page"), isGuests: true }),
  "guest is private": () => privateFor(GUEST),
  same: (id) => own(visitorWith(`id=${id}`), page("page")),
  different: (id) => own(visitorWith(`id=${id}`), page(`own ${id}`)),
  unknown: (id) => own(visitorWith(`id=${id}`), page()),
  private: (id) => privateFor(visitorWith(`id=${id}`)),
  shared: () => [{ kind: "shared", outline: page("page"), isWanted: true, isLongPoll: false }],
  "fill differs": () => [{ kind: "fill-differs", outline: page("missing", 404) }],
  "fill fails": () => [{ kind: "fill-fails" }],
  purged: () => [{ kind: "purged" }],
};

const after = (known, event, id) => EVENTS[event](id).reduce((so, observation) => learn(so, observation, NOW), known);
const wayOf = (known, visitor) => decide(known, { visitor, policy, waits: [] }, undefined, NOW).kind;

/** Each sequence with what is known after it. A spare fill leaves whenever one is due. */
function* sequences(known = NOTHING_KNOWN, events = [], spareFills = 0) {
  yield { known, events, spareFills };
  if (events.length === LONGEST) return;
  for (const event of Object.keys(EVENTS)) {
    const next = after(known, event, events.length);
    const sent = next.isFillDue ? learn(next, { kind: "spare-fill" }, NOW) : next;
    yield* sequences(sent, [...events, event], spareFills + Number(next.isFillDue));
  }
}

const count = (events, ...kinds) => events.filter((event) => kinds.includes(event)).length;

test("in no short sequence does one observation let a crowd pass or clear a name", () => {
  const problems = [];
  const seen = { cleared: 0, passing: 0 };
  for (const { known, events, spareFills } of sequences()) {
    const sincePurge = events.slice(events.lastIndexOf("purged") + 1);
    const isCleared = wayOf(known, NEWCOMER) === "fill";
    const isPassing = wayOf(known, GUEST) === "private";
    seen.cleared += Number(isCleared);
    seen.passing += Number(isPassing);
    if (isCleared && count(sincePurge, "same") < AGREEING_VALUES) problems.push(`cleared too soon: ${events}`);
    if (isCleared && count(events, "shared") === 0) problems.push(`cleared without a page: ${events}`);
    if (isCleared && count(sincePurge, "different", "private") > 0)
      problems.push(`cleared despite a difference: ${events}`);
    const against = count(sincePurge, "guest is private", "fill differs", "fill fails");
    const isConfirmedByScout = against === 1 && sincePurge.slice(sincePurge.indexOf("fill differs")).includes("guest");
    if (isPassing && against < 2 && !isConfirmedByScout) problems.push(`a crowd passes: ${events}`);
    if (spareFills > SPARE_FILLS * (1 + count(events, "purged"))) problems.push(`too many spare fills: ${events}`);
  }
  expect(problems.slice(0, 5)).toEqual([]);
  expect(Math.min(seen.cleared, seen.passing)).toBeGreaterThan(0);
});

test("after a difference a name needs ten values in a row, and the value that differed is still compared", () => {
  let known = after(after(NOTHING_KNOWN, "shared"), "different", "member");
  const ways = [];
  for (let id = 0; id < AGREEING_AFTER_DIFFERENCE; id += 1) {
    known = after(known, "same", id);
    ways.push(wayOf(known, NEWCOMER));
  }
  expect(ways.indexOf("fill")).toBe(AGREEING_AFTER_DIFFERENCE - 1);
  expect(wayOf(known, visitorWith("id=member"))).toBe("compare");
});

test("one value never clears its name, however often it agrees", () => {
  let known = after(NOTHING_KNOWN, "shared");
  for (let round = 0; round < 20; round += 1) known = after(known, "same", "A");
  expect([wayOf(known, visitorWith("id=A")), wayOf(known, NEWCOMER)]).toEqual(["fill", "compare"]);
});
