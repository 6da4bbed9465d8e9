// What clients get from an origin with replicas (docs/reference/consistency.md#replicas):
// - after `complete`, no replica's old version of a public page, not even as one client's own response;
// - no replica's 404 for a page that the primary has;
// - the nearest server's response, where the plan says that nothing stands against it.
// releases.ts checks shared responses against purges, and changes.ts that a client reads what it wrote.

import type { Check, Findings } from "../findings.ts";
import { type Origin, PRIMARY, pathOf } from "../origin.ts";
import type { Plan } from "../plan.ts";
import { NEAREST } from "../replicas.ts";
import { applies, type PurgeChecks } from "./purges.ts";
import type { Visit } from "./sharing.ts";

export class ReplicaChecks {
  readonly #findings: Findings;
  readonly #origin: Origin;
  readonly #purges: PurgeChecks;
  readonly #plan: Plan;

  constructor(findings: Findings, origin: Origin, purges: PurgeChecks, plan: Plan) {
    this.#findings = findings;
    this.#origin = origin;
    this.#purges = purges;
    this.#plan = plan;
  }

  /** A client gets a response, whose body begins with `bytes`. */
  delivered({ id, region, requestedAt }: Visit, status: number, bytes: Uint8Array): void {
    const content = this.#origin.contentOf(bytes);
    if (content === undefined) return;
    const { fetch, object, version } = content;
    const report = (check: Check): void =>
      this.#findings.report(
        check,
        `${id} gets ${pathOf(object)} v${version} of fetch ${fetch.id} from ${fetch.server}`,
      );
    if (this.#plan.asksNearest && requestedAt < this.#plan.lasts && fetch.server !== NEAREST[region])
      report("not-from-nearest");
    if (fetch.server === PRIMARY || this.#origin.kindOf(object) === "private") return;
    if (status === 404 && version < this.#origin.versionAt(object, fetch.startedAt)) report("missing-at-replica");
    for (const { event, versions, completeAt = Number.POSITIVE_INFINITY } of this.#purges.all()) {
      const isOld = event.severity === "hard" && applies(event, fetch) && version < (versions[object] ?? 0);
      if (isOld && completeAt < fetch.startedAt) report("old-after-complete");
    }
  }
}
