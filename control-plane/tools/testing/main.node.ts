// The launcher of a CDN for tests, as a child of the test's process. It ends with its channel to that process, however
// that has ended, and leaves neither a process nor a file behind.

import { mkdtempSync, rmSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitForSilentNodes } from "../../../config/runtime/test-run.ts";
import { COMPILE_CACHE } from "../package/locations.node.ts";
import { settle } from "./fills.node.ts";
import type { Answered, Asked, OriginRequest, Question, Results } from "./messages.ts";
import { recordOriginRequests } from "./origin-log.node.ts";
import type { TestRun } from "./start.node.ts";

if (COMPILE_CACHE !== undefined) enableCompileCache(COMPILE_CACHE);
// The doors read these limits when they are loaded.
waitForSilentNodes();

const stateFolder = mkdtempSync(join(tmpdir(), "meridian-test-"));
let run: (TestRun & { readonly originRequests: () => readonly OriginRequest[] }) | undefined;

async function answer(question: Question): Promise<Results[Question["kind"]]> {
  if (question.kind === "start") {
    const { startForTests } = await import("./start.node.ts");
    const { cluster, routes } = await startForTests(question.options, stateFolder);
    run = { cluster, routes, originRequests: recordOriginRequests(cluster) };
    return { url: cluster.frontDoor, api: cluster.control, token: cluster.token };
  }
  if (run === undefined) throw new Error("The CDN has not started.");
  if (question.kind === "advice") {
    const { adviseOnProbes } = await import("../../../edge/advice/probes.ts");
    return adviseOnProbes([question.probe], { routes: run.routes, isPurged: false });
  }
  return question.kind === "settle" ? settle(run.cluster, question.patienceMillis) : run.originRequests();
}

/** A start is not awaited: this process's exit stops what it has started. */
async function end(): Promise<never> {
  await run?.cluster.stop();
  return process.exit();
}

process.on("message", async ({ id, question }: Asked) => {
  const answered: Answered = await answer(question).then(
    (result) => ({ id, result }),
    ({ message }: Error) => ({ id, error: message }),
  );
  if (process.connected) process.send?.(answered);
});
for (const event of ["disconnect", "SIGINT", "SIGTERM", "SIGHUP"]) process.on(event, end);
process.on("exit", () => rmSync(stateFolder, { recursive: true, force: true, maxRetries: 3 }));
// The test's process may be gone, with the other end of this pipe.
process.stderr.on("error", () => undefined);
if (!process.connected) await end();
