// Runs `wrangler deploy`, and reads its result from the records that wrangler writes for programs, never from its
// messages. New secrets are uploaded with the code, so a refused upload leaves none behind. They are on disk only while
// wrangler runs, in a folder that only the user can read.

import { appendFileSync, existsSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import * as z from "zod";
import { parseJson } from "../../../config/runtime/parse-json.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { runWrangler } from "../wrangler/wrangler.node.ts";

/**
 * The result of `wrangler deploy`. If the user declines one of wrangler's questions, the result is `failed` despite
 * exit code 0.
 */
export type UploadResult =
  | { readonly kind: "deployed"; readonly version: string; readonly targets: readonly string[] }
  | { readonly kind: "failed"; readonly code: unknown };

const deployedShape = z.object({ type: z.literal("deploy"), version_id: z.string(), targets: z.array(z.string()) });
const failedShape = z.object({ type: z.literal("command-failed"), code: z.unknown().optional() });

/** Deploys to this account. `words` are wrangler's options, and `file` is used instead of wrangler.toml. */
export async function upload(
  accountId: string,
  words: readonly string[],
  secrets: Readonly<Record<string, string>>,
  file?: string,
): Promise<UploadResult> {
  using folder = mkdtempDisposableSync(join(tmpdir(), "meridian-deploy-"));
  const [secretsFile, outputFile] = [join(folder.path, "secrets.json"), join(folder.path, "output.json")];
  const more = Object.keys(secrets).length === 0 ? [] : ["--secrets-file", secretsFile];
  writeFileSync(secretsFile, JSON.stringify(secrets), { mode: 0o600 });
  const variables = { CLOUDFLARE_ACCOUNT_ID: accountId, WRANGLER_OUTPUT_FILE_PATH: outputFile };
  const { code } = await runWrangler(["deploy", ...words, ...more], "show", variables, file);
  const output = existsSync(outputFile) ? readTextLeniently(outputFile) : "";
  passOn(output);
  const records = output.split("\n").map((line) => parseJson(line));
  const [deployed] = records.flatMap((record) => deployedShape.safeParse(record).data ?? []);
  if (code === 0 && deployed) return { kind: "deployed", version: deployed.version_id, targets: deployed.targets };
  return { kind: "failed", code: records.flatMap((record) => failedShape.safeParse(record).data ?? [])[0]?.code };
}

/** Copies wrangler's output records to the file or folder in which the user's CI expects them, if it has named one. */
function passOn(output: string): void {
  const { WRANGLER_OUTPUT_FILE_PATH: path, WRANGLER_OUTPUT_FILE_DIRECTORY: folder } = process.env;
  const file = path || (folder && join(folder, `wrangler-output-${Date.now()}.json`));
  if (!file) return;
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(file, output);
}
