// Who races on which site. The static site's routes come from the real `init` and from the guide.
// Invariant: nginx gets the TTLs that Meridian's own code derives from the recipe.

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
  threeTiers,
  twoTiers,
} from "./contestants.node.ts";
import { APPLICATION, FILE_SERVER } from "./site.node.ts";

/** The contestant with which all others are compared. */
export const RIVAL = "nginx, three tiers";

/** What the contestants need to start. */
export interface Venue {
  readonly nginx: string;
  readonly colos: readonly string[];
  readonly placement: Placement;
}

export interface LineUp {
  readonly description: string;
  /** Without one, pages have the generated site's usual files. */
  readonly layout?: Layout;
  /** By the names of their rows. */
  readonly starters: Readonly<Record<string, (venue: Venue) => Promise<Contestant>>>;
}

function application(settings: Partial<Routes[number]>): LineUp {
  const routes = [{ name: "all", origin: "site", ...settings }];
  return {
    description: `The origin gives the TTLs, and Meridian's route sets ${JSON.stringify(settings)}.`,
    starters: {
      "Meridian, by the door": ({ placement }) => startMeridian(APPLICATION, "door", routes, placement),
      "Meridian, straight": ({ placement }) => startMeridian(APPLICATION, "edge", routes, placement),
      "nginx, two tiers": ({ nginx, colos }) => startNginxTiers(APPLICATION, nginx, twoTiers, colos),
      [RIVAL]: ({ nginx, colos }) => startNginxTiers(APPLICATION, nginx, threeTiers, colos),
      "no CDN": ({ colos }) => startWithoutCdn(APPLICATION, colos),
    },
  };
}

async function staticSite(): Promise<LineUp> {
  const kind = SITE_KINDS.static;
  const flags = ["--cache-pages", "--cache-longer"];
  const plain = await afterInit({ kind, flags: [] });
  const yeses = await afterInit({ kind, flags });
  const recipe = await afterInit({ kind, flags, edit: withStaticRecipe });
  const secondsOf = (target: string): number => recipe.site.lifetimeOf({ method: "GET", target }) ?? 0;
  const ttls = { pageSeconds: secondsOf("/posts/0"), fileSeconds: secondsOf("/static/0.css") };
  return {
    description: `A static site. The recipe and nginx cache pages for ${ttls.pageSeconds} s, and files for ${ttls.fileSeconds} s.`,
    layout: kind,
    starters: {
      "init without a yes": ({ placement }) => startMeridian(FILE_SERVER, "door", plain.routes, placement),
      "init with two yeses": ({ placement }) => startMeridian(FILE_SERVER, "door", yeses.routes, placement),
      "the recipe": ({ placement }) => startMeridian(FILE_SERVER, "door", recipe.routes, placement),
      "the recipe, straight": ({ placement }) => startMeridian(FILE_SERVER, "edge", recipe.routes, placement),
      [RIVAL]: ({ nginx, colos }) => startNginxTiers(FILE_SERVER, nginx, threeTiers, colos, ttls),
      "no CDN": ({ colos }) => startWithoutCdn(FILE_SERVER, colos),
    },
  };
}

/** By the names for `--settings`. */
export const LINE_UPS: Readonly<Record<string, () => LineUp | Promise<LineUp>>> = {
  default: () => application({}),
  fast: () => application({ sameForAll: true, warmRegions: "all" }),
  static: staticSite,
};
