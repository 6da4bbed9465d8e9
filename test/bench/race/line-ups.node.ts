// Who races on which site. The static site's routes come from the real `init` and from the guide.
// Invariant: nginx gets the levers of the row that it races: the TTLs that Meridian's own code derives, and the prefetch.

import type { Placement } from "../local-run.node.ts";
import { afterInit } from "../pages/after-init.node.ts";
import type { Layout } from "../pages/generated-site.ts";
import { type Routes, withStaticRecipe } from "../pages/recipes.node.ts";
import { SITE_KINDS } from "../pages/site-kinds.ts";
import {
  type Contestant,
  startMeridian,
  startNginxTiers,
  startWithoutCdn,
  type Ttls,
  threeTiers,
  twoTiers,
} from "./contestants.node.ts";
import { ROWS } from "./published.node.ts";
import { APPLICATION, FILE_SERVER, type OriginKind } from "./site.node.ts";

/** What the contestants need to start. */
export interface Venue {
  readonly nginx: string;
  readonly colos: readonly string[];
  readonly placement: Placement;
}

/** One row of the race. */
export interface Entrant {
  start(venue: Venue): Promise<Contestant>;
  /** Whether it must cache this URL. If it does not, the race is void. */
  shouldCache(path: string): boolean;
  /** Its owner prefetches every page after the build. */
  readonly prefetches?: true;
}

export interface LineUp {
  readonly description: string;
  /** Without one, pages have the generated site's usual files. */
  readonly layout?: Layout;
  /** By the names of their rows. Every row is compared with those whose name begins with "nginx". */
  readonly entrants: Readonly<Record<string, Entrant>>;
}

const everything = (): boolean => true;

const withoutCdn = (site: OriginKind): Entrant => ({
  start: ({ colos }) => startWithoutCdn(site, colos),
  shouldCache: () => false,
});

function application(settings: Partial<Routes[number]>): LineUp {
  const routes = [{ name: "all", origin: "site", ...settings }];
  const caching = (start: Entrant["start"]): Entrant => ({ start, shouldCache: everything });
  return {
    description: `The origin gives the TTLs, and Meridian's route sets ${JSON.stringify(settings)}.`,
    entrants: {
      "no CDN": withoutCdn(APPLICATION),
      "Meridian, by the door": caching(({ placement }) => startMeridian(APPLICATION, "door", routes, placement)),
      "Meridian, straight": caching(({ placement }) => startMeridian(APPLICATION, "edge", routes, placement)),
      "nginx, two tiers": caching(({ nginx, colos }) => startNginxTiers(APPLICATION, nginx, twoTiers, colos)),
      "nginx, three tiers": caching(({ nginx, colos }) => startNginxTiers(APPLICATION, nginx, threeTiers, colos)),
    },
  };
}

async function staticSite(): Promise<LineUp> {
  const kind = SITE_KINDS.static;
  const plain = await afterInit({ kind, flags: [] });
  const recipe = await afterInit({ kind, flags: ["--cache-pages", "--cache-longer"], edit: withStaticRecipe });
  const ttlsOf = ({ site }: typeof plain): Ttls => {
    const secondsOf = (target: string): number => Math.round(site.lifetimeOf({ method: "GET", target }) ?? 0);
    const [pageSeconds, scriptSeconds] = [secondsOf("/posts/0"), secondsOf("/static/0.css")];
    return { pageSeconds, scriptSeconds, pictureSeconds: secondsOf("/static/0.png") };
  };
  const tiers = (ttls: Ttls): Entrant => ({
    start: ({ nginx, colos }) => startNginxTiers(FILE_SERVER, nginx, threeTiers, colos, ttls),
    shouldCache: everything,
  });
  const meridian = ({ routes }: typeof plain): Entrant => ({
    start: ({ placement }) => startMeridian(FILE_SERVER, "door", routes, placement),
    shouldCache: everything,
  });
  return {
    description: `A static site. The defaults' TTLs: ${JSON.stringify(ttlsOf(plain))}. The recipe's: ${JSON.stringify(ttlsOf(recipe))}.`,
    layout: kind,
    entrants: {
      [ROWS.none]: withoutCdn(FILE_SERVER),
      [ROWS.defaults]: meridian(plain),
      [ROWS.nginx]: tiers(ttlsOf(plain)),
      [ROWS.nginxExpired]: tiers({ ...ttlsOf(plain), servesExpired: true }),
      [ROWS.recipe]: { ...meridian(recipe), prefetches: true },
      [ROWS.nginxRecipe]: { ...tiers(ttlsOf(recipe)), prefetches: true },
    },
  };
}

/** By the names for `--settings`. */
export const LINE_UPS: Readonly<Record<string, () => LineUp | Promise<LineUp>>> = {
  static: staticSite,
  default: () => application({}),
  fast: () => application({ sameForAll: true, warmRegions: "all" }),
};
