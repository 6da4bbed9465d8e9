// Mistakes of a team's code. The local run recognizes the line in the log, and shows the team's file and line.

import { log } from "../../config/runtime/log.worker.ts";

export function logOwnCodeError(handler: "fetch" | "fetchOrigin", error: unknown): void {
  log("error", "own code failed", { handler, problem: (error instanceof Error && error.stack) || String(error) });
}

export function assertResponse(result: unknown): asserts result is Response {
  if (!(result instanceof Response) || result.status === 0)
    throw new TypeError(`the handler must return a Response, not ${String(result)}`);
  if (result.bodyUsed) throw new TypeError("the handler has read the body that it returns: read a clone instead");
}
