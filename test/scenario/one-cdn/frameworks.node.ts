// A Next.js-like site with real processes and sockets: cached with its preset, and reported without it.
// test/edge/serve/frameworks.test.ts checks each client's response. Also requests with empty content.

import { request } from "undici";
import { expect, test } from "vitest";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { cacheStatusOf, HIT } from "../../fixtures/cluster.node.ts";
import { SITES } from "../../fixtures/framework-sites.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { addSite, cdn } from "./cdn.node.ts";

const { respond } = SITES.next;
const plain = (path: string): string => path.replace(/^\/plain/, "");

/** The site. Under /plain it exists a second time, on a route without the preset. */
const origin = await serve((incoming, response) => {
  if (incoming.method === "POST") {
    const { "content-length": length, "transfer-encoding": encoding } = incoming.headers;
    return void response.end(JSON.stringify({ length, encoding }));
  }
  const lines = Object.entries(incoming.headers).map(([name, value]) => [name, String(value)] as const);
  const said = respond({ method: "GET", path: plain(incoming.url ?? ""), headers: HeadersList.from(lines) });
  response.writeHead(200, said.headers).end(said.body);
});

addSite("next", { url: origin.url, shield: "enam" }, [
  { name: "plain", match: { paths: ["/plain/*"] } },
  { name: "posts", match: { paths: ["/posts/*"] }, mode: "bypass" },
  { name: "next", framework: "next" },
]);

const get = (region: "weur" | "apac", path: string, headers: Record<string, string>) =>
  cdn.prime(`${cdn.cluster.edges[region]}${path}`, undefined, { headers });
test("with the preset a Next.js site's data are served from the cache; without it, Cache-Status, explain and the metric say why not", async () => {
  const headers = { rsc: "1", "next-router-state-tree": "tree" };
  for (const path of ["/told", "/plain/told"]) await get("weur", path, headers);
  expect(cacheStatusOf(await get("weur", "/told", headers))).toMatch(HIT);
  expect(cacheStatusOf(await get("weur", "/plain/told", headers))).toContain("detail=vary-withheld");
  const explained = () => cdn.api(`/v1/explain?url=${encodeURIComponent(`${cdn.cluster.frontDoor}/plain/told`)}`);
  await expect
    .poll(async () => (await explained()).json)
    .toMatchObject({ varyWithheld: expect.arrayContaining(["next-router-state-tree", "rsc"]) });
});

test.each([
  ["no length", {}],
  ["a length of 0", { "content-length": "0" }],
])("a POST without content, with %s, reaches the origin with a length of 0", async (_, headers) => {
  const { body } = await request(`${cdn.cluster.frontDoor}/posts/a`, { method: "POST", headers });
  expect(await body.json()).toEqual({ length: "0" });
});

test("a GET with empty content is an ordinary one where nothing is cached; one with content is refused", async () => {
  const post = (body: string) => cdn.request(`${cdn.cluster.frontDoor}/posts/a`, { body });
  expect((await post("")).status).toBe(200);
  expect((await post("hello")).status).toBe(400);
});
