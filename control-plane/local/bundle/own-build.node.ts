// Builds a team's meridian.worker.ts with its imports, but without Meridian: bundle.node.ts joins the two. So no
// setting for the team's code changes Meridian's, and the result can be searched for what the team has written. Neither
// comments nor the project's location affect the built code.

import { hash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { type Plugin, transform } from "esbuild";
import type { BuildSettings } from "../../../config/deployment/platform-settings.ts";
import { isOwnSource, sourceOf, UnreadableSource } from "../../package/import-configuration.node.ts";
import { type WasmModules, wranglerRules } from "./build-rules.node.ts";
import { type Built, runBundler } from "./bundler.node.ts";
import { type OwnDecoder, ownDecoder } from "./own-decoder.ts";

export interface OwnBuild extends Built {
  readonly wasm: WasmModules;
  readonly decoder: OwnDecoder | undefined;
}

/**
 * A plugin that decodes the team's source files, which the bundler would assume to be UTF-8. It adds their texts to
 * `sources`.
 */
const decoding = (sources: Map<string, string>): Plugin => ({
  name: "decoding",
  setup({ onLoad }) {
    onLoad({ filter: /\.[cm]?[jt]sx?$/, namespace: "file" }, ({ path }) => {
      if (!isOwnSource(path)) return undefined;
      try {
        const contents = sourceOf(path);
        sources.set(path, contents);
        return { contents, loader: "default" };
      } catch (error) {
        if (error instanceof UnreadableSource) return { errors: [{ text: error.message }] };
        throw error;
      }
    });
  },
});

const withoutMeridian: Plugin = {
  name: "without-meridian",
  setup: ({ onResolve }) => onResolve({ filter: /^meridian(?:[/:]|$)/ }, () => ({ external: true })),
};

/** Builds the code in `ownFile`. `plugins` run before the built-in ones. Rejects on a build error. */
export async function buildOwnCode(
  ownFile: string,
  settings: BuildSettings = {},
  plugins: readonly Plugin[] = [],
): Promise<OwnBuild> {
  const [wasm, sources]: [WasmModules, Map<string, string>] = [{}, new Map()];
  const rules = wranglerRules(settings, wasm);
  const built = await runBundler(ownFile, {
    ...rules,
    absWorkingDir: dirname(ownFile),
    external: ["cloudflare:*"],
    legalComments: "none",
    sourcemap: "inline",
    plugins: [...plugins, withoutMeridian, ...rules.plugins, decoding(sources)],
  });
  return { ...built, wasm, decoder: ownDecoder(sources) };
}

/**
 * Returns the code with its functions and variables renamed, so that a search for a name finds only properties and
 * strings.
 */
export const minified = async ({ code }: Built): Promise<string> =>
  (await transform(code, { format: "esm", minify: true })).code;

/**
 * Returns the digest of the team's code if it has a `fetchOrigin` hook, whose responses are cached; otherwise
 * undefined. The code is searched and not run, so any property of that name counts as the hook.
 */
export const digestOfHook = async (built: Built): Promise<string | undefined> =>
  built.code.includes("fetchOrigin") && /\bfetchOrigin\b/.test(await minified(built))
    ? hash("sha256", built.code)
    : undefined;

/** Builds the code in `ownFile` and returns its `digestOfHook`; undefined if the file does not exist. Never rejects. */
export async function hookDigest(ownFile: string, settings?: BuildSettings): Promise<string | undefined> {
  if (!existsSync(ownFile)) return undefined;
  // A failed build gets a random digest, which matches no earlier one. The later build of the whole script reports the
  // error, unless it was fixed meanwhile.
  // `keepNames` is off, as it was for the digests that earlier releases recorded.
  return buildOwnCode(ownFile, { ...settings, keepNames: false }).then(digestOfHook, () => randomUUID());
}

/** Combines the digest of the `fetchOrigin` hook with the team's variables, whose order does not matter. */
export const withVariables = (
  digest: string | undefined,
  variables: Readonly<Record<string, unknown>>,
): string | undefined =>
  digest && hash("sha256", JSON.stringify([digest, Object.entries(variables).sort(([a], [b]) => (a < b ? -1 : 1))]));
