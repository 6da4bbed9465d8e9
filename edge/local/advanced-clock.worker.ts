// A region's part in letting time pass for a test (control-plane/testing/advance.node.ts). To the nodes, a jump of
// the clock (local-clock.worker.ts) is a pause without requests: what has expired is renewed, and pending timers fire.
// A call that is under way would time out, and its node would take the other for lost. So the clock jumps between calls.
// Only the script for tests has this code.

import { env as bindings } from "cloudflare:workers";
import { LIMITS } from "../../config/limits.ts";
import { NODE_URL } from "../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { nodesOf, ownRegion } from "../../config/rpc/nodes.worker.ts";
import { Nonces, verifyMac } from "../../config/rpc/peer-signature.worker.ts";
import type { Node } from "../../config/rpc/ports.worker.ts";
import { ADVANCE_PATH, ADVANCED_BINDING } from "../../config/runtime/testing/test-run.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import { OriginClient } from "../../origin/origin.ts";
import { cookieSetBy } from "../request/cookies.ts";
import { LocalHub, LocalMeter, LocalShard, setAdvance } from "./local-clock.worker.ts";

/** The path that is called to tell a hub or meter that a test has advanced the clock. */
const JUMPED_PATH = "/jumped";
/**
 * Matches the calls between nodes that end by themselves within seconds. Others last as long as a fill or a purge's
 * wait.
 */
const SHORT_CALL = /\/(?:sync|exchange|apply|changed|counts|add)$/;

let advancedMillis = 0;
/** The number of pending calls that match `SHORT_CALL`, by the calling Durable Object's name. */
const calls = new Map<string | undefined, { count: number }>();

const atStart: unknown = Reflect.get(bindings, ADVANCED_BINDING);
if (atStart !== undefined) advanceTo(Number(atStart));

function advanceTo(millis: number): void {
  // Accept signatures of any age: the front door signs by the machine's clock, and the regions' clocks jump one after
  // the other. Skip the nonce check too, since nonces would never expire and would fill their table.
  Object.assign(LIMITS, { peerSignatureWindowMillis: Number.POSITIVE_INFINITY });
  Nonces.prototype.admit = () => true;
  advancedMillis = millis;
  setAdvance(millis);
}

/**
 * Handles `POST /advance?to=MILLISECONDS&when=quiet|now&mac=MAC`, signed with the cluster key. Sets the clock `to`
 * milliseconds ahead of real time, but never back. With `quiet`, responds 409 during a fill or a `SHORT_CALL`.
 */
export async function advanceClock(request: Request, env: Environment, fills: () => number): Promise<Response> {
  const { to = "", when, mac = "" } = Object.fromEntries(new URL(request.url).searchParams);
  const region = ownRegion(env);
  if (region === undefined || !(await verifyMac(env.CLUSTER_KEY, `${ADVANCE_PATH} ${to}`, mac))) {
    return new Response("not from the launcher\n", { status: 401 });
  }
  const isBusy = fills() > 0 || [...calls.values()].some(({ count }) => count > 0);
  if (isBusy && when === "quiet") return new Response(null, { status: 409 });
  const isJump = Number(to) > advancedMillis;
  advanceTo(Math.max(advancedMillis, Number(to)));
  if (isJump) {
    const [hub, meter] = [nodesOf(env).hub(region), nodesOf(env).meter(region)];
    const call = async (node: Node, path: string): Promise<string> => (await node.fetch(NODE_URL + path)).text();
    // Let the hub contact the other hubs now, because a client's request would not wait long for that. Ignore failures,
    // as of a node with a full disk.
    await Promise.allSettled([call(hub, JUMPED_PATH).then(() => call(hub, "/state?watch")), call(meter, JUMPED_PATH)]);
  }
  return new Response(null, { status: 204 });
}

/**
 * Wraps a Durable Object's bindings to count pending calls to other nodes, so that a clock jump can wait for those
 * calls.
 */
function counting({ id }: DurableObjectState, env: Environment): Environment {
  // Start from zero: the calls of this object's previous instance ended with that instance.
  const own = { count: 0 };
  calls.set(id.name, own);
  const counted = (node: Node): Node => ({
    fetch: (url, init) => {
      if (!SHORT_CALL.test(url)) return node.fetch(url, init);
      own.count += 1;
      return node.fetch(url, init).finally(() => {
        own.count -= 1;
      });
    },
  });
  const replaced: PropertyDescriptorMap = {};
  for (const [name, binding] of Object.entries(env)) {
    if (name.startsWith("PEER_")) replaced[name] = { value: counted(binding) };
    if (["HUB", "SHARD", "METER"].includes(name))
      replaced[name] = { value: { getByName: (...named: [string]) => counted(binding.getByName(...named)) } };
  }
  return Object.create(env, replaced);
}

/**
 * Makes an object's pending alarm fire whenever the clock jumps, because the runtime's own clock does not jump. Running
 * early is harmless.
 */
function fireAlarmAtJumps(object: LocalHub | LocalMeter, { storage }: DurableObjectState): void {
  const respond = object.fetch.bind(object);
  object.fetch = async (request) => {
    if (request.url !== NODE_URL + JUMPED_PATH) return respond(request);
    if ((await storage.getAlarm()) !== null) await storage.setAlarm(Date.now());
    return new Response(null, { status: 204 });
  };
}

export class Hub extends LocalHub {
  constructor(ctx: DurableObjectState, env: Environment) {
    super(ctx, counting(ctx, env));
    fireAlarmAtJumps(this, ctx);
  }
}

export class Meter extends LocalMeter {
  constructor(ctx: DurableObjectState, env: Environment) {
    super(ctx, counting(ctx, env));
    fireAlarmAtJumps(this, ctx);
  }
}

export class Shard extends LocalShard {
  constructor(ctx: DurableObjectState, env: Environment) {
    super(ctx, counting(ctx, env));
  }
}

// An origin's clock does not jump. That is mostly harmless, because Meridian reads a response's dates relative to its
// `Date` header. The patch below covers the two exceptions: a response without `Date`, and a cookie's `Expires`.

type OriginHeader = readonly [name: string, value: string];

const { request: fetchFromOrigin } = OriginClient.prototype;
OriginClient.prototype.request = async function (this: OriginClient<unknown>, request) {
  const outcome = await fetchFromOrigin.call(this, request);
  if (advancedMillis === 0 || !("headers" in outcome)) return outcome;
  return { ...outcome, headers: datedAt(epochMillis(Date.now() - advancedMillis), outcome.headers) };
};

/**
 * Adds a missing `Date`, and `Max-Age` for cookies, so that an origin's response does not look expired after a test's
 * clock jump.
 */
function datedAt(originNow: EpochMillis, headers: readonly OriginHeader[]): OriginHeader[] {
  const dated = headers.map(([name, value]): OriginHeader => {
    const isDeletedAt = (now: number): boolean => cookieSetBy(value, epochMillis(now)).isDeleted;
    if (name !== "set-cookie" || isDeletedAt(originNow) || !isDeletedAt(Date.now())) return [name, value];
    const expires = Date.parse(/;\s*expires\s*=([^;]*)/i.exec(value)?.[1] ?? "");
    return [name, `${value}; Max-Age=${Math.ceil((expires - originNow) / 1_000)}`];
  });
  return headers.some(([name]) => name === "date") ? dated : [...dated, ["date", new Date(originNow).toUTCString()]];
}
