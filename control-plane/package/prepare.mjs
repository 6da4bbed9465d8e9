// npm runs this after it has installed a clone's dependencies, and before it packs the clone, which it also does to
// install a git URL. It builds the package. Plain JavaScript, for any Node.

import "./require-node.mjs";

// Skips the build for `npx meridian` in a clone, which also runs this file but uses the sources.
if (process.env.npm_command !== "exec") await import("./build.node.ts");
