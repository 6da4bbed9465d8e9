// A project with the installed package, its origin and its local run, and the measurement of what happens in them.
// A cost adds up the programs that ran to their end, and what the servers used meanwhile. The benchmark's own work as
// visitor and origin is left out. Requests for other machines go to the stand-in for Cloudflare, on 127.0.0.1.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { portPlan } from "../../../control-plane/local/prepare/ports.ts";
import { listProcesses } from "../../../control-plane/local/supervision/processes.node.ts";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { StandInNetwork } from "../../package/cloudflare/network.node.ts";
import { makeScratch, Project, tarballIn } from "../../package/project.node.ts";
import type { Program } from "../../sites/program.node.ts";
import { cpuMicrosOf } from "../processor.node.ts";
import { configOf, createSite, USUAL_ROUTES } from "./site.node.ts";

export interface Cost {
  /** User and system time of all measured processes. */
  readonly millis: number;
  /** The most resident memory that any one of them had. */
  readonly peakMiB: number;
}

/** Whether the project has a `meridian.worker.ts`, which only passes requests on. */
export type Code = "plain" | "own code";

export const MERIDIAN = "node_modules/meridian/control-plane/cli/meridian.mjs";
/** GNU time reports the memory. Its times have steps of 10 ms, so bash reports those. */
const TIMED = 'TIMEFORMAT="%3U %3S"; time command time -f "used %M" "$@"';
const OWN_CODE = readFileSync(new URL("../passing-on/meridian.worker.ts", import.meta.url));

export class Workbench {
  readonly #scratch = makeScratch();
  readonly #site = createSite();
  readonly #network = new StandInNetwork();
  readonly project = new Project(join(this.#scratch, "site"));
  ports = portPlan(0);
  #standIn: Project["variables"] = {};
  readonly #servers = new Map<Program, readonly number[]>();
  #running: Code | undefined;
  #ended: Cost[] = [];

  get origin(): string {
    return `http://127.0.0.1:${this.ports.frontDoor + 30}`;
  }
  get cdn(): string {
    return `http://127.0.0.1:${this.ports.frontDoor}`;
  }
  /** The local run's control API. */
  get control(): { api: string; token: string } {
    return { api: `http://127.0.0.1:${this.ports.control}`, token: this.project.read(".meridian/token").trim() };
  }

  async open(installation: string | undefined): Promise<void> {
    this.ports = portPlan(await freeFrontDoor(Number(process.env.PORT ?? 19_420)));
    await once(this.#site.listen(Number(new URL(this.origin).port), "127.0.0.1"), "listening");
    this.#standIn = await this.#network.start(this.#scratch);
    if (installation !== undefined) await this.project.copyFrom(installation);
    else await this.project.run("npm install --prefix . --ignore-scripts", await tarballIn(this.#scratch));
  }

  async close(): Promise<void> {
    await this.stopServers();
    await this.#network.stop();
    this.#site.close().closeAllConnections();
    rmSync(this.#scratch, { recursive: true, force: true });
  }

  /** Writes the project's configuration. */
  configure(routes: number, code: Code = "plain"): void {
    const config = `defineConfig(${JSON.stringify(configOf(this.origin, routes))})`;
    this.project.write("meridian.config.ts", `import { defineConfig } from "meridian";\nexport default ${config};\n`);
    if (code === "own code") this.project.write("meridian.worker.ts", OWN_CODE);
    else rmSync(join(this.project.folder, "meridian.worker.ts"), { force: true });
  }

  /** The cost of `act`. */
  async measure(act: () => Promise<unknown>): Promise<Cost> {
    const before = new Map(this.#pids().map((pid) => [pid, cpuMicrosOf(pid) ?? Number.NaN]));
    // This resets a process's peak of memory (proc(5)).
    for (const pid of before.keys()) writeFileSync(`/proc/${pid}/clear_refs`, "5");
    this.#ended = [];
    await act();
    const ofServers = this.#pids().map((pid) => ({
      millis: ((cpuMicrosOf(pid) ?? Number.NaN) - (before.get(pid) ?? 0)) / 1000,
      peakMiB: Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1024,
    }));
    const costs = [...this.#ended, ...ofServers];
    const millis = costs.reduce((sum, cost) => sum + cost.millis, 0);
    return { millis, peakMiB: Math.max(...costs.map((cost) => cost.peakMiB)) };
  }

  /** Runs Node to its end, and returns its standard output. Throws unless it succeeds and prints `expected`. */
  async node(words: readonly string[], expected: RegExp, network: "local" | "stand-in" = "local"): Promise<string> {
    this.project.variables = { LC_ALL: "C", URL_KEY: "k".repeat(40), ...(network === "stand-in" && this.#standIn) };
    const program = this.project.start("bash -c", TIMED, "-", process.execPath, ...words);
    const output = await program.result();
    assert.match(program.output(), expected);
    const [, kiB, user, system] = /used (\d+)\n(\S+) (\S+)\n/.exec(program.output()) ?? [];
    this.#ended.push({ millis: 1000 * (Number(user) + Number(system)), peakMiB: Number(kiB) / 1024 });
    return output;
  }

  /** Starts a command that keeps running, and waits until it prints `ready`. It is measured with its children. */
  async serve(line: string, ready: RegExp): Promise<Program> {
    this.project.variables = {};
    const words = [process.execPath, MERIDIAN, ...line.split(" ")];
    const server = this.project.start("bash -c", 'echo $$; exec "$@"', "-", ...words);
    this.#servers.set(server, []);
    await server.until(() => ready.test(server.output()));
    const own = Number.parseInt(server.output(), 10);
    const children = (await listProcesses()).filter(({ parent }) => parent === own);
    this.#servers.set(server, [own, ...children.map(({ pid }) => pid)]);
    return server;
  }

  async stop(server: Program): Promise<void> {
    this.#servers.delete(server);
    await server.stop();
  }

  /** Stops all servers, and deletes the local run's state. */
  async stopServers(): Promise<void> {
    for (const server of [...this.#servers.keys()]) await this.stop(server);
    this.#running = undefined;
    rmSync(join(this.project.folder, ".meridian"), { recursive: true, force: true });
  }

  /** Starts the local run with the usual routes, unless it is running. Visits prepare it. */
  async up(code: Code = "plain"): Promise<void> {
    if (this.#running === code) return;
    await this.stopServers();
    this.configure(USUAL_ROUTES, code);
    await this.serve(`up --no-delay --port ${this.ports.frontDoor}`, /Meridian is ready/);
    this.#running = code;
    for (let count = 0; count < 200; count++) await this.visit("/");
  }

  /** Requests a path, and reads the body. Throws unless the status is 2xx. */
  async visit(path: string, headers: Record<string, string> = {}): Promise<{ headers: Headers; bytes: number }> {
    const response = await fetch(this.cdn + path, { headers });
    assert(response.ok, `${path} got ${response.status}`);
    return { headers: response.headers, bytes: (await response.arrayBuffer()).byteLength };
  }

  #pids(): number[] {
    return [...this.#servers.values()].flat();
  }
}
