// The content security policy of the dashboard: it allows exactly the script and style that the page carries.

import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { inlineTexts, pagePolicy } from "../../../../control-plane/api/page/page-policy.web.ts";
import { Deployment } from "../deployment.ts";

test("inline scripts and styles are found as a browser sees them", () => {
  const html = `<STYLE media="all">\r\na{}</STYLE><script type="module">let a = "<b>";\r</script >
    <script src="x.js"></script><script></script>`;
  expect(inlineTexts(html, "script")).toEqual([`let a = "<b>";\n`, ""]);
  expect(inlineTexts(html, "style")).toEqual(["\na{}"]);
});

test("the policy of a page without scripts allows none", async () => {
  expect(await pagePolicy("<p>Tea</p>")).toContain("script-src 'none'");
});

test("the dashboard's policy allows its own script and style, and no other origin", async () => {
  const response = await (await Deployment.start()).request("/");
  expect(response.status).toBe(200);
  expect(response.headers.get("content-type")).toBe("text/html; charset=utf-8");
  const policy = response.headers.get("content-security-policy") ?? "";
  const hash = (text: string) => createHash("sha256").update(text).digest("base64");
  expect(policy).toContain(`script-src 'sha256-${hash("start()")}'`);
  expect(policy).toContain(`style-src 'sha256-${hash("body{}")}'`);
  expect(policy).toContain("default-src 'none'");
  expect(policy).toContain("connect-src 'self'");
  expect(policy).not.toMatch(/unsafe|\*|https?:/);
});
