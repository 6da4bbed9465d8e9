// The emulated data centres of one region's process. Each is an environment in which the ordinary edge runs: it has its
// own copies, leases and store (`edgeOf`), and its bindings are as far away as their nodes and origins would be. All
// share what an isolate knows of versions, rings, and lost or drained regions. A request without a data centre, as on a
// region's own port, is served by an edge at the region's place.

import { DATA_CENTRE_HEADER, type Destinations } from "../../config/rpc/emulated-edges.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import type { Node } from "../../config/rpc/ports.worker.ts";
import { type DataCentre, dataCentre } from "../../config/runtime/geo/data-centres.ts";
import { roundTrip } from "../../config/runtime/geo/distance.ts";
import { edgeOf } from "../serve/isolate.worker.ts";
import { distant, type Wait } from "./distant.worker.ts";
import { RunningEdges } from "./running-edges.ts";

const running = new RunningEdges((env: Environment) => edgeOf(env).bytesOfCopies);

/** The environment of the edge that serves a request. */
export function edgeFor(request: Request, env: Environment): Environment {
  const centre = dataCentre(request.headers.get(DATA_CENTRE_HEADER) ?? "");
  return centre === undefined ? env : running.use(centre.code, () => environmentAt(centre, env));
}

const wait: Wait = (millis, signal) => scheduler.wait(millis, signal && { signal });

type Binding = Node | DurableObjectNamespace;

function environmentAt({ code, place }: DataCentre, env: Environment): Environment {
  const destinations: Destinations = JSON.parse(env.MERIDIAN_DESTINATIONS ?? "{}");
  const own: PropertyDescriptorMap = { MERIDIAN_DATA_CENTRE: { value: code } };
  for (const [name, destination] of Object.entries(destinations)) {
    const binding: Binding = Reflect.get(env, destination.binding);
    const away = (target: Node): Node => distant(target, roundTrip(place, destination.place), wait);
    // A service binding seems to have every method, so only its name distinguishes it from a Durable Object namespace.
    const value = /^(PEER|ORIGIN)_/.test(name)
      ? away(binding as Node)
      : { getByName: (...named: [string]) => away((binding as DurableObjectNamespace).getByName(...named)) };
    own[name] = { value };
  }
  return Object.create(env, own);
}
