// The launcher's own endpoint, for the command line and for tests: regions stop and start, links are cut and healed. It
// listens on 127.0.0.1, requires the admin token, and uses JSON; errors are problems (RFC 9457). It decides nothing
// itself.
//
//   GET  /regions
//   GET  /experiment    the run has the timeouts of a deployment while this response is open
//   POST /regions/{id}/stop|start|freeze|thaw|isolate|rejoin|fill-disk|free-disk, clock?ahead=MILLISECONDS
//   POST /links/{from}/{to}/heal, cut?how=silent|reset, impair?delay=MILLISECONDS&loss=PERCENT
//        ({to} is a region or origin:NAME)

import { createHash, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { isRegionId, type RegionId } from "../../config/runtime/geo/regions.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import type { Cables } from "./link/links.node.ts";
import type { RunWaits } from "./supervision/run-waits.ts";

/** The largest offset for a region's clock: an hour, as after a mistaken change to summer time. */
const CLOCK_MILLIS = 3_600_000;

export interface RegionStatus {
  readonly region: RegionId;
  /**
   * The region's state. `down`: it was stopped. `restarting`: it crashed and is being restarted. `failed`: it crashed
   * too often.
   */
  readonly state: "live" | "drained" | "down" | "restarting" | "failed";
  readonly edge: string;
  readonly pid?: number;
  /** The targets of the region's cut links: regions, and origins as `origin:NAME`. */
  readonly cut: readonly string[];
}

/** The JSON that the launcher's admin server returns on success: the local run's regions and links. */
export interface LauncherResponse {
  readonly regions: readonly RegionStatus[];
  /** The run's links as `FROM>TO`, where TO is a region or `origin:NAME`. */
  readonly links: readonly string[];
}

/** The endpoint's actions on the run. Each returns false if there is no such region or link. */
export interface Controls {
  regions(): RegionStatus[];
  stopRegion(region: RegionId): Promise<boolean>;
  startRegion(region: RegionId): Promise<boolean>;
  /** Suspends or resumes a region's process. Its connections stay open meanwhile. */
  freeze(region: RegionId, signal: "SIGSTOP" | "SIGCONT"): boolean;
  /**
   * Makes all writes of a region's process to its disk fail, or succeed again. Rejects if the machine cannot do that.
   */
  limitDisk(region: RegionId, disk: "full" | "free"): Promise<boolean>;
  /** Sets a region's clock ahead of the machine's by `ahead`; a negative value sets it back. */
  setClock(region: RegionId, ahead: Millis): Promise<boolean>;
  readonly cables: Cables;
  readonly waits: RunWaits;
}

export function createAdmin(token: string, controls: Controls): Server {
  return createServer(async (request, response) => {
    try {
      if (isAllowed(request, token)) await serve(request, response, controls);
      else respond(response, 401, { title: "Unauthorized", detail: "The admin token is missing or wrong." });
    } catch (error) {
      respond(response, 500, { title: "Failed", detail: (error as Error).message });
    }
  });
}

const digest = (text: string): Buffer => createHash("sha256").update(text).digest();

/** Whether a request has the admin token. Digests have equal length, so they can be compared in constant time. */
const isAllowed = (request: IncomingMessage, token: string): boolean =>
  timingSafeEqual(digest(request.headers.authorization ?? ""), digest(`Bearer ${token}`));

async function serve(request: IncomingMessage, response: ServerResponse, controls: Controls): Promise<void> {
  const url = new URL(request.url ?? "/", "http://launcher");
  if (request.method === "GET" && url.pathname === "/experiment") {
    await controls.waits.duringExperiment(once(response, "close"));
    return response.writeHead(200, { "Cache-Control": "no-store" }).flushHeaders();
  }
  const [, kind, first = "", second = "", third = ""] = url.pathname.split("/").map(decodeURIComponent);
  const isDone =
    request.method === "GET"
      ? kind === "regions" && first === ""
      : request.method === "POST" &&
        isRegionId(first) &&
        (await change(controls, first, [kind ?? "", second, third], url.searchParams));
  if (isDone) {
    if (request.method === "POST") await controls.waits.announce();
    const links = [...controls.cables.links.keys()];
    return respond(response, 200, { regions: controls.regions(), links } satisfies LauncherResponse);
  }
  const isLink = kind === "links" && isRegionId(first);
  const detail = `There is no ${isLink ? `link from ${first} to ${second}` : `${request.method} ${url.pathname}`}.`;
  respond(response, 404, { title: "Not Found", detail });
}

/** Changes a region or a link; false if there is no such action. */
async function change(
  controls: Controls,
  region: RegionId,
  action: readonly string[],
  options: URLSearchParams,
): Promise<boolean> {
  const [kind, second = "", third] = action;
  if (kind === "regions" && second === "stop") return controls.stopRegion(region);
  if (kind === "regions" && second === "start") return controls.startRegion(region);
  if (kind === "regions" && second === "isolate") return controls.cables.isolate(region);
  if (kind === "regions" && second === "rejoin") return controls.cables.rejoin(region);
  if (kind === "regions" && second === "freeze") return controls.freeze(region, "SIGSTOP");
  if (kind === "regions" && second === "thaw") return controls.freeze(region, "SIGCONT");
  if (kind === "regions" && second === "fill-disk") return controls.limitDisk(region, "full");
  if (kind === "regions" && second === "free-disk") return controls.limitDisk(region, "free");
  if (kind === "regions" && second === "clock") {
    const ahead = Number(options.get("ahead") ?? 0);
    return Math.abs(ahead) <= CLOCK_MILLIS && controls.setClock(region, millis(ahead));
  }
  if (kind === "links" && third === "heal") return controls.cables.heal(region, second);
  if (kind === "links" && third === "cut") {
    return controls.cables.cut(region, second, options.get("how") === "reset" ? "reset" : "silent");
  }
  if (kind === "links" && third === "impair") {
    const [delay, loss] = [Number(options.get("delay") ?? 0), Number(options.get("loss") ?? 0) / 100];
    const isValid = delay >= 0 && delay <= 60_000 && loss >= 0 && loss < 1;
    return isValid && controls.cables.impair(region, second, { delay: millis(delay), loss });
  }
  return false;
}

function respond(response: ServerResponse, status: number, body: object): void {
  const type = status < 400 ? "application/json" : "application/problem+json";
  const problem = status < 400 ? body : { type: "about:blank", status, ...body };
  response.writeHead(status, { "Content-Type": type, "Cache-Control": "no-store" });
  response.end(`${JSON.stringify(problem)}\n`);
}
