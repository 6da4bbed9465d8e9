// Runs the bundler with the options that Meridian's code and a team's have in common. Nothing is written.

import { type BuildFailure, type BuildOptions, build, formatMessages } from "esbuild";

/** One ES module. */
export interface Built {
  readonly code: string;
  /** The source map in base64, if the options select an inline one. */
  readonly map?: string | undefined;
}

const MAP_BEGINS = "//# sourceMappingURL=data:application/json;base64,";

/** Returns a module's code with its source map inlined. */
export const withMap = ({ code, map }: Built): string => (map === undefined ? code : code + MAP_BEGINS + map);

/** Bundles `entry` in memory. Rejects with esbuild's messages on a build error. */
export async function runBundler(entry: string, options: BuildOptions): Promise<Built> {
  try {
    const result = await build({
      ...options,
      entryPoints: [entry],
      bundle: true,
      write: false,
      format: "esm",
      target: "es2024",
      supported: { "import-source": true },
      sourcesContent: false,
      // Each isolate parses the script before it responds, so it is minified. Names are preserved.
      minifyWhitespace: true,
      minifySyntax: true,
      logLevel: "silent",
    });
    const text = result.outputFiles[0]?.text ?? "";
    if (options.sourcemap !== "inline") return { code: text };
    const at = text.lastIndexOf(MAP_BEGINS);
    return { code: text.slice(0, at), map: text.slice(at + MAP_BEGINS.length) };
  } catch (error) {
    const { errors } = error as BuildFailure;
    if (errors === undefined) throw error;
    throw new Error(`the Worker does not build:\n${(await formatMessages(errors, { kind: "error" })).join("")}`);
  }
}
