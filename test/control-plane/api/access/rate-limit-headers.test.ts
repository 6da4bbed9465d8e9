// `RateLimit` and `RateLimit-Policy` say what the API enforces: a client that trusts them is never refused.

import { expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { API_REQUEST_BURST } from "../../../../control-plane/api/access/admission.worker.ts";
import { Deployment } from "../deployment.ts";

/** The parameters of the header's first members, by name. */
const membersOf = (header: string | null): Record<string, Record<string, number>> =>
  Object.fromEntries(
    (header ?? "").split(", ").map((member) => {
      const [name = "", ...parameters] = member.split(";");
      return [
        name,
        Object.fromEntries(parameters.map((one) => one.split("=")).map(([key, value]) => [key, Number(value)])),
      ];
    }),
  );

test("as many requests are admitted as the first response announces, and the next is refused with a time that suffices", async () => {
  const world = await Deployment.start();
  const getTop = () => world.request("/v1/top", { as: "read" });
  const first = await getTop();
  expect(first.headers.get("ratelimit-policy")).toBe('"requests";q=300;w=6');
  const { r = 0 } = membersOf(first.headers.get("ratelimit"))['"requests"'] ?? {};
  expect(r).toBe(API_REQUEST_BURST - 1);
  for (let count = 0; count < r; count++) expect((await getTop()).status).toBe(200);
  const refused = await getTop();
  expect([refused.status, refused.headers.get("ratelimit")]).toEqual([429, '"requests";r=0;t=6']);
  world.time = epochMillis(world.time + Number(refused.headers.get("retry-after")) * 1000);
  expect((await getTop()).status).toBe(200);
  world.time = epochMillis(world.time + 6_000);
  expect(membersOf((await getTop()).headers.get("ratelimit"))['"requests"']).toEqual({ r: 299, t: 1 });
});

test("a purge is counted by requests and by scopes", async () => {
  const world = await Deployment.start();
  const response = await world.purge({ tags: ["a", "b"], settleSeconds: 10 });
  expect(response.headers.get("ratelimit-policy")).toBe(
    `"purges";q=3000;w=6, "scopes";q=20000;w=40, "settling";q=8192;w=${LIMITS.purgeSettleSeconds}`,
  );
  expect(response.headers.get("ratelimit")).toBe('"purges";r=2999;t=1, "scopes";r=19998;t=1, "settling";r=8190;t=1');
});

test("public routes have no limits to announce", async () => {
  const response = await (await Deployment.start()).request("/v1/keys");
  expect([response.headers.get("ratelimit"), response.headers.get("ratelimit-policy")]).toEqual([null, null]);
});
