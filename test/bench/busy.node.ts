// `npm run bench -- busy`: `meridian up` on a machine that has other work. Beside busy loops, clients in six countries
// request cached and new pages and send forms at a steady rate, and every two seconds a page is changed and purged.
// Nobody gives up or retries. The run may be slow, but nothing should fail, and no purged page should come back.

import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { Agent, type Dispatcher, request } from "undici";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { Chance } from "../sim/chance.ts";
import { isRuntime, type LocalRun, memoryOf, startLocalRun } from "./local-run.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: {
    regions: { type: "string", default: "2,5" },
    seconds: { type: "string", default: "180" },
    "per-second": { type: "string", default: "30" },
    loops: { type: "string", default: "8" },
  },
});
const seconds = Number(values.seconds);
const REGIONS = ["weur", "enam", "apac", "wnam", "oc"];
const COUNTRIES = ["DE", "US", "JP", "BR", "AU", "IN"];
const PAGES = 50;
const SHARES = { forms: 0.1, newPages: 0.1 };
const PURGES_PER_SECOND = 0.5;

const origin = await startPlainOrigin();
const dispatcher = new Agent({ headersTimeout: 0, bodyTimeout: 0 });

/** Gives a page new content, which begins with its edition. */
function publish(path: string, edition: number): void {
  origin.pages.set(path, { body: Buffer.from(`${edition} ${"<p>Tea".repeat(800)}`) });
}

/** How long the calls of one kind took, and why some failed. */
class Outcomes {
  readonly took: number[] = [];
  readonly failures = new Map<string, number>();

  /** `call` returns the reason of its failure, if any. */
  async record(call: () => Promise<string | undefined>): Promise<void> {
    const beganAt = performance.now();
    const failure = await call().catch((error: NodeJS.ErrnoException) => error.code ?? error.message);
    this.took.push(performance.now() - beganAt);
    if (failure !== undefined) this.failures.set(failure, (this.failures.get(failure) ?? 0) + 1);
  }

  get cells(): (string | number)[] {
    const failed = [...this.failures].map(([reason, count]) => `${count} ${reason}`).join("\n") || 0;
    return [this.took.length, failed, ...[0.5, 0.99, 1].map((share) => `${quantile(this.took, share).toFixed(0)} ms`)];
  }
}

async function send(url: string, options: Omit<Dispatcher.RequestOptions, "path">) {
  const { statusCode, body } = await request(url, { ...options, dispatcher });
  const text = await body.text();
  return { text, failure: statusCode < 300 ? undefined : `${statusCode} ${/"code":"([^"]*)/.exec(text)?.[1] ?? ""}` };
}

async function atRate(perSecond: number, call: (number: number) => Promise<void>): Promise<void> {
  const startedAt = performance.now();
  const calls: Promise<void>[] = [];
  for (let number = 0; number < perSecond * seconds; number += 1) {
    const early = startedAt + (number * 1000) / perSecond - performance.now();
    if (early > 1) await sleep(early);
    calls.push(call(number));
  }
  await Promise.all(calls);
}

async function load({ ports, token }: LocalRun): Promise<Record<string, Outcomes>> {
  const site = `http://127.0.0.1:${ports.frontDoor}`;
  const outcomes = { pages: new Outcomes(), forms: new Outcomes(), purges: new Outcomes() };
  const chance = new Chance(1);
  /** For each page, the edition from which on earlier ones are purged. */
  const purgedBelow = new Map<string, number>();
  for (let page = 0; page < PAGES; page += 1) publish(`/page-${page}`, 0);

  const visit = (number: number): Promise<void> => {
    const from = COUNTRIES[number % COUNTRIES.length];
    const headers = { ...navigationHeaders(number), "accept-encoding": "identity", "meridian-from": from };
    const kind = chance.number();
    const isOnce = kind < SHARES.forms + SHARES.newPages;
    const path = isOnce ? `/once-${number}` : `/page-${Math.floor(PAGES * chance.number() ** 2)}`;
    if (isOnce) publish(path, 0);
    if (kind < SHARES.forms)
      return outcomes.forms.record(async () => {
        const before = origin.requests(path, "POST");
        const { failure } = await send(site + path, { method: "POST", headers, body: "tea=1" });
        return failure ?? (origin.requests(path, "POST") === before + 1 ? undefined : "not sent once");
      });
    return outcomes.pages.record(async () => {
      const min = purgedBelow.get(path) ?? 0;
      const { text, failure } = await send(site + path, { method: "GET", headers });
      return failure ?? (Number.parseInt(text, 10) >= min ? undefined : "purged page");
    });
  };

  const purge = (number: number): Promise<void> =>
    outcomes.purges.record(async () => {
      const path = `/page-${number % 10}`;
      publish(path, number + 1);
      const { text, failure } = await send(`http://127.0.0.1:${ports.control}/v1/purges`, {
        method: "POST",
        headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
        body: JSON.stringify({ urls: [site + path], wait: "complete" }),
      });
      if (failure !== undefined) return failure;
      const { state } = JSON.parse(text) as { readonly state: string };
      if (state !== "complete") return `only ${state}`;
      purgedBelow.set(path, Math.max(number + 1, purgedBelow.get(path) ?? 0));
      return undefined;
    });

  await Promise.all([atRate(Number(values["per-second"]), visit), atRate(PURGES_PER_SECOND, purge)]);
  return outcomes;
}

async function memoryLine({ processes }: LocalRun): Promise<string> {
  const sizes = async (some: LocalRun["processes"]): Promise<string> =>
    (await Promise.all(some.map(memoryOf))).map(Math.round).join(", ");
  const others = processes.filter((each) => !isRuntime(each));
  return `${await sizes(processes.filter(isRuntime))} MiB for the regions, ${await sizes(others)} for the launcher`;
}

// Each loop ends with this process, even if that is killed.
const LOOP = "while (process.ppid === Number(process.argv[1])) for (let i = 0; i < 1e8; i++);";
const loops = Array.from({ length: Number(values.loops) }, () =>
  spawn(process.execPath, ["-e", LOOP, `${process.pid}`], { stdio: "ignore" }),
);
const table = new Table({
  head: ["regions", "", "sent", "failed", "median", "99 of 100", "slowest"],
  style: { head: [], border: [] },
});
try {
  for (const count of values.regions.split(",").map(Number)) {
    const regions = REGIONS.slice(0, count);
    const run = await startLocalRun(["--regions", regions.join()], {
      origins: { site: { url: origin.url } },
      regions: Object.fromEntries(regions.map((region) => [region, {}])),
      routes: [{ name: "all", origin: "site" }],
    });
    try {
      for (const [kind, { cells }] of Object.entries(await load(run))) table.push([count, kind, ...cells]);
      console.log(`${count} regions at the end: ${await memoryLine(run)}`);
    } finally {
      await run.stop();
    }
  }
  console.log(table.toString());
} finally {
  for (const loop of loops) loop.kill();
  await dispatcher.destroy();
  await origin.stop();
}
