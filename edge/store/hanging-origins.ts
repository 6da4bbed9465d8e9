// Which origins the isolates of a data centre have found hanging, as one record in its store. Finding that out takes
// seconds, and most isolates are too young to have done so. upstream/hanging-last.ts uses the findings.
// **Decided: a finding takes two isolates, with no response in between.** So one isolate's bad connection moves no other
// requests. A healthy site never writes the record. If the record is lost or late, each isolate finds out by itself.
// A finding lasts 45 seconds, so a data centre with fewer requests than one in that time gains nothing.

import { setLatest } from "../../config/runtime/set-latest.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { DataCentreStore } from "./data-centre-store.ts";

const NAME = "hanging-origins";
/** How long a finding lasts, unless it is repeated. */
const FINDING_MILLIS = 45_000;
/** The least time between an isolate's reads of the record. */
const READ_PAUSE_MILLIS = 1_000;
/** The least time between an isolate's reports of one origin, and between its checks of one that is found hanging. */
const REPEAT_PAUSE_MILLIS = 5_000;
/** The maximum number of hosts whose record an isolate remembers. Forgetting one costs an extra read. */
const MAX_HOSTS = 1_024;

interface Report {
  readonly at: EpochMillis;
  /** The only isolate that has reported the origin. Absent once a second one has, which makes this a finding. */
  readonly onlyBy?: string | undefined;
}

/** What an isolate remembers for one host. Its maps have a few entries for each configured origin. */
interface HostMemory {
  reports: ReadonlyMap<string, Report>;
  /** When the isolate last did something that must not be repeated soon. */
  readonly doneAt: Map<string, EpochMillis>;
}

/** One request's access to its data centre's store. The platform keeps the records of each host apart. */
export interface RecordAccess {
  readonly host: string;
  readonly store: DataCentreStore;
  readonly waitUntil: (work: Promise<unknown>) => void;
}

interface Isolate {
  readonly now: () => EpochMillis;
  readonly name: () => string;
}

/** An isolate's memory of its data centre's records. */
export class HangingOrigins {
  readonly #isolate: Isolate;
  readonly #hosts = new Map<string, HostMemory>();

  constructor(isolate: Isolate) {
    this.#isolate = isolate;
  }

  /** The findings for one request. Begins to read the record in the background, unless that has just been done. */
  findingsFor(access: RecordAccess): Findings {
    const memory = this.#hosts.get(access.host) ?? { reports: new Map(), doneAt: new Map() };
    setLatest(this.#hosts, access.host, memory, MAX_HOSTS);
    return new Findings(memory, access, this.#isolate);
  }
}

/** The record, as one request reads and writes it. A `subject` names an origin, and a kind of request. */
export class Findings {
  /** Resolves once the record has arrived. Never rejects. Undefined if another request has just read it. */
  readonly arrived: Promise<unknown> | undefined;
  readonly #memory: HostMemory;
  readonly #access: RecordAccess;
  readonly #isolate: Isolate;

  constructor(memory: HostMemory, access: RecordAccess, isolate: Isolate) {
    this.#memory = memory;
    this.#access = access;
    this.#isolate = isolate;
    this.arrived = this.#takeTurn("read", READ_PAUSE_MILLIS) ? this.#read() : undefined;
    if (this.arrived !== undefined) access.waitUntil(this.arrived);
  }

  isHanging(subject: string): boolean {
    const report = this.#memory.reports.get(subject);
    return report !== undefined && report.onlyBy === undefined && this.#isWithin(report.at, FINDING_MILLIS);
  }

  /** Whether this request should check an origin that is found hanging. The next requests then need not. */
  takeCheck(subject: string): boolean {
    return this.#takeTurn(`check ${subject}`, REPEAT_PAUSE_MILLIS);
  }

  /** Reports that a request has waited for the origin in vain. */
  reportHanging(subject: string): void {
    if (!this.#takeTurn(`report ${subject}`, REPEAT_PAUSE_MILLIS)) return;
    const isolate = this.#isolate.name();
    this.#change((reports) => {
      const earlier = reports.get(subject);
      const isAlone = earlier === undefined || earlier.onlyBy === isolate;
      const onlyBy = isAlone ? isolate : undefined;
      reports.set(subject, { at: this.#isolate.now(), onlyBy });
    });
  }

  /** Ends the finding, and a single isolate's report too. Writes nothing if the isolate knows of neither. */
  end(subject: string): void {
    const reports = new Map(this.#memory.reports);
    if (!reports.delete(subject)) return;
    this.#memory.reports = reports;
    this.#change((stored) => stored.delete(subject));
  }

  /** Changes the record in the background. Of two isolates that do so at once, one change may be lost. */
  #change(edit: (reports: Map<string, Report>) => void): void {
    const write = (reports: Map<string, Report>): Promise<boolean> => {
      edit(reports);
      const record = { head: JSON.stringify([...reports]), body: new Uint8Array() };
      return this.#access.store.put(NAME, record, millis(FINDING_MILLIS));
    };
    this.#access.waitUntil(this.#read().then(write));
  }

  async #read(): Promise<Map<string, Report>> {
    const stored: [string, Report][] = JSON.parse((await this.#access.store.get(NAME))?.head ?? "[]");
    const reports = new Map(stored.filter(([, { at }]) => this.#isWithin(at, FINDING_MILLIS)));
    this.#memory.reports = reports;
    return reports;
  }

  /** Whether the isolate may do this now. If so, it may not again for `pause` milliseconds. */
  #takeTurn(action: string, pause: number): boolean {
    const doneAt = this.#memory.doneAt.get(action);
    if (doneAt !== undefined && this.#isWithin(doneAt, pause)) return false;
    this.#memory.doneAt.set(action, this.#isolate.now());
    return true;
  }

  /** Isolates' clocks differ, so a time may lie in the future. */
  #isWithin(at: EpochMillis, span: number): boolean {
    return Math.abs(this.#isolate.now() - at) < span;
  }
}
