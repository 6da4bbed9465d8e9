// The origin of one site during one run. It holds the site's memory, and records every request that reaches it.

import type { Request, Response } from "./messages.ts";
import { respond } from "./sites/respond.ts";
import { serve } from "./sites/serve.ts";
import type { Site } from "./sites/site.ts";

export class Origin {
  readonly site: Site;
  /** In the order of their arrival. */
  readonly arrivals: Request[] = [];
  /** How often the site's content has changed. */
  edition = 0;

  constructor(site: Site) {
    this.site = site;
  }

  answer(request: Request): Response {
    const isRepeated = this.arrivals.some(({ target }) => target === request.target);
    this.arrivals.push(request);
    return serve(request, respond(this.site, request, { edition: this.edition, isRepeated }));
  }
}
