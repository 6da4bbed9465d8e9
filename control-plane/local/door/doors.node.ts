// The three doors of a local run: the front door, which sends clients to a data centre as anycast would; the control
// door, which stays up while one region is; and the direct door, which leads to the origin without the CDN.
// Distances are those of a connection that is already open: setting one up costs no extra round trip here.

import { createHmac, createSecretKey, type KeyObject } from "node:crypto";
import type { IncomingMessage, Server } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import {
  CLIENT_HEADER,
  formatClientAssertion,
  SCHEME_HEADER,
  schemeNamed,
  signedText,
} from "../../../config/rpc/client-assertion.ts";
import { DATA_CENTRE_HEADER } from "../../../config/rpc/emulated-edges.ts";
import { nearestDataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import type { Coordinates, RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Waits } from "../../../config/runtime/time/waits.ts";
import { type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { LOCAL_LIMITS } from "../limits.ts";
import type { Barrier } from "./barrier.node.ts";
import { createDoor, type DoorOptions } from "./door.node.ts";
import { type Atlas, type Door, nearestFirst, placeClient } from "./nearest.ts";
import type { Handed, ProxyHeader, ProxyTarget } from "./proxy.node.ts";
import { purgeCounter } from "./refused-purges.node.ts";
import { PROBE_PAUSE_MILLIS, RegionQueue } from "./region-queue.ts";
import { untilCaughtUp } from "./sign-of-life.node.ts";

/** The doors' view of the run; read for each request, because regions come and go. */
export interface Surroundings {
  readonly atlas: Atlas;
  readonly doors: () => readonly Door[];
  readonly waits: () => Waits;
  readonly edgePort: (region: RegionId) => number;
  readonly controlPort: (region: RegionId) => number;
  readonly clusterKey: string;
  /** Only in a run that can be reloaded. */
  readonly barriers?: { readonly front: Barrier; readonly control: Barrier } | undefined;
  /** Whether distances are emulated. */
  readonly distances: "emulated" | "none";
  /** `claimed`: the front door asserts https for a client that requests it. Only for tests. */
  readonly schemes?: "claimed" | undefined;
}

const now = (): EpochMillis => epochMillis(Date.now());

const roundTripOf = (surroundings: Surroundings, from: Coordinates, to: Coordinates | undefined): Millis =>
  surroundings.distances === "none" || to === undefined ? millis(0) : roundTrip(from, to);

const placeOf = (request: IncomingMessage, surroundings: Surroundings): Coordinates => {
  const from = request.headers["meridian-from"];
  return placeClient(Array.isArray(from) ? from[0] : from, surroundings.atlas).place;
};

/** Headers reserved for Meridian's own processes: a door removes them from every client's request. */
const INTERNAL = ["meridian-internal-*"];

/**
 * The front door: leads to the client's nearest data centre, whose edge runs in the process of the nearest live region,
 * and asserts the client's address under the cluster key. `onHanded` is called after each request.
 */
export function createFrontDoor(surroundings: Surroundings, onHanded?: DoorOptions["onHanded"]): Server {
  const clusterKey = createSecretKey(surroundings.clusterKey, "utf8");
  /** Until when each unresponsive port is tried last; at most one entry per region. */
  const silentUntil = new Map<number, number>();
  const isSilent = ({ port }: ProxyTarget): boolean => (silentUntil.get(port) ?? 0) > Date.now();
  /** By port, as well. */
  const queues = new Map<number, RegionQueue>();
  const queueOf = (port: number): RegionQueue => {
    const probe = () => untilCaughtUp({ host: "127.0.0.1", port });
    const queue = queues.get(port) ?? new RegionQueue(now, probe, () => sleep(PROBE_PAUSE_MILLIS));
    queues.set(port, queue);
    return queue;
  };
  return createDoor({
    name: "meridian-front-door",
    barrier: surroundings.barriers?.front,
    choose: (request) => {
      const place = placeOf(request, surroundings);
      // An edge delays only the start of a message, so a WebSocket goes to the region's own, over the whole distance.
      const centre = request.headers.upgrade?.toLowerCase() === "websocket" ? undefined : nearestDataCentre(place);
      const targets = nearestFirst(place, surroundings.doors())
        .map((door): ProxyTarget => {
          const port = surroundings.edgePort(door.region);
          const roundTrip = roundTripOf(surroundings, place, (centre ?? door).place);
          return { host: "127.0.0.1", port, queue: queueOf(port), roundTrip };
        })
        .sort((a, b) => Number(isSilent(a)) - Number(isSilent(b)));
      const onSilent = ({ port }: ProxyTarget): void => {
        silentUntil.set(port, Date.now() + LOCAL_LIMITS.silentEdgeMillis);
      };
      const address = request.socket.remoteAddress ?? "127.0.0.1";
      const scheme = surroundings.schemes === "claimed" ? schemeNamed(request.headers[SCHEME_HEADER]) : undefined;
      const proof = (): ProxyHeader => [CLIENT_HEADER, signClient(clusterKey, address, Date.now(), scheme)];
      const headers: ProxyHeader[] = centre === undefined ? [] : [[DATA_CENTRE_HEADER, centre.code]];
      return { targets, headers, proof, drop: INTERNAL, ...(surroundings.waits() === "as-deployed" && { onSilent }) };
    },
    onUnseenPurge: purgeCounter(),
    ...(onHanded && { onHanded }),
  });
}

/** The control API's door: any live region's, nearest to home first. `onHanded` is called after each request. */
export function createControlDoor(
  surroundings: Surroundings,
  onHanded: (request: IncomingMessage, handed: Handed) => void,
): Server {
  return createDoor({
    name: "meridian-control-door",
    barrier: surroundings.barriers?.control,
    choose: () => ({
      targets: nearestFirst(surroundings.atlas.home, surroundings.doors()).map((door) => ({
        host: "127.0.0.1",
        port: surroundings.controlPort(door.region),
        roundTrip: millis(0),
      })),
      drop: INTERNAL,
    }),
    onHanded,
  });
}

/** The direct door's target. */
export interface DirectOrigin {
  readonly url: URL;
  /** The `Host` that the origin gets; by default that of `url`. */
  readonly host?: string | undefined;
  /** Absent when the origin's place is unknown: then nothing is added to its real distance. */
  readonly place: Coordinates | undefined;
}

/** The door to the origin without the CDN, at the client's own distance. `Meridian-Origin` may name the origin. */
export function createDirectDoor(
  surroundings: Surroundings,
  origin: (name?: string, clientHost?: string) => DirectOrigin,
): Server {
  return createDoor({
    name: "meridian-direct-door",
    choose: (request) => {
      const name = request.headers["meridian-origin"]?.toString();
      const { url, host = url.host, place } = name ? origin(name, request.headers.host) : origin();
      const secure = url.protocol === "https:";
      const roundTrip = roundTripOf(surroundings, placeOf(request, surroundings), place);
      return {
        targets: [{ host: url.hostname, port: Number(url.port || (secure ? 443 : 80)), secure, roundTrip }],
        headers: [["Host", host]],
        drop: [...INTERNAL, "meridian-from", "meridian-origin"],
      };
    },
  });
}

/**
 * The value of `Meridian-Internal-Client` for a client at `address`, signed at `nowMillis`. Edges verify it
 * (config/rpc/client-assertion.ts).
 */
export function signClient(
  clusterKey: KeyObject | string,
  address: string,
  nowMillis: number,
  scheme?: "http" | "https",
): string {
  // A dual-stack socket reports IPv4 clients as mapped IPv6 addresses; a zone has no meaning beyond this machine.
  const plain = address.replace(/^::ffff:(?=\d+\.)/i, "").replace(/%.*$/, "");
  const assertion = { address: plain, timestampMillis: nowMillis, scheme };
  const signature = createHmac("sha256", clusterKey).update(signedText(assertion)).digest("base64url");
  return formatClientAssertion(assertion, signature);
}
