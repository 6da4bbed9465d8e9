// Between this release and one that normalises, no response is kept under a key that the other side reads differently.

import { describe, expect, test } from "vitest";
import { configSchema } from "../../../config/schema/schema.ts";
import { Fields } from "../../../edge/http/fields.ts";
import type { TierRequest } from "../../../edge/tier/tier.ts";
import type { RequestContext, ResponseFacts } from "../../../edge/tier/wire.ts";
import { factsForSender, factsFromReceiver, sentExactly } from "../../../edge/upstream/exactness.ts";

const config = configSchema.parse({
  origins: {},
  regions: { weur: {} },
  routes: [{ name: "pages", origin: "shop", key: { headers: ["X-Plans"] } }],
});
const GRANTS = { v: 1, copyable: { vary: [] }, share: { vary: [] } } as unknown as ResponseFacts;

function exchange(context: Partial<RequestContext>, asked: Record<string, string>, vary: string) {
  const request: TierRequest = {
    method: "GET",
    fields: Fields.from(Object.entries(asked)),
    context: { tier: "shard", route: "pages", url: "http://site.test/a", ...context } as RequestContext,
  };
  return { request, answer: { fields: Fields.from([["vary", vary]]), facts: GRANTS } };
}

const toShield = (request: TierRequest): TierRequest => ({
  ...request,
  context: { ...request.context, tier: "shield" },
});

describe.each<[string, Partial<RequestContext>, Record<string, string>, string]>([
  ["another spelling", { written: "/%61" }, {}, ""],
  ["an empty parameter", { url: "http://site.test/a?b&&c" }, {}, ""],
  ["a part of a page's data", { url: "http://site.test/a.data?_routes=root" }, {}, ""],
  ["a language", {}, { "accept-language": "pt_BR" }, "Accept-Language"],
  ["a list in the key", {}, { "x-plans": "a,b" }, ""],
])("the response for %s", (_what, context, asked, vary) => {
  const { request, answer } = exchange(context, asked, vary);

  test("may be kept between two nodes of this release", () => {
    for (const sent of [sentExactly(request), sentExactly(toShield(request))]) {
      const facts = factsForSender(sent, answer, config);
      expect(factsFromReceiver(sent, { ...answer, facts }, config)).toEqual({ ...GRANTS, exact: true });
    }
  });

  test("is neither copied nor shared if the edge or its shard is of an earlier release", () => {
    expect(factsForSender(request, answer, config)).toEqual({ v: 1, exact: true });
    expect(factsFromReceiver(sentExactly(request), answer, config)).toEqual({ v: 1 });
  });

  test("is not stored from an earlier release's shield", () => {
    expect(factsFromReceiver(sentExactly(toShield(request)), answer, config).personal).toBe(true);
  });

  test("is not stored by an earlier release's shard, which has copied its edge's context", () => {
    expect(factsForSender(toShield(sentExactly(request)), answer, config).personal).toBe(true);
  });
});

test("any other response is kept across releases", () => {
  const { request, answer } = exchange({}, { accept: "text/html", "accept-encoding": "br, gzip" }, "Accept-Encoding");
  expect(factsFromReceiver(sentExactly(toShield(request)), answer, config)).toEqual(GRANTS);
  expect(factsForSender(request, answer, config)).toEqual({ ...GRANTS, exact: true });
});
