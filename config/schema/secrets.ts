// The secrets that a configuration refers to: it contains only their names in the environment, never a secret itself.
// In production they are set with `wrangler secret put NAME`; a local run takes them from the launcher's own
// environment.

import type { Config } from "./schema.ts";
import { writtenActions } from "./site-actions.ts";

/** A secret that requests to an origin contain. */
export interface SentSecret {
  /** The origin's name in the configuration. */
  readonly origin: string;
  readonly secret: string;
  /**
   * The secret's recipient: the origin's URL, plus its `host` setting if any, because many sites may share an address.
   */
  readonly to: string;
}

/** Which secrets are sent where. Keys of signed URLs never leave the Worker. */
export const sentSecrets = ({ origins }: Pick<Config, "origins">): SentSecret[] =>
  Object.entries(origins).flatMap(([origin, { url, host, secretHeader, s3 }]) =>
    [secretHeader?.secret, s3?.accessKeyId, s3?.secretAccessKey, s3?.sessionToken].flatMap((secret) =>
      secret === undefined ? [] : [{ origin, secret, to: host === undefined ? url : `${url} (${host})` }],
    ),
  );

/**
 * Every secret that the configuration names, each once: headers for origins and for receivers of telemetry, keys of
 * signed URLs, and passwords.
 */
export function secretNames(config: Config): string[] {
  const ofOrigins = sentSecrets(config).map(({ secret }) => secret);
  const ofRoutes = config.routes.flatMap(({ actions }) => Object.values(actions?.signed?.keys ?? {}));
  const passwords = writtenActions(config).flatMap(([{ password }]) => password?.secret ?? []);
  const ofReceivers = Object.values(config.telemetry).flatMap((receiver) => receiver?.secretHeader?.secret ?? []);
  return [...new Set([...ofOrigins, ...ofRoutes, ...passwords, ...ofReceivers])];
}

/** Secrets that every deployment needs. */
export const REQUIRED_SECRETS = ["CLUSTER_KEY", "API_TOKENS"] as const;

/** The secrets that a deployment of this configuration needs: its own, then those that the configuration names. */
export const secretsNeeded = (config: Config): string[] => [...new Set([...REQUIRED_SECRETS, ...secretNames(config)])];
