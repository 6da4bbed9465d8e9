// Purges of an origin that lags, as clients in two regions see them: after each purge the origin returns the old page until
// the test releases the new one. The page itself shows which version clients get.
// test/edge/shard/purges/ has the variations.

import { afterAll, describe, expect, test } from "vitest";
import { cacheStatusOf, HIT, type ReceivedResponse } from "../../fixtures/cluster.node.ts";
import { startPlainOrigin } from "../../fixtures/plain-origin.node.ts";
import { addSite, cdn } from "./cdn.node.ts";

const origin = await startPlainOrigin();
afterAll(() => origin.stop());

addSite("lagging", { url: origin.url, shield: "enam" }, [
  { name: "lagging", match: { paths: ["/settles", "/named"] } },
]);

const PLACES = ["DE", "US"];
const publish = (path: string, version: string): void => {
  const headers = { etag: `"${version}"`, "cache-control": "max-age=600" };
  origin.pages.set(path, { body: Buffer.from(version), headers });
};
const everywhere = (path: string): Promise<readonly ReceivedResponse[]> =>
  Promise.all(PLACES.map((place) => cdn.prime(path, place)));
const texts = (responses: readonly ReceivedResponse[]): readonly string[] => responses.map(({ text }) => text);
const hits = (responses: readonly ReceivedResponse[]): readonly boolean[] =>
  responses.map((response) => HIT.test(cacheStatusOf(response)));

/** Stores the old page in both regions, and purges it while the origin still has the old page. */
async function purgedTooEarly(path: string, wishes: object): Promise<{ readonly id: string }> {
  publish(path, "old");
  await everywhere(path);
  expect(hits(await everywhere(path))).toEqual([true, true]);
  const { host } = new URL(cdn.cluster.frontDoor);
  const urls = [`http://${host}${path}`];
  const { status, json } = await cdn.api("/v1/purges", { urls, wait: "complete", ...wishes });
  expect(status).toBe(200);
  return json as { id: string };
}

describe("with a settle time", () => {
  test("no client gets the old page once the origin has the new one, and nothing is stored in the meantime", async () => {
    const { id } = await purgedTooEarly("/settles", { settleSeconds: 600 });
    for (const response of [...(await everywhere("/settles")), ...(await everywhere("/settles"))]) {
      expect(response.text).toBe("old");
      expect(cacheStatusOf(response)).toMatch(/detail=settling$/);
    }
    publish("/settles", "new");
    const after = [...(await everywhere("/settles")), ...(await everywhere("/settles"))];
    expect(texts(after)).toEqual(["new", "new", "new", "new"]);
    expect(hits(after)).toEqual([false, false, false, false]);
    expect((await cdn.api(`/v1/purges/${id}`)).json).toMatchObject({ settleSeconds: 600, state: "complete" });
  });

  test("the new page is stored at once if the purge names the old page's tag", async () => {
    await purgedTooEarly("/named", { settleSeconds: 600, minVersion: { notEtags: ['"old"'] } });
    expect(texts(await everywhere("/named"))).toEqual(["old", "old"]);
    expect(hits(await everywhere("/named"))).toEqual([false, false]);
    publish("/named", "new");
    expect(texts(await everywhere("/named"))).toEqual(["new", "new"]);
    const requestCount = origin.requests("/named");
    const after = await everywhere("/named");
    expect([texts(after), hits(after), origin.requests("/named")]).toEqual([
      ["new", "new"],
      [true, true],
      requestCount,
    ]);
  });
});
