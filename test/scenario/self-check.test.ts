// An origin that publishes without a purge is noticed: the page is named, and its region has the present version then.

import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { TopsResponse } from "../../control-plane/api/observe/top.ts";
import type { TracedRequest } from "../../control-plane/api/observe/traced.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";

const EAGER = fileURLToPath(new URL("./self-check/eager.worker.ts", import.meta.url));

let origin: PlainOrigin;
let cdn: Running;
beforeAll(async () => {
  origin = await startPlainOrigin();
  cdn = await startCdn({
    regions: ["weur"],
    workerEntry: EAGER,
    input: {
      origins: { site: { url: origin.url } },
      regions: { weur: { shards: 1 } },
      routes: [{ name: "all", origin: "site" }],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  await origin?.stop();
});

const publish = (path: string, text: string) =>
  origin.pages.set(path, { body: Buffer.from(text), headers: { "cache-control": "max-age=3600", etag: `"${text}"` } });

test("a page that changed at its origin without a purge is named, and then served in its present version", async () => {
  publish("/news", "old");
  publish("/about", "same");
  for (const path of ["/news", "/about"]) expect((await cdn.prime(path)).status).toBe(200);
  publish("/news", "new");
  await expect.poll(async () => (await cdn.visit("/news")).text).toBe("new");
  await cdn.visit("/about");
  await expect.poll(() => origin.lastRequest("/about")?.["if-none-match"]).toBe('"same"');
  const outdated = async () => {
    const { json } = await cdn.api("/v1/top");
    return (json as TopsResponse).outdated.map(({ name, causes }) => [new URL(name).pathname, causes[0]?.cause]);
  };
  await expect.poll(outdated).toEqual([["/news", "changed-at-origin"]]);
}, 60_000);

test("a check sends none of its client's cookies, and is not reported as the client's request", async () => {
  publish("/member", "same");
  await cdn.prime("/member");
  const member = { headers: { cookie: "theme=dark" } };
  // The first request with this cookie is compared with the stored page.
  await cdn.prime("/member", undefined, member);
  const { headers } = await cdn.visit("/member", undefined, member);
  await expect.poll(() => origin.lastRequest("/member")?.["if-none-match"]).toBe('"same"');
  expect(origin.lastRequest("/member")?.cookie).toBeUndefined();
  const { json } = await cdn.api(`/v1/requests/${headers["meridian-request-id"]}`);
  expect((json as TracedRequest).responses.map(({ outcome }) => outcome)).toEqual(["hit"]);
});
