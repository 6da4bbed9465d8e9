// GET /v1/top: the lists of all regions together, in order, with causes in words.

import { expect, test } from "vitest";
import { explainCause } from "../../../../config/runtime/explain/causes.ts";
import type { TopCounts } from "../../../../config/runtime/metrics/push-schemas.ts";
import { EXAMPLES } from "../../../../control-plane/api/examples.ts";
import type { TopsResponse } from "../../../../control-plane/api/observe/top.ts";
import { FAILURES } from "../../../../origin/failure.ts";
import { Deployment } from "../deployment.ts";

const counts = (requests: number, causes: Record<string, number> = {}): TopCounts => ({ requests, causes, before: 0 });

async function tops(world: Deployment): Promise<TopsResponse> {
  return (await (await world.request("/v1/top", { as: "read" })).json()) as TopsResponse;
}

test("the lists of all regions are added up, and a silent region is named", async () => {
  const world = await Deployment.start();
  const [a, b] = ["https://shop.example/a", "https://shop.example/b"];
  world.measure(
    "weur",
    {},
    { urls: { [a]: counts(10), [b]: counts(12) }, routes: { all: counts(20, { private: 5 }) } },
  );
  world.measure(
    "enam",
    {},
    { urls: { [a]: counts(10, { new: 5 }) }, routes: { all: counts(20, { private: 4, cookie: 1 }), img: counts(9) } },
  );
  world.meter("apac").reachable = false;
  const response = await tops(world);
  expect(response.urls.map(({ name, requests, hitRatio }) => [name, requests, hitRatio])).toEqual([
    [a, 20, 0.75],
    [b, 12, 1],
  ]);
  expect(response.routes.map(({ name, hitRatio }) => [name, hitRatio])).toEqual([
    ["all", 0.75],
    ["img", 1],
  ]);
  expect(response.routes[0]?.causes.map(({ cause, misses }) => [cause, misses])).toEqual([
    ["private", 9],
    ["cookie", 1],
  ]);
  expect(response.missing).toEqual(["apac"]);
});

test("each reason why an origin gives no response has words and advice", () => {
  const others = Object.keys(FAILURES).filter((error) => !/^upload|^cancelled/.test(error));
  for (const error of others) {
    const cause = `origin-${error.replaceAll("_", "-")}`;
    expect([cause, explainCause(cause).advice]).toEqual([cause, expect.any(String)]);
  }
});

test("a token limited to hosts sees their URLs, and neither routes nor tags", async () => {
  const world = await Deployment.withReaderOf("shop.example");
  const urls = { "https://shop.example/a": counts(1), "https://bank.example/b": counts(2) };
  world.measure("weur", {}, { urls, missed: urls, routes: { all: counts(3) }, tags: { a: counts(3) } });
  const response = await tops(world);
  expect([...response.urls, ...response.missed].map(({ name }) => name)).toEqual([
    "https://shop.example/a",
    "https://shop.example/a",
  ]);
  expect([response.routes, response.tags]).toEqual([[], []]);
});

test("a cause that only release 0.28 has counted keeps its misses, and gets no advice", async () => {
  const world = await Deployment.start();
  world.measure("weur", {}, { routes: { all: counts(20, { "no-free-connection": 5 }) } });
  const [route] = (await tops(world)).routes;
  expect(route?.causes).toEqual([{ cause: "no-free-connection", misses: 5, text: "no free connection" }]);
});

test("a cause is explained in words, even one that is not in the list", () => {
  expect(explainCause("private")).toMatchObject({ text: "the origin marks it as private" });
  expect(explainCause("origin-refused")).toEqual({ text: "origin refused" });
  expect(explainCause("constructor")).toEqual({ text: "constructor" });
});

test("refused purges are listed with their remedy, and a limited token sees only its own hosts'", async () => {
  const world = await Deployment.withReaderOf("shop.example");
  expect(await tops(world)).not.toHaveProperty("refusedPurges");
  const once = counts(1, { "purge-not-here": 1 });
  world.measure("weur", {}, { refused: { "BAN https://shop.example/": once, "PURGE https://other.example/": once } });
  expect((await tops(world)).refusedPurges).toMatchObject([
    { name: "BAN https://shop.example/", causes: [{ advice: expect.stringContaining("meridian relay --listen") }] },
  ]);
});

