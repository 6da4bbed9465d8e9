// One page view, timed: the page, and then its files as a browser with an empty cache loads them. Over http, a browser
// has six connections to a host. Over https it uses HTTP/2 and requests all files at once, which a connection for each
// file imitates.
//
// The view's time is the page's plus that of the busiest connection. So it excludes connecting, like every probe's.

import { millis } from "../../config/runtime/units.ts";
import type { Prober } from "./probe.node.ts";
import type { ProbeFailure, TimedResponse, ViewResult } from "./summary.ts";

const HTTP1_CONNECTIONS = 6;

/** How many of a page's files a browser requests from `server` at once. */
export const filesAtOnce = (server: string, files: number): number =>
  Math.max(1, server.startsWith("https:") ? files : Math.min(files, HTTP1_CONNECTIONS));

/** A request of a page view. `name` stands for it in reports. */
export interface ViewRequest {
  readonly name: string;
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
}

export type ViewConnection = Pick<Prober, "probe">;

/** Requests the page or one file, and reads its whole body. */
export async function load(
  connection: ViewConnection,
  { name, target, headers }: ViewRequest,
): Promise<TimedResponse | ProbeFailure> {
  const result = await connection.probe(target, headers);
  if (result.kind === "failed") return result;
  const { observation, timeToLastByte: took } = result;
  return took === undefined
    ? { kind: "failed", reason: "too large or too slow" }
    : { kind: "loaded", name, observation, took };
}

/** Loads the page and then its files. The view fails if any of them does, since its time would be too short. */
export async function viewPage(
  connections: readonly [ViewConnection, ...ViewConnection[]],
  pageRequest: ViewRequest,
  fileRequests: readonly ViewRequest[],
): Promise<ViewResult> {
  const page = await load(connections[0], pageRequest);
  if (page.kind === "failed") return page;
  const waiting = [...fileRequests];
  const files: TimedResponse[] = [];
  let failure: ProbeFailure | undefined;
  const busyTimes = await Promise.all(
    connections.map(async (connection) => {
      let busyFor = 0;
      for (let request = waiting.shift(); request && !failure; request = waiting.shift()) {
        const file = await load(connection, request);
        if (file.kind === "failed") failure ??= { ...file, reason: `${request.name}: ${file.reason}` };
        else {
          files.push(file);
          busyFor += file.took;
        }
      }
      return busyFor;
    }),
  );
  return failure ?? { kind: "viewed", took: millis(page.took + Math.max(...busyTimes)), page, files };
}
