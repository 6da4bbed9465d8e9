// A trial's two Workers as wrangler's settings: their names, and their bindings. Pure. Nothing is inherited from
// wrangler.toml, so a trial has no route, schedule or data of production. It has no `limits` either, which need a paid plan.

import type { PlatformSettings, ServiceBinding } from "../../../config/deployment/platform-settings.ts";
import { CONTROL_HOST_VARIABLE } from "../../../config/deployment/public-routes.ts";
import { TRIAL_BINDING, TRIAL_VARIABLE } from "../../../config/deployment/trial.ts";
import { originBinding } from "../../../config/schema/origin-binding.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { isExampleOrigin } from "../../local/prepare/effective-config.ts";

/** The names of a trial's Workers, or their hosts. */
export type TrialNames = Readonly<Record<"site" | "control", string>>;

/** The maximum length of a DNS label. */
const MAX_NAME_LENGTH = 63;
const CLASSES = { SHARD: "Shard", HUB: "Hub", METER: "Meter" };

/** The names of the trial's Workers, given the name of the project's Worker. */
export function trialNames(project: string): TrialNames {
  const stem = project.slice(0, MAX_NAME_LENGTH - "-trial-control".length);
  return { site: `${stem}-trial`, control: `${stem}-trial-control` };
}

/**
 * The origins that are other Workers of the account: those that production binds, and those under the account's
 * `subdomain`, which a Worker cannot fetch (Cloudflare's error 1042).
 */
export const siblingBindings = (
  { origins }: Config,
  { services = [] }: PlatformSettings,
  subdomain: string | undefined,
): ServiceBinding[] =>
  Object.entries(origins).flatMap(([name, origin]) => {
    if (isExampleOrigin(origin)) return [];
    const binding = originBinding(name);
    const [service = "", ...parent] = new URL(origin.url).hostname.split(".");
    const isSibling = subdomain !== undefined && parent.join(".") === `${subdomain}.workers.dev`;
    return services.find((one) => one.binding === binding) ?? (isSibling ? { binding, service } : []);
  });

/** The service bindings from example origins to the example shop, which runs in the trial's control Worker. */
export const shopBindings = ({ origins }: Config, { control }: TrialNames): ServiceBinding[] =>
  Object.entries(origins)
    .filter(([, origin]) => isExampleOrigin(origin))
    .map(([name]) => ({ binding: originBinding(name), service: control, entrypoint: "ExampleShop" }));

/**
 * The control Worker's settings. Without `hosts`, they omit the binding to the site's Worker, which does not exist yet.
 */
export const controlWorker = (names: TrialNames, hosts?: TrialNames): object => ({
  name: names.control,
  version_metadata: { binding: TRIAL_BINDING },
  services: hosts === undefined ? [] : [{ binding: "MERIDIAN", service: names.site }],
});

/** The wrangler settings of the trial's site Worker. wrangler.toml explains them. */
export const siteWorker = (names: TrialNames, hosts: TrialNames, services: readonly ServiceBinding[]): object => ({
  name: names.site,
  vars: { [TRIAL_VARIABLE]: hosts.site, [CONTROL_HOST_VARIABLE]: hosts.control },
  services: [...services, { binding: TRIAL_BINDING, service: names.control }],
  durable_objects: { bindings: Object.entries(CLASSES).map(([name, class_name]) => ({ name, class_name })) },
  migrations: [{ tag: "v1", new_sqlite_classes: Object.values(CLASSES) }],
  version_metadata: { binding: "VERSION" },
  observability: { enabled: true, logs: { enabled: true, invocation_logs: false }, traces: { enabled: false } },
});
