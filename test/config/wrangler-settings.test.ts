// Settings of wrangler.toml on which a deployment relies, in each of its environments.

import { describe, expect, test } from "vitest";
import { unstable_readConfig } from "wrangler";
import { ROOT } from "../tidy/source-tree.ts";

describe.each(["", "staging"])("the environment %j", (env) => {
  const settings = unstable_readConfig({ config: `${ROOT}wrangler.toml`, env });

  test("keeps every line that the code logs, and has none for requests that succeed", () => {
    const { observability } = settings;
    expect(observability).toMatchObject({ enabled: true, head_sampling_rate: 1 });
    expect(observability?.logs).toMatchObject({ enabled: true, head_sampling_rate: 1, invocation_logs: false });
  });

  test("has no traces of the platform, whatever its compatibility date", () => {
    expect(settings.observability?.traces).toEqual({ enabled: false });
  });

  test("restarts busy objects at once, so that a rollback does not wait for them", () => {
    expect(settings.durable_objects.code_update_strategy).toEqual({ mode: "immediate" });
  });

  test("bounds the processor time of a request, and lets a download of 1 GiB pass", () => {
    expect(settings.limits?.cpu_ms).toBeGreaterThanOrEqual(10_000);
    expect(settings.limits?.cpu_ms).toBeLessThanOrEqual(30_000);
  });

  test("allows more calls than a download can make in that time", () => {
    expect(settings.limits?.subrequests).toBeGreaterThanOrEqual(50_000);
  });
});
