// Routes with Authorization in their key, in front of an API that refuses requests without a token.

import { describe, expect, test } from "vitest";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { cacheKey } from "../../../edge/request/cache-key.ts";
import { type Said, type Seen, TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, followed, printed } from "../advice/owner.ts";

const api =
  (control: string) =>
  ({ headers }: Seen): Said => {
    const body = /^Bearer (ann|bob)-secret\.*$/.exec(headers.get("authorization") ?? "")?.[1];
    if (body === undefined) return { status: 401, body: "refused" };
    return { body, headers: { "content-type": "application/json", "cache-control": control, vary: "Authorization" } };
  };

async function read(cdn: TwoTiers, token?: string): Promise<string> {
  return (await cdn.get("/a", { "user-agent": "app", ...(token && { authorization: `Bearer ${token}` }) })).text;
}

test.each(["Authorization", "X-Api-Key"])("the advice for an origin that requires %s brings hits", async (name) => {
  async function visited(routes: object): Promise<TwoTiers> {
    const cdn = new TwoTiers(routes, ({ headers }) =>
      headers.has(name.toLowerCase()) ? { headers: { "cache-control": "public, max-age=60" } } : { status: 401 },
    );
    for (let round = 0; round < 8; round += 1) await cdn.get("/a", { "user-agent": "app", [name]: "secret" });
    return cdn;
  }
  const routes = [{ name: "api", origin: "shop" }];
  const advice = printed(adviceOn(await visited(routes)));
  expect(advice).toContain(`key: { headers: ["${name}"] }`);
  expect((await visited(followed(routes, advice))).seen).toHaveLength(2);
});

describe.each(["key", "all"])("with forward: %s", (forward) => {
  const route = { forward, key: { headers: ["Authorization"] } };

  test("each token has its own cached response, however long it is", async () => {
    const cdn = new TwoTiers(route, api("max-age=60"));
    const tokens = ["ann-secret", "bob-secret".padEnd(3_000, "."), "wrong", undefined];
    for (let round = 0; round < 3; round += 1) {
      cdn.seen.length = 0;
      expect(await Promise.all(tokens.map((token) => read(cdn, token)))).toEqual(["ann", "bob", "refused", "refused"]);
    }
    expect(cdn.values("authorization").sort()).toEqual(["-", "Bearer wrong"]);
  });

  test.each(["private, max-age=60", "no-store"])("%s is not cached", async (control) => {
    const cdn = new TwoTiers(route, api(control));
    for (let round = 0; round < 5; round += 1) expect(await read(cdn, "ann-secret")).toBe("ann");
    expect(cdn.seen).toHaveLength(5);
  });

  test("neither the key nor the variant holds the token", async () => {
    const cdn = new TwoTiers(route, api("max-age=60"));
    await read(cdn, "ann-secret");
    const headers = HeadersList.from([["authorization", "Bearer ann-secret"]]);
    const keyed = cacheKey({ url: "http://site.test/a", headers }, cdn.shard.config.routes[0]);
    const variants = [cdn.shard, cdn.shield].flatMap(({ store }) => store.variantsOf(keyed));
    expect(variants).toHaveLength(2);
    expect(JSON.stringify([keyed, variants])).not.toContain("secret");
  });
});
