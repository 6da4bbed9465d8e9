// Installs the tarball in an empty folder. Prints the installed size, and the seconds from the end of the installation
// to the first hit: `init` for the example shop, then `up` with five regions and their distances. PORT moves the ports.

import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { createExampleOrigin } from "../../origin/example/server.node.ts";
import { Shop } from "../../origin/example/shop.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { isHit, makeScratch, Project, tarballIn } from "../package/project.node.ts";

const port = await freeFrontDoor(Number(process.env.PORT ?? 27_500));
const site = createExampleOrigin(new Shop()).listen(port + 30, "127.0.0.1");
const scratch = makeScratch();
const megabytes = (files: ReturnType<Project["installed"]>): string =>
  // Install scripts make hard links to programs.
  ([...new Map(files.map(([, { ino, size }]) => [ino, size])).values()].reduce((a, b) => a + b, 0) / 1e6).toFixed(1);
try {
  const project = new Project(join(scratch, "my site"));
  const tarball = await tarballIn(scratch);
  await project.run("npm install --prefix .", tarball);
  const installedAt = performance.now();
  const report = (step: string): void =>
    console.log(`${((performance.now() - installedAt) / 1000).toFixed(1)} s  ${step}`);
  await project.run(`npx meridian init http://127.0.0.1:${port + 30}`);
  report("init is done");
  await project.serving(`npx meridian up --port ${port}`, async () => {
    report("up is ready");
    for (let misses = 1; !(await isHit(`http://127.0.0.1:${port}/products/7`)); misses++) {
      if (misses === 10) throw new Error("ten requests gave no hit");
    }
    report("first hit");
  });
  const files = project.installed();
  const own = files.filter(([path]) => path.includes(join("node_modules", "meridian")));
  console.log(
    `tarball ${megabytes([[tarball, statSync(tarball)]])} MB, unpacked ${megabytes(own)} MB, with dependencies ${megabytes(files)} MB`,
  );
} finally {
  site.close();
  rmSync(scratch, { recursive: true, force: true });
}
