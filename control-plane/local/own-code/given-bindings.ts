// Decides which variables and secrets the regions get from the user, and names what the user's code will lack.
// A test's `env` comes first, then the environment for secrets that the configuration names, then wrangler's files.
// Invariants: none replaces a binding of the local run itself, and no notice contains a value.

import { originBinding } from "../../../config/schema/origin-binding.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { secretNames } from "../../../config/schema/secrets.ts";

/** Texts or JSON values, by name. */
export type Variables = Readonly<Record<string, unknown>>;

/** What wrangler's files declare. */
export interface DeclaredBindings {
  /** Variables and secrets. */
  readonly variables: Variables;
  /** `secrets.required`. */
  readonly required: readonly string[];
  /** The type of each binding, by its name. */
  readonly types: Readonly<Record<string, string>>;
  /** Compatibility flags. */
  readonly flags: readonly string[];
}

export interface GivenBindings {
  readonly variables: Variables;
  /** Secrets of the configuration that are not set. The run starts, and the feature that needs one fails. */
  readonly missing: readonly string[];
  readonly notices: readonly string[];
}

/** What wrangler's files declare for Meridian itself. */
const DEPLOYED = ["CLUSTER_KEY", "API_TOKENS", "SHARD", "HUB", "METER", "VERSION", "MERIDIAN_CONTROL_HOST"];
const LOCAL = /^(?:MERIDIAN_|PEER_|GEO$)/;

/** `environment`: that of the launcher's process. */
export function givenBindings(
  config: Config,
  declared: DeclaredBindings,
  environment: Variables,
  ofTest: Variables = {},
): GivenBindings {
  const secrets = secretNames(config);
  const set = secrets.filter((name) => environment[name]).map((name) => [name, environment[name]]);
  const all: Variables = { ...declared.variables, ...Object.fromEntries(set), ...ofTest };
  const deployed = [...DEPLOYED, ...Object.keys(config.origins).map(originBinding)];
  const isReserved = (name: string): boolean =>
    deployed.includes(name) || (LOCAL.test(name) && !secrets.includes(name));
  const isLacking = (name: string): boolean => !(name in all || deployed.includes(name) || secrets.includes(name));
  const missing = secrets.filter((name) => !all[name]);
  const ignored = Object.keys(all).filter((name) => isReserved(name) && (name in ofTest || !DEPLOYED.includes(name)));
  const unprovided = Object.entries(declared.types).flatMap(([name, type]) =>
    isLacking(name) ? `${name} (${type})` : [],
  );
  const listing = (text: string, names: readonly string[]): string[] =>
    names.length === 0 ? [] : [`${text}: ${names.join(", ")}`];
  return {
    variables: Object.fromEntries(Object.entries(all).filter(([name]) => !isReserved(name))),
    missing,
    notices: [
      ...missing.map((name) => `the configuration refers to a secret that is not set in the environment: ${name}`),
      ...listing("these variables are ignored, because Meridian uses such names itself", ignored),
      ...listing("these secrets of secrets.required are not set in .dev.vars", declared.required.filter(isLacking)),
      ...listing("your code lacks these bindings in the local run; npx meridian wrangler dev has them", unprovided),
    ],
  };
}
