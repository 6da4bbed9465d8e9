// The hubs' part in versions of the configuration: the real core, over one log that all of them share.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { Ledger } from "../../../control-plane/hub/log/ledger.ts";
import { messages } from "../../../control-plane/hub/messages.ts";
import { Rollout } from "../../../control-plane/hub/rollout/rollout.ts";
import { MemoryLog } from "../hub/memory-log.ts";

const REGIONS: readonly RegionId[] = ["enam", "weur", "apac"];

export class FakeRollout {
  readonly #log = new MemoryLog();
  readonly #ledger = new Ledger({ log: this.#log, now: () => epochMillis(1_000), random: () => 0.5 }, "weur");
  /** A version whose canary has passed: a hub learns of that only when it queries the others. */
  passed: string | undefined;

  /** The response to a hub's request; undefined if it is about something else. */
  respond(path: string, command: unknown, region: RegionId): Response | Promise<Response> | undefined {
    const rollout = this.#of(region);
    if (path === "/rollout") return Response.json(rollout.state());
    if (path === "/versions") {
      return rollout
        .apply(messages.versions.parse(command))
        .then((refusal) => (refusal ? Response.json(refusal, { status: 409 }) : Response.json(rollout.state())));
    }
    if (path === "/rollout/end") {
      return rollout.endCanary(messages["rollout/end"].parse(command)).then(() => Response.json(rollout.state()));
    }
    if (!path.startsWith("/versions/")) return undefined;
    const version = rollout.version(path.slice("/versions/".length));
    return version ? Response.json(version) : Response.json({ code: "no-such-version", detail: "" }, { status: 404 });
  }

  #of(region: RegionId): Rollout {
    return new Rollout({
      longLeases: { until: () => undefined },
      setup: { region, regions: REGIONS },
      ports: { log: new MemoryLog(), now: () => epochMillis(1_000) },
      ledger: this.#ledger,
      logged: async () => undefined,
      isCurrent: async () => {
        const { passed: version } = this;
        if (version === undefined) return true;
        this.passed = undefined;
        const decision = { kind: "activation", version, compiled: "", by: "tester" } as const;
        for (const one of REGIONS) this.#ledger.appendDecision({ ...decision, region: one });
        return true;
      },
    });
  }
}
