// What `doctor`, `deploy` and `status` say about an origin's replicas.

import { expect, it } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { shieldedOrigins } from "../../../config/schema/places.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import { checkOrigins } from "../../../control-plane/doctor/origin-checks.ts";
import { replicaLines } from "../../../control-plane/operations/replicated-origins.node.ts";

const url = "https://o.example";

it("only a replica is warned of for another status than the primary's", () => {
  const server = (name: string, status: number) => ({ name, url, responses: { status, headers: [] } });
  const results = checkOrigins([
    { ...server("us", 200), replicas: ["eu", "ap"] },
    server("eu", 200),
    server("ap", 404),
    server("api", 404),
  ]);
  expect(results.filter(({ severity }) => severity !== "ok")).toMatchObject([{ check: "origin ap replica" }]);
});

it("replicas are timed from the regions, and backups are not", () => {
  const plain = originSchema.parse({ url });
  const origins = { us: { ...plain, replicas: ["eu"], backups: ["spare"] }, eu: plain, spare: plain };
  const routes = [routeSchema.parse({ name: "all", origin: "us" })];
  const timed = shieldedOrigins({ origins, routes, regions: { weur: { shards: 1 }, enam: { shards: 1 } } });
  expect(timed.map(({ name }) => name)).toEqual(["us", "eu"]);
});

it.each([
  ["eu", /next nearest server\.$/],
  ["us", /cannot replace us for writes/],
  ["api", /: eu\.$/],
])("status says what an outage of %s means", (down, expected) => {
  expect(replicaLines({ us: ["eu"] }, [down])[0]).toMatch(expected);
});
