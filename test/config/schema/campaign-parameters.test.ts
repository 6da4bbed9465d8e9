// The fixed list of `except-campaigns`, and the list that `init`, the advice and the manual write.

import { expect, test } from "vitest";
import { CAMPAIGN_PARAMETERS, EXCEPT_CAMPAIGNS } from "../../../config/schema/campaign-parameters.ts";
import { readTree } from "../../tidy/source-tree.ts";

test("except-campaigns means what it has always meant, because the nodes of two releases must build equal keys", () => {
  expect(EXCEPT_CAMPAIGNS).toEqual(["utm_*", "fbclid", "gclid", "gad_source", "gbraid", "wbraid", "msclkid", "mc_eid"]);
});

test("a site that changes to today's list loses no parameter, and its shop's plugins keep theirs", () => {
  expect(CAMPAIGN_PARAMETERS).toEqual(expect.arrayContaining([...EXCEPT_CAMPAIGNS, "srsltid", "gad_campaignid"]));
  expect(CAMPAIGN_PARAMETERS.filter((name) => ["mc_cid", "ttclid", "epik"].includes(name))).toEqual([]);
});

test("the manual's examples have today's list", () => {
  const texts = readTree(".md").map(({ text }) => text);
  const lists = texts.flatMap((text) => [...text.matchAll(/^const campaigns = \[([^\]]*),\s*\]/gm)]);
  expect(lists.length).toBeGreaterThan(0);
  for (const [, names] of lists) expect(JSON.parse(`[${names}]`)).toEqual(CAMPAIGN_PARAMETERS);
  expect(texts.filter((text) => text.includes('query: "except-campaigns"'))).toEqual([]);
});
