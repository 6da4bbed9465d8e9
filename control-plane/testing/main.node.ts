// The launcher of a CDN for tests, as a child of the test's process. It ends with its channel to that process, however
// that has ended, and leaves neither a process nor a file behind.

import { mkdtempSync, rmSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { COMPILE_CACHE } from "../package/locations.node.ts";
import { advance } from "./advance.node.ts";
import { waitForFills } from "./fills.node.ts";
import type { Call, OriginRequest, Question, Reply, Results, StubCall, StubReply } from "./messages.ts";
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

/** The pending calls to bindings that the test has mocked, by id. Each function receives the test's reply. */
const stubCalls = new Map<number, (outcome: StubReply["outcome"]) => void>();
let lastCall = 0;

const callStub = (chain: StubCall["chain"]): Promise<StubReply["outcome"]> =>
  new Promise((resolve) => {
    stubCalls.set(++lastCall, resolve);
    if (process.connected) process.send?.({ call: lastCall, chain } satisfies StubCall);
  });

async function runScheduled(cluster: TestRun["cluster"], cron: string, time: number): Promise<void> {
  const [region] = cluster.listening();
  if (region === undefined) throw new Error("cdn.scheduled needs a region that is running.");
  if (region.options.wiring === undefined)
    throw new Error("cdn.scheduled needs a meridian.worker.ts beside the configuration.");
  if (!(await region.runScheduled(cron, time)))
    throw new Error("The scheduled handler of meridian.worker.ts has thrown, or is missing. See Meridian's output.");
}

async function respond(question: Question): Promise<Results[Question["kind"]]> {
  const { reserveControl, startForTests } = await import("./start.node.ts");
  if (question.kind === "reserve") return reserveControl(question.options, stateFolder);
  if (question.kind === "start") {
    const started = await startForTests(question.options, stateFolder, { methods: question.stubs, call: callStub });
    const { cluster, bindings } = started;
    run = { ...started, originRequests: recordOriginRequests(cluster), outages: new Outages(cluster) };
    return { url: cluster.frontDoor, api: cluster.control, token: cluster.token, bindings };
  }
  if (run === undefined) throw new Error("The CDN has not started.");
  const { cluster, routes, outages } = run;
  switch (question.kind) {
    case "binding":
      return cluster.bindingServer?.follow(question.chain);
    case "scheduled":
      return runScheduled(cluster, question.cron, question.time);
    case "waitForFills":
      return waitForFills(cluster, question.timeoutMillis);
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

/** Stops the CDN and exits. A start in progress is not awaited: the exit stops what it has started. */
async function end(): Promise<never> {
  await run?.cluster.stop();
  return process.exit();
}

process.on("message", async (message: Call | StubReply) => {
  if ("call" in message) {
    stubCalls.get(message.call)?.(message.outcome);
    return void stubCalls.delete(message.call);
  }
  const { id, question } = message;
  const reply: Reply = await respond(question).then(
    (result) => ({ id, result }),
    ({ message }: Error) => ({ id, error: message }),
  );
  if (process.connected) process.send?.(reply);
});
for (const event of ["disconnect", "SIGINT", "SIGTERM", "SIGHUP"]) process.on(event, end);
process.on("exit", () => rmSync(stateFolder, { recursive: true, force: true, maxRetries: 3 }));
// The test's process may be gone, with the other end of this pipe.
process.stderr.on("error", () => undefined);
if (!process.connected) await end();
