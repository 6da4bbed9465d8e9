// Decides which variables, secrets and bindings the regions get from the user, and names what the user's code will lack.
// A test's `env` comes first, then the environment for secrets that the configuration names, then wrangler's files.
// Invariants: none replaces a binding of the local run itself, and no notice contains a value.

import type { BuildSettings } from "../../../config/deployment/platform-settings.ts";
import { IMAGES_BINDING } from "../../../config/runtime/platform/images-binding.ts";
import { originBinding } from "../../../config/schema/origin-binding.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { secretNames } from "../../../config/schema/secrets.ts";

/** A Worker's variables or secrets by name, as texts or JSON values. */
export type Variables = Readonly<Record<string, unknown>>;

/** The method names of each binding that a test has replaced, by the binding's name. */
export type StubMethods = Readonly<Record<string, readonly string[]>>;

export interface DeclaredBindings {
  readonly variables: Variables;
  /** The names in `secrets.required` of wrangler's file. */
  readonly required: readonly string[];
  /** The type of each binding, by its name. */
  readonly types: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
  readonly ownBuild?: BuildSettings | undefined;
  readonly emulated?: Emulated | undefined;
}

/** The bindings that Miniflare emulates for the local run. */
export interface Emulated {
  /** The Worker's name, from which the ids and the folders of its Durable Objects are made. */
  readonly name: string;
  /**
   * The folder in which `wrangler dev` keeps these bindings' data. `registry` is where it lists its running Workers.
   */
  readonly folder: string;
  readonly registry: string;
  /** Miniflare's options, such as `kvNamespaces`, each with its bindings by name. */
  readonly options: Readonly<Record<string, Variables>>;
  /** The classes of Durable Objects that have a migration, and whether each has SQLite. */
  readonly classes: Readonly<Record<string, boolean>>;
}

export interface GivenBindings {
  readonly variables: Variables;
  /** The bindings that Miniflare must emulate, such as KV or Durable Objects; absent if there are none. */
  readonly emulated?: Emulated | undefined;
  /** The methods of the bindings that a test has replaced. */
  readonly stubs?: StubMethods | undefined;
  /** Secrets of the configuration that are not set. The run starts, and the feature that needs one fails. */
  readonly missing: readonly string[];
  readonly notices: readonly string[];
}

/** The bindings that wrangler's files declare for Meridian itself. */
const DEPLOYED = ["CLUSTER_KEY", "API_TOKENS", "SHARD", "HUB", "METER", "VERSION", "MERIDIAN_CONTROL_HOST"];
const LOCAL = /^(?:MERIDIAN_|PEER_|GEO$)/;

/** Merges the user's bindings from wrangler's files, the launcher's `environment` and a test. */
export function givenBindings(
  config: Config,
  declared: DeclaredBindings,
  environment: Variables,
  ofTest: Variables = {},
  stubs: StubMethods = {},
): GivenBindings {
  const secrets = secretNames(config);
  const set = secrets.filter((name) => environment[name]).map((name) => [name, environment[name]]);
  const all: Variables = { ...declared.variables, ...Object.fromEntries(set), ...ofTest, ...stubs };
  const deployed = [...DEPLOYED, ...Object.keys(config.origins).map(originBinding)];
  const isReserved = (name: string): boolean =>
    deployed.includes(name) || (LOCAL.test(name) && !secrets.includes(name));
  const isLacking = (name: string): boolean => !(name in all || deployed.includes(name) || secrets.includes(name));
  const missing = secrets.filter((name) => !all[name]);
  const ignored = Object.keys(all).filter(
    (name) => isReserved(name) && (name in ofTest || name in stubs || !DEPLOYED.includes(name)),
  );
  const emulated = declared.emulated && only(declared.emulated, (name) => isLacking(name) && !isReserved(name));
  const isEmulated = (name: string): boolean => Object.values(emulated?.options ?? {}).some((named) => name in named);
  const unprovided = Object.entries(declared.types).flatMap(([name, type]) =>
    isLacking(name) && !isEmulated(name) ? `${name} (${type})` : [],
  );
  const resizes = config.routes.some(({ images }) => images !== undefined);
  const misnamed = Object.keys({ ...declared.types, ...all }).filter(
    (name) => resizes && (name === IMAGES_BINDING) !== (declared.types[name] === "images"),
  );
  const listing = (text: string, names: readonly string[]): string[] =>
    names.length === 0 ? [] : [`${text}: ${names.join(", ")}`];
  return {
    variables: picked(all, (name) => !isReserved(name) && !(name in stubs)),
    emulated,
    ...(Object.keys(stubs).length > 0 && { stubs: picked(stubs, (name) => !isReserved(name)) }),
    missing,
    notices: [
      ...missing.map((name) => `the configuration refers to a secret that is not set in the environment: ${name}`),
      ...listing("these variables are ignored, because Meridian uses such names itself", ignored),
      ...listing("these secrets of secrets.required are not set in .dev.vars", declared.required.filter(isLacking)),
      ...listing("your code lacks these bindings in the local run; npx meridian wrangler dev has them", unprovided),
      ...listing(`routes with images need Cloudflare Images as ${IMAGES_BINDING}, so rename these bindings`, misnamed),
    ],
  };
}

const picked = <Value>(
  all: Readonly<Record<string, Value>>,
  isIncluded: (name: string) => boolean,
): Record<string, Value> => Object.fromEntries(Object.entries(all).filter(([name]) => isIncluded(name)));

/**
 * Keeps the emulated bindings that `isIncluded` accepts, and the team's own Durable Object classes. Undefined if none
 * is left.
 */
function only(emulated: Emulated, isIncluded: (name: string) => boolean): Emulated | undefined {
  const options = Object.entries(emulated.options).map(
    ([option, named]) => [option, picked(named, isIncluded)] as const,
  );
  const classes = picked(emulated.classes, (name) => !["Shard", "Hub", "Meter"].includes(name));
  const isEmpty = [classes, ...options.map(([, named]) => named)].every((named) => Object.keys(named).length === 0);
  return isEmpty ? undefined : { ...emulated, options: Object.fromEntries(options), classes };
}
