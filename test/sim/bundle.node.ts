// The simulator and the production code as one script, which loads several times faster than their modules. Each call
// of the result evaluates the script again, so no state passes from one mutant to the next. Nothing on disk changes,
// and the script without mutants has the production code as it is.

import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { compileFunction } from "node:vm";
import { build, type Plugin } from "esbuild";
import { MUTANTS, MUTATIONS } from "./mutants.ts";
import { SWITCH, withSwitches } from "./mutate.ts";
import type * as simulator from "./simulator.ts";
import { allTags, sourceOf } from "./tags.node.ts";

/** The exports of one evaluation of the script. */
export type Simulator = typeof simulator;

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** Puts every mutant beside the code that it replaces. */
export const switches: Plugin = {
  name: "mutants",
  setup({ onLoad }) {
    const tagsOfFile = Map.groupBy(allTags(), ({ file }) => `${ROOT}${file}`);
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const tags = tagsOfFile.get(path);
      return tags && { contents: withSwitches(sourceOf(path.slice(ROOT.length)), tags, MUTATIONS), loader: "ts" };
    });
  },
};

async function compile(plugins: Plugin[]): Promise<(mutant?: string) => Simulator> {
  const { outputFiles } = await build({
    entryPoints: [`${ROOT}test/sim/simulator.ts`],
    bundle: true,
    write: false,
    format: "cjs",
    platform: "node",
    plugins,
  });
  const code = `"use strict";${outputFiles[0]?.text}`;
  const run = compileFunction(code, ["module", "require", SWITCH], { filename: "simulator" });
  return (mutant) => {
    const module = { exports: {} };
    run(module, createRequire(import.meta.url), mutant);
    return module.exports as Simulator;
  };
}

let plain: Promise<Simulator> | undefined;
let withMutants: ReturnType<typeof compile> | undefined;

/** The simulator, with this mutant in the production code if one is named. Rejects if no mutant has that name. */
export async function simulatorWith(mutant: string | undefined): Promise<Simulator> {
  if (mutant === undefined) {
    plain ??= compile([]).then((evaluate) => evaluate());
    return plain;
  }
  if (!MUTANTS.some(({ name }) => name === mutant)) throw new Error(`no mutant is called ${mutant}`);
  withMutants ??= compile([switches]);
  return (await withMutants)(mutant);
}
