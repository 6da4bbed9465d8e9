// Explains a response that the edge generates itself because of the route's actions: a refusal, a redirect, or the
// response to a preflight. An explanation runs the same code as a request, but is not counted against any client. So it
// passes rate limits and waiting rooms, which depend on earlier requests.

import type { Explanation } from "../../../config/runtime/explain/explanation-schema.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { Before, BeforePorts } from "../../action/before.ts";
import { RateTable } from "../../action/rate-limit.ts";

/** The actions' ports for an explanation. They use up no client's rate limit, and no waiting room's turn. */
export const countingNobody = (ports: BeforePorts): BeforePorts => ({
  ...ports,
  rates: new RateTable(1),
  isWithinRate: async () => true,
  room: (route, rule) => ({ ...ports.room(route, rule), turn: async () => ({ turn: epochMillis(0) }) }),
});

/** The edge's own response; undefined if the request goes on to a region or to the origin. */
export function edgeResponse(before: Before): Explanation["edgeAnswer"] {
  switch (before.kind) {
    case "on":
      return undefined;
    case "refused": {
      const { status, code, detail, rule } = before.refusal;
      const text = rule === undefined ? detail : `The rule ${rule} of actions.block refuses this request.`;
      return { status, reason: code, text };
    }
    case "responded": {
      const { what: reason, status, headers } = before;
      const text = reason === "redirect" ? `Redirects to ${headers.get("location")}` : "Responds to the preflight.";
      return { status, reason, text };
    }
  }
}
