// Cloudflare turns on workerd's autogates whatever a Worker's compatibility date is, so `.ci/run` repeats some tests with
// WORKERD_ALL_AUTOGATES. Those runs would prove nothing if workerd ignored the variable, or Miniflare withheld it.

import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { expect, onTestFinished, test } from "vitest";
import { COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";

/** Reports the autogate that workerd keeps for its own tests. The others come and go. */
const SCRIPT = `
import unsafe from "workerd:unsafe";
export default { fetch: () => Response.json(unsafe.isTestAutogateEnabled()) };`;

const areRequested = process.env.WORKERD_ALL_AUTOGATES !== undefined;

test(`workerd runs ${areRequested ? "with" : "without"} its autogates`, async () => {
  const miniflare = new Miniflare(
    convertV4MiniflareOptions({
      modules: [{ type: "ESModule", path: "worker.js", contents: SCRIPT }],
      compatibilityDate: COMPATIBILITY.date,
      compatibilityFlags: ["unsafe_module"],
      cf: false,
    }),
  );
  onTestFinished(() => miniflare.dispose());
  expect(await (await fetch(await miniflare.ready)).json()).toBe(areRequested);
});
