// The origin of one site during one run. It holds the site's memory, and records every request that reaches it.

import type { Request, Response } from "./messages.ts";
import { respondAsApi } from "./sites/apis.ts";
import { notice, respond } from "./sites/respond.ts";
import { negotiate, serve } from "./sites/serve.ts";
import type { Site } from "./sites/site.ts";

/** A request that has reached the origin. */
export interface Arrival extends Request {
  readonly period: number;
  /** What the origin made for it, before conditions, ranges and HEAD were applied. */
  readonly response: Response;
}

export class Origin {
  readonly site: Site;
  /** In the order of their arrival. */
  readonly arrivals: Arrival[] = [];
  /** How often the site's content has changed. */
  edition = 0;
  /** How many purges, expiries and publications have passed. */
  period = 0;

  constructor(site: Site) {
    this.site = site;
  }

  respond(request: Request): Response {
    const { site, arrivals, edition, period } = this;
    const isRepeated = arrivals.some(({ target }) => target === request.target);
    const isFirstAnonymous = request.address === undefined && arrivals.every(({ address }) => address !== undefined);
    const whole =
      site.story === "stumbling" && isFirstAnonymous
        ? notice(503, undefined)
        : ((site.api && respondAsApi(site.api, request, arrivals)) ??
          respond(site, request, { edition, period, isRepeated, serial: arrivals.length + 1 }));
    const response = negotiate(site, request, whole);
    arrivals.push({ ...request, period, response });
    return serve(request, response);
  }
}
