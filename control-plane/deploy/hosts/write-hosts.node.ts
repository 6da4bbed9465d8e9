// Writes the hosts that the user has accepted into wrangler's file and the configuration. Each new text is first read
// from a copy beside its file, by the reader that a deployment uses. Either all is written or nothing is.
// A configuration that computes its object cannot be edited, so wrangler's file then gets the control host as a variable.

import { randomUUID } from "node:crypto";
import { accessSync, constants, rmSync, writeFileSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { ingressOf, publicRoutes, sectionOf } from "../../../config/deployment/platform-settings.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { encodingOf } from "../../input/decode-text.web.ts";
import { readBytes } from "../../input/read-text.node.ts";
import { replaceFile } from "../../input/replace-file.node.ts";
import { loadConfiguration } from "../../local/prepare/configuration.node.ts";
import { PROJECT, shown } from "../../package/locations.node.ts";
import { wranglerFile } from "../../package/wrangler-file.node.ts";
import { readSettings } from "../wrangler/read-settings.node.ts";
import {
  configurationWithControlHost,
  type HostSettings,
  jsonWithHosts,
  tomlLines,
  tomlWithHosts,
  writtenRoute,
} from "./host-edits.ts";
import type { HostProposal, Project } from "./host-proposal.ts";

/** The written files and the resulting configuration, or instructions for editing the files by hand. */
export type WrittenHosts =
  | { readonly kind: "written"; readonly files: readonly string[]; readonly config: Config }
  | { readonly kind: "unwritten"; readonly lines: readonly string[] };

/** Returns a file's edited bytes; undefined unless the file is writable and `isRight` accepts an edited copy. */
async function checkedEdit(
  file: string,
  edit: (text: string) => string | undefined,
  isRight: (copy: string) => boolean | Promise<boolean>,
): Promise<Uint8Array | undefined> {
  const copy = join(dirname(file), `.meridian-${randomUUID()}${extname(file)}`);
  try {
    accessSync(file, constants.W_OK);
    const bytes = editedBytes(file, edit);
    if (bytes === undefined) return undefined;
    writeFileSync(copy, bytes, { mode: 0o600 });
    return (await isRight(copy)) ? bytes : undefined;
  } catch {
    // The file is read-only, or the edit has made it invalid. The user is told what to write instead.
    return undefined;
  } finally {
    rmSync(copy, { force: true });
  }
}

/** Writes the hosts for the environment of `settings`. */
export async function writeHosts(
  { routes, controlHost, accountId }: Pick<HostProposal, "routes" | "controlHost"> & Pick<HostSettings, "accountId">,
  { config, settings }: Project,
  files: Readonly<Record<"wrangler" | "configuration", string>> = {
    wrangler: wranglerFile(),
    configuration: PROJECT.configuration,
  },
): Promise<WrittenHosts> {
  const { environment } = settings;
  const isNamed = ingressOf(settings, config).controlHost === controlHost;
  const withHost = { ...config, controlHost };
  const configuration =
    isNamed || environment !== undefined
      ? undefined
      : await checkedEdit(
          files.configuration,
          (text) => configurationWithControlHost(text, controlHost),
          async (copy) => {
            const loaded = await loadConfiguration(copy);
            return loaded.kind === "loaded" && isDeepStrictEqual(loaded.config, withHost);
          },
        );
  const after = configuration === undefined ? config : withHost;
  const hosts = { routes, accountId, controlVariable: isNamed || configuration ? undefined : controlHost };
  const wrangler = await checkedEdit(
    files.wrangler,
    (text) => (files.wrangler.endsWith(".toml") ? tomlWithHosts(text, environment, hosts) : jsonWithHosts(text, hosts)),
    (copy) => {
      const read = readSettings(environment, copy);
      const found = [
        publicRoutes(read).map(writtenRoute),
        read.workers_dev,
        read.account_id,
        ingressOf(read, after).controlHost,
      ];
      return isDeepStrictEqual(found, [routes.map(writtenRoute), false, accountId ?? settings.account_id, controlHost]);
    },
  );
  if (wrangler === undefined) {
    const lines = tomlLines({ ...hosts, controlVariable: isNamed ? undefined : controlHost }).map(
      (line) => `  ${line}`,
    );
    return {
      kind: "unwritten",
      lines: [`The hosts could not be added. Write these settings ${sectionOf(settings)}:`, ...lines],
    };
  }
  if (configuration !== undefined) replaceFile(files.configuration, configuration);
  replaceFile(files.wrangler, wrangler);
  return {
    kind: "written",
    config: after,
    files: [files.wrangler, ...(configuration ? [files.configuration] : [])].map(shown),
  };
}

/**
 * The file's bytes after the edit, in the encoding that it has; undefined if the edit gives up. The edit sees the byte
 * order mark and the line ends as they are, so the rest keeps its bytes. Writes nothing. Throws the system's error.
 */
export function editedBytes(path: string, edit: (text: string) => string | undefined): Uint8Array | undefined {
  const bytes = readBytes(path);
  const encoding = encodingOf(bytes);
  const text = edit(new TextDecoder(encoding, { ignoreBOM: true, fatal: true }).decode(bytes));
  if (text === undefined) return undefined;
  const edited = Buffer.from(text, encoding === "utf-8" ? "utf8" : "utf16le");
  return encoding === "utf-16be" ? edited.swap16() : edited;
}
