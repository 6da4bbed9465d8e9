// The settings of `meridian up --origin` for a user without a configuration: those that `init` would write, because the
// example's routes suit only the example's shop. Nothing is written. The origin and the last route keep the example's
// names, which appear in metrics and cache keys.

import type { Config, ConfigInput } from "../../config/schema/schema.ts";
import { validate } from "../../config/schema/validate.ts";
import { shellWord } from "../input/user-shell.node.ts";
import { adviceOn } from "./advice.ts";
import { siteFetcherOf } from "./look.node.ts";
import { survey } from "./survey.ts";

/** How long `up --origin` may inspect the site before it starts. */
const START_LOOK_MILLIS = 10_000;

/** A configuration for one run, and what to tell the user about it. */
export interface AdaptedExample {
  /** The adapted configuration; absent if the site could not be inspected. */
  readonly config?: Config;
  readonly notices: readonly string[];
}

/** The example's configuration, adapted to the site at `url` behind the front door's `port`. */
export async function adaptExample(example: ConfigInput, url: string, port: number): Promise<AdaptedExample> {
  const signal = AbortSignal.timeout(START_LOOK_MILLIS);
  const found = await survey(siteFetcherOf(url, signal), new URL(url), `127.0.0.1:${port}`);
  const init = `npx meridian init ${shellWord(url)}`;
  if (found.kind === "failed") {
    return {
      notices: [
        `this run uses the example's routes, because ${found.reason}`,
        `for routes that suit the site: ${init}`,
      ],
    };
  }
  const { origin, routes, warnings } = adviceOn(found);
  const last = example.routes.at(-1) as ConfigInput["routes"][number];
  const checked = validate({
    ...example,
    origins: { ...example.origins, [last.origin]: { ...origin, ...example.origins[last.origin] } },
    routes: routes.map(({ route }) => ({ ...route, origin: last.origin, name: route.match ? route.name : last.name })),
  });
  if (checked.kind === "invalid") throw new Error(`the advice is invalid: ${JSON.stringify(checked.errors)}`);
  const look = signal.aborted ? "a look at the site that ran out of time" : "a look at the site";
  return {
    config: checked.config,
    notices: [...warnings, `the routes come from ${look}; to read and keep them: ${init}`],
  };
}
