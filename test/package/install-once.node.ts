// Packs the checkout and installs the tarball once for all tests of the package, without install scripts. Each test
// works in a copy of that installation (`Project.copyFrom`). Packing rebuilds dist/, so two tests cannot pack at once.

import { rmSync } from "node:fs";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { makeScratch, Project, tarballIn } from "./project.node.ts";

declare module "vitest" {
  interface ProvidedContext {
    tarball: string;
    /** A folder that was empty before the tarball was installed in it. */
    installation: string;
  }
}

/** The global setup of vitest. Returns its teardown. */
export async function setup(tests: TestProject): Promise<() => void> {
  const scratch = makeScratch();
  const remove = (): void => rmSync(scratch, { recursive: true, force: true });
  try {
    const [tarball, project] = [await tarballIn(scratch), new Project(join(scratch, "first install"))];
    await project.run("npm install --prefix . --ignore-scripts", tarball);
    tests.provide("tarball", tarball);
    tests.provide("installation", project.folder);
    return remove;
  } catch (error) {
    remove();
    throw error;
  }
}
