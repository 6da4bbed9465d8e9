// A site with a native module that loads only in the machine's own major version of Node, as better-sqlite3 does.
// `npm start -- PORT` starts it, and every page is the path of its Node.

import { requirePackages } from "../sites/debian.node.ts";
import type { Project } from "./project.node.ts";

const SERVER = `require("./native.node");
require("node:http")
  .createServer((_, response) => response.setHeader("Cache-Control", "public, max-age=600").end(process.execPath))
  .listen(Number(process.argv[2]), "127.0.0.1", () => console.log("Ready on", process.argv[2]));
`;

/** Adds the site to a project that has a package.json. */
export async function addNativeSite(project: Project): Promise<void> {
  await requirePackages(["gcc"]);
  // Node looks for a function with its own NODE_MODULE_VERSION in the name, so no headers are needed.
  const version = (await project.run("node -p process.versions.modules")).trim();
  project.write("native.c", `void node_register_module_v${version}(void) {}\n`);
  await project.run("gcc -shared -nostdlib -fPIC -o native.node native.c");
  project.write("server.cjs", SERVER);
  await project.run("npm pkg set", "scripts.start=node server.cjs");
}
