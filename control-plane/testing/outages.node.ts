// The faults of `meridian chaos` (chaos/faults.ts) in a run for tests, which begins and ends each one itself. Such a
// run has no timeouts (config/runtime/time/waits.ts), so it refuses the faults that only a timeout would reveal.
// Invariant: no two faults act on one link or process, because the end of one would end the other.

import { FAULT_KINDS, type LocalFault, parseFault } from "../chaos/faults.ts";
import { callLauncher } from "../local/call-launcher.node.ts";
import type { Cluster } from "../local/cluster.node.ts";
import { catchUp } from "./missed-purges.node.ts";

/** The faults that cause only silence, so that nothing but a timeout detects them. */
const NEED_TIMEOUTS: readonly string[] = ["freeze", "isolate", "cut", "origin-silent"];
/** The faults in which a region stores no purge. */
const LOSE_PURGES: readonly string[] = ["kill", "disk-full"];

const kindOf = (name: string): string => name.replace(/:.*/s, "");
const USABLE = Object.keys(FAULT_KINDS).filter((usage) => !NEED_TIMEOUTS.includes(kindOf(usage)));

/** The region that cannot store purges during the fault `name`, if any. */
const lostBy = (name: string): string[] => (LOSE_PURGES.includes(kindOf(name)) ? name.split(":").slice(1) : []);

/** The links and processes that a fault acts on, as paths of the launcher's endpoint. */
const partsOf = ({ end }: LocalFault): string[] => end.map((path) => path.slice(0, path.lastIndexOf("/")));

/** The faults under way in a run, by their names. */
export class Outages {
  readonly #cluster: Cluster;
  readonly #faults = new Map<string, LocalFault>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The regions that currently miss purges, because the test has killed them or filled their disks. */
  get lostRegions(): readonly string[] {
    return [...this.#faults.keys()].flatMap(lostBy);
  }

  /** Begins a fault. If that fails, it undoes the fault, and rejects with a message for the test's author. */
  async begin(name: string): Promise<void> {
    const fault = this.#faultNamed(name);
    this.#faults.set(name, fault);
    try {
      await this.#call(fault.begin);
    } catch (error) {
      await this.#call(fault.end).finally(() => this.#faults.delete(name));
      throw error;
    }
  }

  /** Resolves once the fault is over, and a region that was lost has the purges that it missed. */
  async end(name: string): Promise<void> {
    const { end = [] } = this.#faults.get(name) ?? {};
    const [region] = lostBy(name);
    const mend = (): Promise<void> => this.#call(end);
    const mended = region === undefined ? mend() : catchUp(this.#cluster, region, this.lostRegions, mend);
    await mended.finally(() => this.#faults.delete(name));
  }

  #faultNamed(name: string): LocalFault {
    if (!USABLE.map(kindOf).includes(kindOf(name))) {
      const why = NEED_TIMEOUTS.includes(kindOf(name))
        ? `only a timeout would reveal "${name}", and a CDN for tests waits however long a response takes`
        : `there is no fault "${name}"`;
      throw new Error(`cdn.chaos: ${why}. The faults for tests are ${USABLE.join(", ")}.`);
    }
    const regions = this.#cluster.regions().map(({ region }) => region);
    const parsed = parseFault(name, { regions, links: [...this.#cluster.cables.links.keys()] });
    if (parsed.kind === "invalid") throw new Error(`cdn.chaos: ${parsed.detail}.`);
    const parts = partsOf(parsed.fault);
    const other = [...this.#faults.values()].find((each) => partsOf(each).some((part) => parts.includes(part)));
    if (other === undefined) return parsed.fault;
    throw new Error(`cdn.chaos: "${name}" acts on the same link or process as "${other.name}". End that outage first.`);
  }

  async #call(paths: readonly string[]): Promise<void> {
    const { addresses, token } = this.#cluster;
    for (const path of paths) await callLauncher({ admin: addresses.admin, token }, "POST", path);
  }
}
