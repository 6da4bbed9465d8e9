// Finds the environment and the variables with which wrangler would act, so that `deploy` checks the account that
// wrangler then changes. wrangler takes variables from its process, and else from `.env`, `.env.local`, `.env.NAME` and
// `.env.NAME.local` in its working folder, of which the last wins (its `loadDotEnv`). It reads the last two only for
// `--env NAME`. Meridian always names the configuration, so wrangler follows no redirect to another one.
// No message contains a value, except the environment's name.

import { normalizeProxyVariables } from "../../client/proxy.node.ts";
import { PROJECT } from "../../package/locations.node.ts";
import { dotenvFiles, readDotenv, type Variables } from "./dotenv.node.ts";

// Every command that acts on an account imports this file. Its own connections use the proxy that wrangler would, and
// an unusable one must stop it before it changes anything.
normalizeProxyVariables();

/** The variables that select the login, the account, the API and the Worker, and the place of wrangler's records. */
const SELECTING = [
  ...["API_TOKEN", "API_KEY", "EMAIL", "ACCOUNT_ID", "API_BASE_URL"].flatMap((name) => [
    `CLOUDFLARE_${name}`,
    `CF_${name}`,
  ]),
  "CLOUDFLARE_AUTH_PROFILE",
  "CLOUDFLARE_AUTH_USE_KEYRING",
  "CLOUDFLARE_COMPLIANCE_REGION",
  "WRANGLER_API_ENVIRONMENT",
  "WRANGLER_CI_MATCH_TAG",
  "WRANGLER_CI_OVERRIDE_NAME",
  "WRANGLER_OUTPUT_FILE_DIRECTORY",
  "WRANGLER_OUTPUT_FILE_PATH",
];

/** The environment and the variables that wrangler would use. */
export interface Selection {
  /** The selected environment; undefined for the main one. */
  readonly environment: string | undefined;
  /** The environment that `CLOUDFLARE_ENV` names. `--env` overrules it. */
  readonly named: string | undefined;
  /** The values of the `SELECTING` variables, from the process and the `.env` files. */
  readonly variables: Variables;
  /** The variables whose values differ between selecting the environment by `CLOUDFLARE_ENV` and by `--env`. */
  readonly ambiguous: readonly string[];
}

/** Finds what wrangler would act on. `option`: the value of `--env`, which is empty for the main environment. */
export function selectionFor(option: string | undefined, folder: string = PROJECT.folder): Selection {
  const named = readDotenv(folder, dotenvFiles(), ["CLOUDFLARE_ENV"]).CLOUDFLARE_ENV || undefined;
  const environment = (option ?? named) || undefined;
  const variables = readDotenv(folder, dotenvFiles(option), SELECTING);
  const withOption = readDotenv(folder, dotenvFiles(environment), SELECTING);
  return { environment, named, variables, ambiguous: SELECTING.filter((name) => variables[name] !== withOption[name]) };
}

/**
 * Copies the `SELECTING` variables from the `.env` files into this process, as wrangler does. Returns an error instead
 * if `CLOUDFLARE_ENV=NAME` and `--env NAME` would give different values, because the commands that `deploy` prints use
 * `--env`.
 */
export function adoptSelection(
  option: string | undefined,
  folder: string = PROJECT.folder,
  command = "deploy",
): string | undefined {
  const { environment, variables, ambiguous } = selectionFor(option, folder);
  if (ambiguous.length > 0) {
    const files = dotenvFiles(environment).slice(2).join(" or ");
    return (
      `CLOUDFLARE_ENV selects ${environment}, but wrangler reads ${ambiguous.join(" and ")} from ${files} only with ` +
      `the option:  npx meridian ${command} --env ${environment}`
    );
  }
  Object.assign(process.env, variables);
  return undefined;
}
