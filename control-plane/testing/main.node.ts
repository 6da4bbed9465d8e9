// The launcher of a CDN for tests, as a child of the test's process. It ends with its channel to that process, however
// that has ended, and leaves neither a process nor a file behind.

import { mkdtempSync, rmSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { COMPILE_CACHE } from "../package/locations.node.ts";
import { advance } from "./advance.node.ts";
import { settle } from "./fills.node.ts";
import type { Answered, Asked, OriginRequest, Question, Results } from "./messages.ts";
import { purgeWithout } from "./missed-purges.node.ts";
import { recordOriginRequests } from "./origin-log.node.ts";
import { Outages } from "./outages.node.ts";
import type { TestRun } from "./start.node.ts";

if (COMPILE_CACHE !== undefined) enableCompileCache(COMPILE_CACHE);

const stateFolder = mkdtempSync(join(tmpdir(), "meridian-test-"));

interface Run extends TestRun {
  readonly originRequests: () => readonly OriginRequest[];
  readonly outages: Outages;
}
let run: Run | undefined;

async function answer(question: Question): Promise<Results[Question["kind"]]> {
  const { reserveControl, startForTests } = await import("./start.node.ts");
  if (question.kind === "reserve") return reserveControl(question.options, stateFolder);
  if (question.kind === "start") {
    const { cluster, routes } = await startForTests(question.options, stateFolder);
    run = { cluster, routes, originRequests: recordOriginRequests(cluster), outages: new Outages(cluster) };
    return { url: cluster.frontDoor, api: cluster.control, token: cluster.token };
  }
  if (run === undefined) throw new Error("The CDN has not started.");
  const { cluster, routes, outages } = run;
  switch (question.kind) {
    case "settle":
      return settle(cluster, question.patienceMillis);
    case "origin-requests":
      return run.originRequests();
    case "advice": {
      const { adviseOnProbes } = await import("../../edge/advice/probes.ts");
      return adviseOnProbes([question.probe], { routes, isPurged: false });
    }
    case "advance":
      return advance(cluster, question.seconds);
    case "begin-outage":
      return outages.begin(question.fault);
    case "end-outage":
      return outages.end(question.fault);
    case "purge-in-outage":
      return purgeWithout(cluster, outages.lostRegions, question.request);
  }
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
