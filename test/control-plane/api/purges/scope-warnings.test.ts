// What a purge says about its scopes: older ones that were widened, those that name no page, and refused ones.

import { expect, test } from "vitest";
import type { TokenRecord } from "../../../../control-plane/access/access.ts";
import { scopeWarnings, widenedWarnings } from "../../../../control-plane/api/purges/scope-warnings.ts";
import { receiptSchema } from "../../../../control-plane/api/schemas.ts";
import { Deployment } from "../deployment.ts";

test("the response names the host that the hub has purged whole", async () => {
  const world = await Deployment.start();
  const widened = [{ kind: "host", host: "shop.example" }];
  for (const hub of world.hubs.values()) {
    const own = hub.fetch.bind(hub);
    hub.fetch = async (url, init) => Response.json({ ...(await (await own(url, init)).json()), widened });
  }
  const { warnings } = receiptSchema.parse(await (await world.purge({ urls: ["https://shop.example/a"] })).json());
  expect(warnings).toEqual([{ code: "widened", detail: expect.stringContaining("the whole host shop.example") }]);
});

test("a token learns the stems of its own tags only", () => {
  const token = { name: "shop", scopes: ["purge"], tags: ["product-*"] } as unknown as TokenRecord;
  const details = widenedWarnings(
    ["product-*", "user-*"].map((tag) => ({ kind: "tag", tag })),
    token,
  );
  expect(details.map(({ detail }) => /widened to (.*?)\./.exec(detail)?.[1])).toEqual([
    "all tags product-*",
    "all tags of one kind",
  ]);
});

test("a token does not learn the names of others' hosts", () => {
  const token = { name: "shop", scopes: ["purge"], hosts: ["shop.example"] } as unknown as TokenRecord;
  const details = widenedWarnings([{ kind: "host", host: "other.example" }, { kind: "everything" }], token);
  expect(details.map(({ detail }) => /widened to (.*?)\./.exec(detail)?.[1])).toEqual(["a whole host", "everything"]);
});

test.each([
  ["a deployment", ["https://a.test/8", "http://a.test/9", "http://a.test/7"], ["http://a.test/9 and 1 more"]],
  ["a deployment", ["https://a.test/8", "http://a.test/8", "//a.test/9"], []],
  ["the local run", ["http://127.0.0.1:8787/8", "https://127.0.0.1:8787/9"], ["https://127.0.0.1:8787/9"]],
  ["the local run", ["https://a.test/8", "http://a.test/9"], []],
])("in %s, a purge of %j is warned of the scheme of %j", (where, texts, named) => {
  const deployment = { config: { origins: {} }, localMode: where === "the local run" };
  for (const kind of ["url", "prefix"]) {
    const warnings = scopeWarnings(
      texts.map((text) => ({ kind, [kind]: text })),
      deployment,
    );
    expect(warnings.map(({ code, detail }) => [code, detail.split(": ")[0]])).toEqual(
      named.map((one) => ["other-scheme", one]),
    );
  }
});

test("a tag with an asterisk is warned of, unless it names the pages of subdomains", () => {
  const scopes = ["meridian-pages:*.a.test", "tea", "product-*"].map((tag) => ({ kind: "tag", tag }));
  expect(scopeWarnings(scopes, { config: { origins: {} }, localMode: false })).toEqual([
    { code: "literal-asterisk", detail: expect.stringMatching(/^product-\*: \* is no pattern/) },
  ]);
});

test("a receipt that is read later still has the warnings about its scopes", async () => {
  const world = await Deployment.start();
  const { id, warnings } = await (await world.purge({ urls: ["https://127.0.0.1:8787/9"] })).json();
  expect(warnings).toMatchObject([{ code: "other-scheme" }]);
  expect(await (await world.request(`/v1/purges/${id}`, { as: "admin" })).json()).toMatchObject({ warnings });
  expect(await (await world.request("/v1/purges", { as: "admin" })).json()).toMatchObject({ purges: [{ warnings }] });
});

test("a limited token's refusal counts all scopes outside its limits, also those that it does not list", async () => {
  const world = await Deployment.start();
  const urls = ["https://shop.example/a", ...Array.from({ length: 30 }, (_, at) => `https://bank.example/${at}`)];
  const { detail } = await (await world.purge({ urls }, "shop")).json();
  expect(detail).toContain("30 of these 31 scopes");
});
