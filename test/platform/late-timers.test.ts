// The check `late timers` of `meridian doctor`, apart from the slow doctor.test.ts, so that `.ci/run` can repeat it on
// other runtimes. The check fails if `nextEvent` does not leave a timer's event. The tests in clock.test.ts pass even then.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { register } from "../../control-plane/cli/commands/doctor.node.ts";
import type { CheckResult } from "../../control-plane/doctor/check-result.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";
import { listen } from "./fixture/relay.node.ts";

test("doctor finds that an object's clock catches up after a late timer", async () => {
  const origin = await listen((_, response) => response.end());
  onTestFinished(() => origin.stop());
  const config: ConfigInput = {
    origins: { site: { url: `http://127.0.0.1:${origin.port}` } },
    regions: { weur: { shards: 1 } },
    routes: [{ name: "all", origin: "site" }],
  };
  const folder = await mkdtemp(join(tmpdir(), "meridian-late-timers-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const file = join(folder, "meridian.config.ts");
  await writeFile(file, `export default ${JSON.stringify(config)};`);
  const platform = await startPlatform({ entry: WITHOUT_TIMEOUTS, config });
  onTestFinished(() => platform.stop());

  const words = ["doctor", "--json", "--config", file, "--url", `${platform.url}/`];
  const { out } = await runCommand(register, words, { folder, environment: platform.env });
  const results: CheckResult[] = JSON.parse(out).results;
  expect(results.find(({ check }) => check === "late timers")).toMatchObject({
    severity: "ok",
    detail: expect.stringMatching(/^hold an object's clock back, and it catches up/),
  });
});
