// Says which secrets a deployment lacks, and the commands that set them. Pure. A command names its environment, so it
// acts on the same Worker in any shell.

import { environmentOption, type PlatformSettings, sectionOf } from "../../../config/deployment/platform-settings.ts";
import { REQUIRED_SECRETS } from "../../../config/schema/secrets.ts";

/** A name that the team's own code reads, and the file on this machine that gives it a value. */
export interface LocalSecret {
  readonly name: string;
  readonly file: string;
}

const putCommand = (name: string, settings: PlatformSettings): string =>
  `npx meridian wrangler secret put ${name}${environmentOption(settings)}`;

export function describeLocalSecrets(secrets: readonly LocalSecret[], settings: PlatformSettings): string[] {
  if (secrets.length === 0) return [];
  return [
    ...secrets.map(
      ({ name, file }) =>
        `Your code reads ${name}, and ${file} is not deployed. Set it:  ${putCommand(name, settings)}`,
    ),
    `If a value is no secret, or is meant only for your machine, give the deployment's value in vars ${sectionOf(settings)}.`,
  ];
}

export function describeMissingSecrets(
  missing: readonly string[],
  settings: PlatformSettings,
  local: readonly LocalSecret[] = [],
): string[] {
  const { environment } = settings;
  const isOwn = (name: string): boolean => REQUIRED_SECRETS.some((own) => own === name);
  const ofCode = local.filter(({ name }) => missing.includes(name));
  const others = missing.filter((name) => !isOwn(name) && !ofCode.some((secret) => secret.name === name));
  return [
    `These secrets are not set${environment === undefined ? "" : ` in ${environment}`}: ${missing.join(", ")}.`,
    ...(missing.some(isOwn)
      ? [`Create the deployment's own:  npx meridian deploy --new-secrets${environmentOption(settings)}`]
      : []),
    ...others.map((name) => `Set the one that the configuration refers to:  ${putCommand(name, settings)}`),
    ...describeLocalSecrets(ofCode, settings),
  ];
}
