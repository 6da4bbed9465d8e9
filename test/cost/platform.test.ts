// The harness sends a request as its test describes it, or not at all.

import { expect, test, vi } from "vitest";
import { Platform } from "./platform.node.ts";
import { Usage } from "./usage.ts";

function platformWithEdge() {
  const config = {
    regions: { enam: {} },
    origins: { site: { url: "https://origin.test" } },
    routes: [{ name: "all", origin: "site" }],
  };
  const serve = vi.fn(async (request: Request) => new Response(request.headers.get("cookie")));
  return {
    platform: new Platform({ config, usage: new Usage() }),
    edge: { colo: "IAD", script: { serve }, store: {} },
  };
}

test("a request has the headers that its test gives", async () => {
  const { platform, edge } = platformWithEdge();
  const response = await platform.serve(edge, "a", { headers: { cookie: "id=1" } });
  expect(await response.text()).toBe("id=1");
});

test("an unknown option is refused with the known ones, and nothing is sent", async () => {
  const { platform, edge } = platformWithEdge();
  await expect(platform.serve(edge, "a", { fields: { cookie: "id=1" } })).rejects.toThrow(
    'The option "fields" is unknown. Use one of: method, host, headers, signal.',
  );
  expect(edge.script.serve).not.toHaveBeenCalled();
});
