// The local run's notice about headers that a deployment may not get.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { logLine } from "../../../../config/runtime/log-line.ts";
import { lossNotices } from "../../../../control-plane/local/supervision/loss-notices.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

test("each origin's loss is reported once, unless a binding leads to that origin", () => {
  const folder = temporaryFolder();
  const file = join(folder, "wrangler.toml");
  writeFileSync(file, '# binding = "ORIGIN_SHOP"\nservices = [{ binding = "ORIGIN_SHOP_API", service = "api" }]\n');
  const notices: string[] = [];
  const hear = lossNotices((text) => notices.push(text), file);
  for (const origin of ["shop", "shop-api", "shop", "blog"]) {
    hear({ level: "warn", message: logLine("lost", { origin, loss: { kind: "tags", example: "a" } }) });
  }
  hear({ level: "warn", message: logLine("a breaker changed", { origin: "other" }) });
  expect(notices).toEqual(
    ["shop", "blog"].map((name) => expect.stringContaining(`the origin "${name}" sends tags only in Cache-Tag`)),
  );
});
