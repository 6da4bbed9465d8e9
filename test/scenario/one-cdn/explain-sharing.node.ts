// An explanation predicts how a request travels. Before each request of a sequence, `explain --live` is called, and its
// prediction is compared with the `Cache-Status` that the request then gets, at the shield and in another region.

import { describe, expect, test } from "vitest";
import { explainCause } from "../../../config/runtime/explain/causes.ts";
import { explanationSchema } from "../../../control-plane/api/observe/explanation.ts";
import { register } from "../../../control-plane/cli/commands/explain.node.ts";
import { runCommand } from "../../control-plane/cli/run-command.ts";
import { navigationHeaders } from "../../fixtures/browser-headers.ts";
import { cacheStatusOf } from "../../fixtures/cluster.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { addSite, cdn } from "./cdn.node.ts";

type Sent = Record<string, string>;

// A query becomes the response's headers.
const origin = await serve((request, response) => {
  const headers = Object.fromEntries(new URL(request.url ?? "", "http://site").searchParams);
  response.writeHead(200, { "content-type": "text/html", "cache-control": "max-age=600", ...headers }).end("page");
});

addSite("explained", { url: origin.url, shield: "weur" }, [
  { name: "explained", match: { paths: ["/weur/*", "/apac/*", "/text"] } },
]);

const explain = async (path: string, ...words: string[]): Promise<string> => {
  const { frontDoor, control, token } = cdn.cluster;
  return (await runCommand(register, ["explain", frontDoor + path, "--api", control, "--token", token, ...words])).out;
};

describe.each([
  ["weur", "DE"],
  ["apac", "JP"],
])("in %s", (region, from) => {
  /** What is predicted for a browser's request, and what it gets: a cause, or `hit`. */
  async function predictAndVisit(path: string, sent: Sent): Promise<(string | undefined)[]> {
    const headers = { ...navigationHeaders(), ...sent };
    const lines = Object.entries(headers).flatMap(([name, value]) => ["--header", `${name}: ${value}`]);
    const { cause, live } = explanationSchema.parse(JSON.parse(await explain(path, "--live", "--json", ...lines)));
    const next = live?.find((each) => each.region === region)?.next;
    const status = cacheStatusOf(await cdn.visit(path, from, { headers }));
    return [
      cause ?? next?.cause ?? next?.outcome,
      status.includes(";hit") ? "hit" : /.*detail=([\w-]+)/.exec(status)?.[1],
    ];
  }

  test("the first request for a page is a scout", async () => {
    expect(await predictAndVisit(`/${region}/cold`, {})).toEqual(["scout", "scout"]);
  });

  test.each<[string, Sent, string]>([
    ["analytics", { cookie: "_ga=1" }, "hit"],
    ["login", { cookie: "PHPSESSID=1" }, "bypass-cookie"],
    ["style.css?content-type=text/css", { cookie: "PHPSESSID=1", "sec-fetch-mode": "no-cors" }, "hit"],
    ["report.pdf?content-type=application/pdf", { cookie: "PHPSESSID=1" }, "compared"],
    ["unknown", { cookie: "h3=1" }, "compared"],
    ["api", { authorization: "Bearer 1" }, "authorization"],
    ["public?cache-control=s-maxage=600", { authorization: "Bearer 1" }, "compared"],
    ["own?cache-control=no-store", {}, "no-store"],
    ["tagged?cache-control=max-age=0&etag=%221%22", {}, "no-freshness"],
    ["guest?set-cookie=guest=1", {}, "set-cookie"],
    ["partial?vary=X-Part", { "x-part": "1" }, "vary-withheld"],
  ])("after an anonymous visit of /%s, one with %j is predicted as %s", async (name, sent, expected) => {
    await cdn.prime(`/${region}/${name}`, from);
    expect(await predictAndVisit(`/${region}/${name}`, sent)).toEqual([expected, expected]);
  });

  test.each(["theme=dark", "_ga=1"])("under Vary: Cookie, a visit with %s is predicted as cookie", async (cookie) => {
    // The page is stored only for a visitor without cookies, and those of `prime` have some.
    const path = `/${region}/varying-${cookie.length}?vary=Cookie`;
    await cdn.request(cdn.cluster.frontDoor + path, { headers: { ...navigationHeaders(), "meridian-from": from } });
    await cdn.filled();
    expect(await predictAndVisit(path, { cookie })).toEqual(["cookie", "cookie"]);
  });
});

test("the command prints the reason and its remedy", async () => {
  await cdn.visit("/text?cache-control=private", "DE");
  const { text } = explainCause("private");
  // The miss reaches the meter within seconds.
  await expect
    .poll(() => explain("/text?cache-control=private", "--live"))
    .toMatch(new RegExp(`${text}.\\n\\nWhat to do:\\n[^]*the origin sends Cache-Control: private. No setting helps.`));
  const asMember = await explain("/text", "--header", "Cookie: PHPSESSID=1", "--verbose");
  expect(asMember).toMatch(/^Not cached: .*as logged-in users do/);
  expect(asMember).toMatch(/which caches\n +region +none: the edge sends it straight to the origin/);
});
