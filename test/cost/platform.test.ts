// The harness sends a request as its test describes it, or not at all.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test, vi } from "vitest";
import { VirtualTime } from "../sim/scheduler.ts";
import { FREE, Platform } from "./platform.node.ts";
import { Usage } from "./usage.ts";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc");

function platformWithEdge(parts = {}) {
  const config = {
    regions: { enam: {} },
    origins: { site: { url: "https://origin.test" } },
    routes: [{ name: "all", origin: "site" }],
  };
  const serve = vi.fn(async (request: Request) => new Response(request.headers.get("cookie")));
  return {
    platform: new Platform({ config, usage: new Usage(), ...parts }),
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

test("an abort reaches a hanging origin after a garbage collection", async () => {
  const [time, caller, onAbort] = [new VirtualTime(), new AbortController(), vi.fn()];
  const origin = ({ signal }) => new Promise(() => signal.addEventListener("abort", onAbort));
  const { platform } = platformWithEdge({ time, origin });
  void platform.fetching(FREE)("https://origin.test/", { signal: caller.signal });
  await time.run(1_000);
  // A weak reference keeps its target until the current task ends.
  await new Promise(setImmediate);
  collect();
  caller.abort();
  expect(onAbort).toHaveBeenCalledOnce();
});

test("a visitor's abort reaches a copy of the request", async () => {
  const [{ platform, edge }, visitor] = [platformWithEdge(), new AbortController()];
  await platform.serve(edge, "page", { signal: visitor.signal });
  const copy = new Request(edge.script.serve.mock.calls[0][0]);
  visitor.abort();
  expect(copy.signal.aborted).toBe(true);
});
