// The sentence about the next request, for every result of a lookup.

import { expect, test } from "vitest";
import type { StoredVariant } from "../../../../config/runtime/explain/explanation-schema.ts";
import type { Inspection, Lookup } from "../../../../edge/shard/inspect.ts";
import { nextResponse } from "../../../../edge/tools/explain/next-response.ts";

const VARIANT: StoredVariant = {
  tiers: ["disk"],
  matches: true,
  selectedBy: { "accept-language": "de" },
  status: 200,
  ageSeconds: 1,
  freshSeconds: 1,
  tags: [],
  purges: [
    { id: "weur.aaaa.9", scope: "tag a", soft: true, known: false },
    { id: "weur.aaaa.8", scope: "everything", soft: false, known: false },
    { id: "weur.aaaa.1", scope: "everything", soft: false, known: true },
  ],
};
const report = (lookup: Lookup, over: Partial<Inspection> = {}): Inspection => ({
  v: 1,
  trust: "full",
  drained: [],
  stored: lookup === "absent" ? [] : [VARIANT],
  lookup,
  isInAnyCoding: false,
  ...over,
});
const BEYOND = { isCached: true, shield: "enam", isAtShield: false } as const;

test.each([
  ["fresh", "hit", "The stored response, from disk."],
  ["stale", "stale", "The stored response, although it is stale; a new one is fetched meanwhile."],
  ["expired", "confirmed", "The stored response if the shield in enam confirms it, because it has expired."],
  ["soft-purged", "confirmed", /because purge weur\.aaaa\.9 \(tag a\) has made it stale\.$/],
  ["unproven", "confirmed", /because the region is cut off and may have missed a purge\.$/],
  ["insisted", "confirmed", /because the response or the request demands that\.$/],
  ["purged", "fetched", /, because purge weur\.aaaa\.8 \(everything\) has invalidated the stored one\.$/],
  ["other-variant", "fetched", /because those stored here are for other values of accept-language\.$/],
  ["unshared", "fetched", "An uncached response from the origin, because the last one could not be shared."],
  ["absent", "fetched", "A new response from the origin, through the shield in enam, because none is stored here."],
] as const)("after a lookup with the result %s, it announces %s", (lookup, outcome, text) => {
  expect(nextResponse("weur", report(lookup), BEYOND)).toEqual({
    outcome,
    text: typeof text === "string" ? text : expect.stringMatching(text),
  });
});

test("the shield's region contacts the origin itself, and others get what the shield has stored", () => {
  const text = (region: "enam" | "weur", isAtShield: boolean) =>
    nextResponse(region, report("absent"), { ...BEYOND, isAtShield }).text;
  expect(text("enam", false)).toBe("A new response from the origin, because none is stored here.");
  expect(text("weur", true)).toBe("The response that the shield in enam has stored, because none is stored here.");
});

test("the tier that contacts the origin makes a response from one in another encoding", () => {
  expect(nextResponse("enam", report("expired", { isInAnyCoding: true }), BEYOND).outcome).toBe("hit");
  expect(nextResponse("weur", report("expired", { isInAnyCoding: true }), BEYOND).outcome).toBe("confirmed");
});

test("the shield decides about a comparison, and the region about a private request", () => {
  const comparing = report("fresh", { wholeBy: "compared" });
  expect(nextResponse("weur", comparing, { ...BEYOND, wholeAtShield: "compared" }).cause).toBe("compared");
  expect(nextResponse("weur", comparing, { ...BEYOND, isAtShield: true })).toEqual({
    outcome: "fetched",
    text: "A response from the shield, to compare with the one that is stored here.",
  });
  expect(nextResponse("weur", report("unshared", { wholeBy: "no-store" }), BEYOND).cause).toBe("no-store");
});

test("no region serves what the edge responds to by itself", () => {
  const edgeResponse = { status: 403, reason: "country-denied", text: "" };
  const { outcome, text } = nextResponse("enam", report("fresh"), { ...BEYOND, edgeAnswer: edgeResponse });
  expect([outcome, text]).toEqual(["edge", "Nothing: the edge responds with 403 (country-denied)."]);
});

test("a region that cannot serve the URL says why", () => {
  expect(nextResponse("weur", "silent", BEYOND).text).toContain("does not respond");
  expect(nextResponse("weur", "excluded", BEYOND).text).toContain("residency");
  expect(nextResponse("weur", report("fresh", { trust: "refuse" }), BEYOND).outcome).toBe("error");
  expect(nextResponse("weur", report("fresh"), { ...BEYOND, isCached: false }).outcome).toBe("bypass");
});
