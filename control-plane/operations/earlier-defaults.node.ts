// Finds out whether the version in use has the defaults of an earlier release, and writes the notice of `up` and
// `status`. It only reads: the user decides whether a value was meant.

import { type EarlierDefault, earlierDefaultsIn } from "../../config/legacy/filled-versions.ts";
import { someOf } from "../../config/runtime/text/wording.ts";
import { COMPILED, type VersionId } from "../../config/runtime/version.ts";
import { ROUTES } from "../api/routes.ts";
import type { ApiClient, FailedCall } from "./client.node.ts";

/** The configuration version in use, and its settings that have an earlier release's default. */
export interface CheckedVersion {
  readonly version: VersionId;
  readonly settings: readonly EarlierDefault[];
}

/** The maximum number of routes that a line names. A site may have hundreds. */
const NAMED_ROUTES = 5;

/**
 * Finds an earlier release's defaults in the version in use. If `known` is for the same version, it is reused, because
 * a version never changes.
 */
export async function checkVersion(client: ApiClient, known?: CheckedVersion): Promise<CheckedVersion | FailedCall> {
  const state = await client.call(ROUTES.config, {});
  if (state.kind === "failed") return state;
  const { version } = state.value;
  if (version === known?.version) return known;
  if (version === COMPILED) return { version, settings: [] };
  const content = await client.call(ROUTES.version, { parameters: { id: version } });
  return content.kind === "failed" ? content : { version, settings: earlierDefaultsIn(content.value) };
}

/**
 * The notice about earlier defaults: the unsafe ones, the others, and the command that updates them. Empty if there are
 * none.
 */
export function earlierDefaultsLines({ version, settings }: CheckedVersion): string[] {
  if (settings.length === 0) return [];
  const written = ({ setting, value }: EarlierDefault): string => `${setting}: ${JSON.stringify(value)}`;
  const unsafe = settings.filter(({ risk }) => risk !== undefined);
  const others = settings.filter(({ risk }) => risk === undefined);
  return [
    `Version ${version} of the configuration was stored with the defaults of an earlier release.`,
    ...unsafe.map((one) => `Unsafe: ${written(one)} on ${routesText(one.names)}: ${one.risk}.`),
    ...(others.length === 0 ? [] : [`Outdated: ${others.map(written).join(", ")}.`]),
    "To get the present defaults, apply your file again: npx meridian config apply --canary none",
  ];
}

const routesText = (names: readonly string[]): string =>
  `the ${names.length === 1 ? "route" : "routes"} ${someOf(names.slice(0, NAMED_ROUTES), names.length)}`;
