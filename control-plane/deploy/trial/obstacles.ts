// Finds the reasons why a project cannot have a trial. Pure. Invariant: a trial exposes nothing that the configuration
// protects. It has its own host, and none of the site's secrets, private bindings or code. So any setting that depends
// on those prevents a trial, even if it might be harmless. For example, a route with `match.hosts` may keep visitors
// from a more lenient route.

import { originConfigErrors } from "../../../config/deployment/origin-reach.ts";
import { originKind, type PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { originBinding } from "../../../config/schema/origin-binding.ts";
import type { Config, Origin, Route } from "../../../config/schema/schema.ts";
import { formatPath } from "../../../config/schema/schema-errors.ts";
import { sentSecrets } from "../../../config/schema/secrets.ts";
import { writtenActions } from "../../../config/schema/site-actions.ts";
import { isExampleOrigin } from "../../local/prepare/effective-config.ts";

const ON_WORKERS_DEV = { routes: [], controlHost: undefined, workersDev: true };

const lacks = (place: string, what: string): string => `${place} needs ${what}, which a trial lacks`;

/** The reasons against a trial, each with the setting that causes it; none if a trial is possible. */
export function obstacles(config: Config, settings: PlatformSettings): string[] {
  return [
    ...(settings.hasOwnWorker ? ["meridian.worker.ts may guard the site, and a trial runs no code of yours"] : []),
    ...sentSecrets(config).map(({ origin, secret }) => lacks(`origins.${origin}`, `the secret ${secret}`)),
    ...Object.entries(config.origins).flatMap(([name, origin]) => ofOrigin(name, origin, settings)),
    ...ofActions(config),
    ...ofHosts(config.routes),
  ];
}

/** Whether Cloudflare cannot reach an origin's address, such as a loopback one. That prevents staging too. */
export const hasUnreachableOrigin = (config: Config, settings: PlatformSettings): boolean =>
  Object.entries(config.origins).some(
    ([name, origin]) =>
      originKind(name, settings) === "server" && !isExampleOrigin(origin) && addressErrors(name, origin).length > 0,
  );

const addressErrors = (name: string, origin: Origin): string[] =>
  originConfigErrors(name, { ...origin, host: undefined }, "server", ON_WORKERS_DEV).map(
    ({ path, detail }) => `${path} ${detail}`,
  );

function ofOrigin(name: string, origin: Origin, settings: PlatformSettings): string[] {
  const kind = originKind(name, settings);
  if (kind === "worker" || isExampleOrigin(origin)) return [];
  if (kind !== "server") return [lacks(`origins.${name}`, `the binding ${originBinding(name)}`)];
  const errors = addressErrors(name, origin);
  if (errors.length > 0) return errors;
  const isSendable = [undefined, "client", new URL(origin.url).host].includes(origin.host?.toLowerCase());
  return isSendable ? [] : [lacks(`origins.${name}.host`, `the zone of ${origin.host}`)];
}

const ofActions = (config: Config): string[] =>
  writtenActions(config).flatMap(([{ password, signed, rateLimit }, ...place]) => {
    const needs = {
      password: password && `the secret ${password.secret}`,
      signed: signed && `the secret ${Object.values(signed.keys).join(" or ")}`,
      rateLimit: rateLimit?.binding && `the binding ${rateLimit.binding}`,
    };
    return Object.entries(needs).flatMap(([action, what]) => (what ? lacks(formatPath([...place, action]), what) : []));
  });

/**
 * Refuses routes with `match.hosts`. They would not match the trial's host, so a later route would take their requests.
 */
function ofHosts(routes: readonly Route[]): string[] {
  const limited = routes.filter(({ match }) => match.hosts !== undefined);
  if (limited.length === routes.length) return ["every route has match.hosts, so none would respond on a trial's host"];
  return limited.map(
    ({ name, match }) => `route ${name} has rules only for ${match.hosts?.join(", ")}, and a trial has another host`,
  );
}
