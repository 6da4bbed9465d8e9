// What the Worker knows of a team's own code (docs/reference/own-code.md). The team's code is run by edge/own-code/.
// That folder is bundled only for a project with a meridian.worker.ts, and registers the team's handlers here when the
// script starts.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import type { OriginRequest } from "../ports.ts";
import type { Transport } from "./connections.worker.ts";

/** The context that an attempt passes to the team's `fetchOrigin` (edge/own-code/public-types.worker.ts). */
export interface AttemptContext<Env = Environment> {
  /** The origin's name in the configuration. */
  readonly origin: string;
  /** The public host of the request, such as `www.example.com`. */
  readonly host: string;
  readonly env: Env;
}

export type Hook<Context = AttemptContext> = (
  request: Request,
  next: (request: Request) => Promise<Response>,
  context: Context,
) => Response | Promise<Response>;

/** One attempt at an origin, before secrets and signatures are added. */
export interface HookedAttempt extends Pick<OriginRequest<never>, "stored" | "isPassed"> {
  readonly request: Request;
  readonly context: AttemptContext;
  readonly after: After;
  /** The pool for the hook's own requests. Only a shard has one. */
  readonly connections?: Transport | undefined;
  /** Throws at once if the request cannot go to this origin. Rejects if the origin fails. */
  send(request: Request): Promise<Response>;
}

/** The hook has thrown, which says nothing about the origin. */
export class HookFailed extends Error {}

type HandlerName = "fetch" | "fetchOrigin";
export type AroundOrigin = (attempt: HookedAttempt) => Promise<Response>;

let own: { readonly handlers: readonly HandlerName[]; readonly aroundOrigin?: AroundOrigin | undefined } = {
  handlers: [],
};

export function useOwnCode(code: typeof own): void {
  own = code;
}

/** The handlers that the team has written. */
export const ownHandlers = (): readonly HandlerName[] => own.handlers;

/**
 * Returns the function that makes an attempt through the team's `fetchOrigin`; undefined if the team has no such
 * handler.
 */
export const aroundOrigin = (): AroundOrigin | undefined => own.aroundOrigin;
