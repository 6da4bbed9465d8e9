// The deployed script on virtual time does with the rows on disk what test/fixtures/earlier-rows.ts has decided.
// Each test stores a response, changes it at the origin, and deploys another value of one setting.

import { createHmac } from "node:crypto";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { signatureParameters, signedUrlText } from "../../config/runtime/url/signed-url.ts";
import { START, scriptOf } from "../cost/isolate.node.ts";
import { ROWS_ARE_DROPPED, ROWS_NEED_A_PURGE, ROWS_STAY_RIGHT } from "../fixtures/earlier-rows.ts";
import { reconfiguredSite, SECRETS } from "./reconfigured-site.node.ts";
import { oneRoute } from "./whole-site.node.ts";

const start = await scriptOf();
const macOf = (data) => createHmac("sha256", SECRETS.URL_KEY).update(data).digest();

// Node would verify a signature in another thread while virtual time passes.
beforeAll(() => {
  vi.spyOn(crypto.subtle, "verify").mockImplementation(async (_algorithm, _key, signature, data) =>
    macOf(data).equals(signature),
  );
});
afterAll(() => vi.restoreAllMocks());

const PATH = "/tea.jpg";
const GRANT = { host: "www.site.test", scope: { kind: "url", target: PATH }, expires: START / 1_000 + 3_600 };
const SIGNATURE = macOf(signedUrlText(GRANT)).toString("base64url");
const SIGNED_PATH = `${PATH}?${signatureParameters(GRANT, "first", SIGNATURE)}`;

/** The first visitor's response after the last deployment. Edges keep no copies, so only a disk can have the old one. */
async function responseAfter(deployments: readonly object[]) {
  const [first, ...later] = deployments.map((route) => ({ edgeCache: "never", ...route }));
  const otherOrigins = { other: { url: "https://other.test", shield: "enam" } };
  const site = reconfiguredSite(start, { route: first, otherOrigins });
  let isolate = 0;
  const visit = async (route) => {
    const response = await site.image(route.actions?.signed ? SIGNED_PATH : PATH, {}, { from: "IAD", isolate });
    await site.pass(5_000);
    return response;
  };
  for (let count = 0; count < 3; count++) await visit(first);
  const stored = await visit(first);
  expect(stored.headers["cache-status"]).toContain("meridian-shard;hit");
  site.source.text = "new";
  let response = stored;
  for (const route of later) {
    site.deploy(oneRoute(route));
    isolate += 1;
    response = await visit(route);
  }
  return response;
}

test("a deployment that changes no setting uses the earlier rows", async () => {
  const { text, headers } = await responseAfter([{}, {}]);
  expect(text).toBe("old");
  expect(headers["cache-status"]).toContain("detail=shelf");
});

test.for(Object.entries(ROWS_ARE_DROPPED))("a deployment that changes %s uses no earlier row", async ([, routes]) => {
  expect(await responseAfter(routes)).toMatchObject({ status: 200, text: "new" });
});

test.for(Object.entries({ ...ROWS_STAY_RIGHT, ...ROWS_NEED_A_PURGE }))(
  "a deployment that changes %s uses the earlier rows",
  async ([, routes]) => {
    // With `images`, the response is converted from the stored original.
    expect(await responseAfter(routes)).toMatchObject({ status: 200, text: expect.stringMatching(/old$/) });
  },
);
