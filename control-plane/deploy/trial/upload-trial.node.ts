// Builds a trial's two scripts, and uploads them with wrangler from a temporary folder. A binding needs a Worker that
// exists, and the two are bound to each other. So the control Worker is uploaded first without its binding, and again
// at the end. That first upload also lets wrangler register the account's workers.dev name, and reveals that name.

import { randomBytes } from "node:crypto";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  environmentsOf,
  type PlatformSettings,
  type ServiceBinding,
} from "../../../config/deployment/platform-settings.ts";
import { CONTROL_HOST_VARIABLE } from "../../../config/deployment/public-routes.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { deployedText } from "../../../config/version/compiled.ts";
import { bundleWorker, COMPATIBILITY } from "../../local/bundle/bundle.node.ts";
import { moduleFile } from "../../package/locations.node.ts";
import { type UploadResult, upload } from "../publish/upload.node.ts";
import { makeToken } from "../secrets/new-token.node.ts";
import { fileForLogin } from "../wrangler/wrangler.node.ts";
import { controlWorker, siteWorker, type TrialNames } from "./workers.ts";

export interface TrialUpload {
  readonly accountId: string;
  readonly isTemporary: boolean;
  readonly settings: Pick<PlatformSettings, "compliance_region">;
  readonly names: TrialNames;
  readonly input: ConfigInput;
  readonly services: readonly ServiceBinding[];
}

/** Uploads a trial. Returns undefined if wrangler has failed, which prints its own reason. */
export async function uploadTrial(trial: TrialUpload, say: (line: string) => void) {
  const { names, input, services } = trial;
  say(`Step 1 of 3: creating ${names.control}.`);
  const controlScript = await bundleWorker(moduleFile("edge/trial/control.worker.ts"));
  const first = await uploadWorker(trial, controlWorker(names), controlScript);
  const control = first.kind === "deployed" ? URL.parse(first.targets[0] ?? "")?.host : undefined;
  if (control === undefined) return undefined;
  const hosts = { control, site: names.site + control.slice(names.control.length) };

  say(`Step 2 of 3: creating ${names.site}.`);
  const configuration = deployedText(input, environmentsOf({ services, vars: { [CONTROL_HOST_VARIABLE]: control } }));
  const siteScript = await bundleWorker(moduleFile("edge/trial/site.worker.ts"), [], configuration);
  const { token, record } = makeToken({ name: "admin", scopes: ["admin"] });
  const secrets = { CLUSTER_KEY: randomBytes(32).toString("base64url"), API_TOKENS: JSON.stringify([record]) };
  const site = await uploadWorker(trial, siteWorker(names, hosts, services), siteScript, secrets);
  if (site.kind === "failed") return undefined;

  say("Step 3 of 3: connecting the two.");
  const last = await uploadWorker(trial, controlWorker(names, hosts), controlScript);
  return last.kind === "failed" ? undefined : { hosts, version: site.version, adminToken: token };
}

async function uploadWorker(
  { accountId, isTemporary, settings }: TrialUpload,
  worker: object,
  script: string,
  secrets: Readonly<Record<string, string>> = {},
): Promise<UploadResult> {
  // The temporary folder is beside the project's wrangler file, because wrangler chooses the login by folder, and
  // subfolders inherit it.
  using folder = mkdtempDisposableSync(join(dirname(fileForLogin()), ".meridian-trial-"));
  const file = join(folder.path, "wrangler.json");
  const common = {
    main: "worker.js",
    no_bundle: true,
    compatibility_date: COMPATIBILITY.date,
    compatibility_flags: COMPATIBILITY.flags,
    compliance_region: settings.compliance_region,
    workers_dev: true,
    preview_urls: false,
  };
  writeFileSync(join(folder.path, common.main), script);
  writeFileSync(file, JSON.stringify({ ...common, ...worker }));
  return await upload(accountId, ["--env", "", ...(isTemporary ? ["--temporary"] : [])], secrets, file);
}