test("the cookies of all regions are added up before they are classified, and a limited token sees none", async () => {
  const measured = async (world: Deployment): Promise<TopsResponse> => {
    expect(await tops(world)).not.toHaveProperty("cookies");
    world.measure("weur", {}, { cookies: { "gone;a": counts(50, { same: 50 }), "gone;b": counts(6, { same: 6 }) } });
    world.measure("enam", {}, { cookies: { "gone;a": counts(1, { different: 1 }), "gone;b": counts(6, { same: 6 }) } });
    return tops(world);
  };
  expect((await measured(await Deployment.start())).cookies).toMatchObject([
    { name: "a", verdict: "mixed" },
    { name: "b", verdict: "harmless" },
  ]);
  const response = await measured(await Deployment.withReaderOf("a.example"));
  expect(response).not.toHaveProperty("cookies");
});

test("the misses of all regions get advice, but not for a limited token or a refused visitor", async () => {
  const measured = async (world: Deployment): Promise<TopsResponse> => {
    const miss = {
      ...{ url: "https://shop.example/a", route: "all", cause: "no-store", wants: "page", status: 200 },
      ...{ cookies: [], withheld: [], variant: "", setCookies: [], fields: { "cache-control": "no-store" } },
      ...{ firstAt: Number.MAX_SAFE_INTEGER, lastAt: Number.MAX_SAFE_INTEGER },
    };
    const lists = { misses: { a: { ...counts(5), miss } }, routes: { all: counts(10) } };
    for (const region of ["weur", "enam"] as const) world.measure(region, {}, lists);
    return tops(world);
  };
  const world = await Deployment.start();
  expect((await measured(world)).advice).toMatchObject([{ kind: "origin", share: 8 / 20 }]);
  const explained = async (more: object): Promise<unknown> => {
    const url = "https://shop.example/a";
    world.explained = { kind: "explained", explanation: { ...EXAMPLES.explanation, url, ...more } } as never;
    return (await world.request(`/v1/explain?url=${url}`, { as: "read" })).json();
  };
  expect(await explained({})).toHaveProperty("advice");
  expect(await explained({ edgeAnswer: { status: 403, reason: "not-allowed", text: "" } })).not.toHaveProperty(
    "advice",
  );
  expect(await measured(await Deployment.withReaderOf("shop.example"))).not.toHaveProperty("advice");
});

test("only an admin sees a signed link's signature, and the masked URL cannot be purged", async () => {
  const world = await Deployment.start();
  const link = "https://shop.example/manual.pdf?page=2&sig=9f86d081884c7d659a2feaa0c55ad015";
  world.measure("weur", {}, { urls: { [link]: counts(3) } });
  const nameFor = async (as: string) => (await (await world.request("/v1/top", { as })).json()).urls[0].name;
  const masked = "https://shop.example/manual.pdf?page=2&sig=…";
  expect([await nameFor("admin"), await nameFor("read")]).toEqual([link, masked]);
  const refusal = await world.purge({ urls: [masked] }, "admin");
  expect([refusal.status, await refusal.text()]).toEqual([422, expect.stringContaining("is masked")]);
});

test("a token with the scope metrics reads /metrics and no URL", async () => {
  const world = await Deployment.start();
  const creation = await world.post("/v1/tokens", { name: "prometheus", scopes: ["metrics"] }, { as: "admin" });
  const { secret: bearer } = await creation.json();
  const statuses = {};
  for (const path of ["/metrics", "/v1/top", "/v1/traffic", "/v1/purges"])
    statuses[path] = (await world.request(path, { bearer })).status;
  expect(statuses).toEqual({ "/metrics": 200, "/v1/top": 403, "/v1/traffic": 403, "/v1/purges": 403 });
});
