// Bundles the regions' script, and notes the team's files that it is made from: meridian.worker.ts and its imports,
// whether they exist or not. Installed packages and Meridian's own code are left out.

import { resolve } from "node:path";
import type { Plugin } from "esbuild";
import { isOwnSource } from "../../package/import-configuration.node.ts";
import { moduleFile } from "../../package/locations.node.ts";
import { type BundleOptions, bundleAndStop, LOCAL_ENTRY, ownWorkerOf, type Script } from "../bundle/bundle.node.ts";
import { type Stamps, stamp } from "./stamps.node.ts";

const EXTENSIONS = [".tsx", ".ts", ".jsx", ".js", ".json"];

/** The files that the bundler tries for an import. */
const candidates = (path: string): string[] => [
  path,
  ...[path.replace(/\.js$/, ""), resolve(path, "index")].flatMap((base) => EXTENSIONS.map((end) => base + end)),
];

const stamping = (stamps: Stamps): Plugin => ({
  name: "stamping",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\./ }, ({ path, importer, resolveDir }) => {
      if (stamps.has(importer))
        candidates(resolve(resolveDir, path.replace(/\?.*/, ""))).some((file) => stamp(stamps, file));
      return undefined;
    });
    // Also watches files that are imported by an alias, or from another workspace.
    onLoad({ filter: /./, namespace: "file" }, ({ path }) => {
      if (isOwnSource(path) && !path.startsWith(moduleFile(""))) stamp(stamps, path);
      return undefined;
    });
  },
});

/** Bundles the regions' script. Even if that fails, `stamps` then lists exactly the team's source files to watch. */
export function bundleSource(configFile: string, stamps: Stamps, options?: BundleOptions): Promise<Script> {
  stamps.clear();
  stamp(stamps, ownWorkerOf(configFile));
  return bundleAndStop(LOCAL_ENTRY, configFile, { ...options, plugins: [stamping(stamps)] });
}
