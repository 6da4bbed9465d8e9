// The refusals that screens foresee are exactly those of the real API.

import { expect, test } from "vitest";
import { ROUTES } from "../../../control-plane/api/routes.ts";
import { foreseenRefusal, GUARDED_READS } from "../../../control-plane/client/caller-rights.ts";
import { Deployment } from "../api/deployment.ts";

const SCOPES = [["read"], ["read", "audit"], ["read", "tokens"], ["admin"]];
const LIMITS = [{}, { hosts: ["shop.example"] }, { prefixes: ["https://shop.example/images"] }, { tags: ["tea"] }];

test.each(SCOPES.flatMap((scopes) => LIMITS.map((limits) => ({ scopes, ...limits }))))(
  "a screen foresees each refusal of the token %j, and no other",
  async (rights) => {
    const world = await Deployment.start();
    const created = await world.post("/v1/tokens", { name: "ann", ...rights }, { as: "admin" });
    const { secret: bearer } = await created.json();
    const { caller } = await (await world.request("/v1/regions", { bearer })).json();
    const [foreseen, refused] = [{}, {}];
    for (const read of Object.keys(GUARDED_READS)) {
      foreseen[read] = foreseenRefusal(read, caller)?.code;
      const response = await world.request(ROUTES[read].path, { bearer });
      refused[read] = response.status === 403 ? (await response.json()).code : void (await response.body?.cancel());
    }
    expect([caller.scopes, foreseen]).toEqual([rights.scopes, refused]);
  },
);
