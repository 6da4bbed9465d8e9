// Bundles the script that every region runs: the edge, its Durable Objects and the control API, by path (the local
// launcher imports nothing of them). Deployments are built here too (`meridian build`), so the local run has the
// same script, under the same compatibility date and flags. **Decided: wrangler does not bundle.** Its bundle is half
// as large again, and each isolate has to parse it before it answers. It also wraps every function to keep its name,
// even those that are made for each request.

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { type BuildFailure, build, formatMessages, type Plugin, stop } from "esbuild";
import { isOwnSource, sourceOf, UnreadableSource } from "../../package/import-configuration.node.ts";
import { BUILT_DASHBOARD, IS_COMPILED, moduleFile } from "../../package/locations.node.ts";
import { DEFAULT_CONFIG, EXAMPLE_CONFIG } from "./configuration.node.ts";

/** The local entry; tests may use their own. */
export const LOCAL_ENTRY: string = moduleFile("edge/local/local.worker.ts");
export { COMPATIBILITY } from "../../package/wrangler-file.node.ts";

// Some packages call `require` for Node's built-in modules, which workerd has.
const BANNER = 'import { createRequire as __createRequire } from "node:module"; const require = __createRequire("/");';
const NODE_MODULES = "assert buffer crypto events fs http https net os path stream string_decoder url util zlib";

/** The installed package has the dashboard ready, and lacks what it is built from. */
const dashboard = async (): Promise<string> =>
  IS_COMPILED ? readFile(BUILT_DASHBOARD, "utf8") : (await import("../../dashboard/build.node.ts")).bundleDashboard();

/** The texts that the script imports as `meridian:NAME`. */
const texts = (configuration: string | undefined): Plugin => ({
  name: "texts",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^meridian:/ }, ({ path }) => ({ path, namespace: "text" }));
    onLoad({ filter: /:dashboard$/, namespace: "text" }, async () => ({
      contents: await dashboard(),
      loader: "text",
    }));
    onLoad({ filter: /:configuration$/, namespace: "text" }, () => ({
      contents: `export default ${JSON.stringify(configuration)}`,
    }));
  },
});

const JOINED_ENTRY = "meridian:entry";
const PUBLIC_ENTRY = "meridian/worker";

/** Provides an entry with the exports of both scripts. To the team's own, "meridian/worker" wraps `entry`. */
const joined = (entry: string, own: string): Plugin => ({
  name: "joined",
  setup({ onResolve, onLoad }) {
    const meridian = `
      import { forOwnCode, inFrontOf } from ${JSON.stringify(moduleFile("edge/own-code/own-worker.worker.ts"))};
      import meridian from ${JSON.stringify(entry)};
      export * from ${JSON.stringify(entry)};`;
    const imported = `${meridian}
      export default forOwnCode(meridian);`;
    const both = `${meridian}
      import imported from ${JSON.stringify(PUBLIC_ENTRY)};
      import own from ${JSON.stringify(own)};
      export * from ${JSON.stringify(own)};
      export default inFrontOf(meridian, imported, own);`;
    const filter = new RegExp(`^(${JOINED_ENTRY}|${PUBLIC_ENTRY})$`);
    onResolve({ filter }, ({ path }) => ({ path, namespace: "joined" }));
    onLoad({ filter, namespace: "joined" }, ({ path }) => ({
      contents: path === JOINED_ENTRY ? both : imported,
      resolveDir: dirname(own),
    }));
  },
});

/** The bundler, like Node, would take the team's files for UTF-8. */
export const decoding: Plugin = {
  name: "decoding",
  setup({ onLoad }) {
    onLoad({ filter: /\.[cm]?[jt]sx?$/, namespace: "file" }, ({ path }) => {
      try {
        return isOwnSource(path) ? { contents: sourceOf(path), loader: "default" } : undefined;
      } catch (error) {
        if (error instanceof UnreadableSource) return { errors: [{ text: error.message }] };
        throw error;
      }
    });
  },
};

const mapping: Plugin = {
  name: "mapping",
  setup: ({ initialOptions }) => void Object.assign(initialOptions, { sourcemap: "inline", sourcesContent: false }),
};

const MAP_BEGINS = "\n//# sourceMappingURL=data:application/json;base64,";

/** A script's code, and its source map in base64 if it has one. */
export function splitScript(script: string): { readonly code: string; readonly map?: string } {
  const at = script.lastIndexOf(MAP_BEGINS);
  return at < 0 ? { code: script } : { code: script.slice(0, at), map: script.slice(at + MAP_BEGINS.length) };
}

/** Where the team's own Worker is, if it has one. The example stands in for the project's own configuration. */
export const ownWorkerOf = (configFile: string): string =>
  resolve(dirname(configFile === EXAMPLE_CONFIG ? DEFAULT_CONFIG : configFile), "meridian.worker.ts");

/** Like `bundleWorker`, with the team's own Worker in front if there is one. `plugins` are used only then. */
export function bundleProject(
  entry: string,
  configFile: string | undefined,
  configuration?: string,
  plugins: readonly Plugin[] = [],
): Promise<string> {
  const own = configFile && ownWorkerOf(configFile);
  // Only a deployed script has its configuration in it.
  const local = configuration === undefined ? [mapping] : [];
  return own && existsSync(own)
    ? bundleWorker(JOINED_ENTRY, [...plugins, joined(entry, own), decoding, ...local], configuration)
    : bundleWorker(entry, [], configuration);
}

/** Like `bundleProject`, for a process that bundles nothing else. The bundler's own process would stay, with its memory. */
export const bundleAndStop: typeof bundleProject = (...what) => bundleProject(...what).finally(stop);

/**
 * Bundles `entry` into one ES module; nothing is written. `plugins` take precedence over the usual ones. Throws with
 * the bundler's own messages when the source does not build.
 */
export async function bundleWorker(
  entry: string,
  plugins: readonly Plugin[] = [],
  configuration?: string,
): Promise<string> {
  try {
    const result = await build({
      entryPoints: [entry],
      bundle: true,
      write: false,
      format: "esm",
      platform: "neutral",
      target: "es2024",
      mainFields: ["module", "main"],
      conditions: ["workerd", "worker"],
      external: ["node:*", "cloudflare:*", ...NODE_MODULES.split(" ")],
      plugins: [...plugins, texts(configuration)],
      banner: { js: BANNER },
      // Each isolate parses the script before it answers, so it is minified. Names are kept.
      minifyWhitespace: true,
      minifySyntax: true,
      logLevel: "silent",
    });
    return result.outputFiles[0]?.text ?? "";
  } catch (error) {
    const { errors } = error as BuildFailure;
    if (errors === undefined) throw error;
    throw new Error(`the Worker does not build:\n${(await formatMessages(errors, { kind: "error" })).join("")}`);
  }
}
