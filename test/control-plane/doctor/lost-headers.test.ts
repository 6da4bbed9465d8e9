// `init`, and the check of origins that `doctor` and `deploy` share, against a server that relies on headers which
// Cloudflare keeps for its own cache.

import type { OutgoingHttpHeaders } from "node:http";
import { expect, it } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { register } from "../../../control-plane/cli/commands/init.node.ts";
import type { CheckResult } from "../../../control-plane/doctor/check-result.ts";
import { checkOrigins } from "../../../control-plane/doctor/origin-checks.ts";
import { ORIGIN_PAGES, originInfo } from "../../../control-plane/doctor/origin-info.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { runCommand } from "../cli/run-command.ts";

/** A site whose first page is a redirect away. Only its articles have `headers`, and each links to a further one. */
async function siteWith(headers: OutgoingHttpHeaders): Promise<{ readonly url: string; readonly requests: string[] }> {
  const requests: string[] = [];
  const server = await serve(({ url = "" }, response) => {
    requests.push(url);
    if (url === "/") return void response.writeHead(302, { location: "/en", "x-amz-bucket-region": "eu-west-1" }).end();
    response.writeHead(200, { "content-type": "text/html", ...(url.startsWith("/articles/") && headers) });
    response.end(`<a href="/logout">Bye</a><a href="/articles/${url.length}${url}">More</a>`);
  });
  return { url: server.url, requests };
}

const checked = async (url: string): Promise<CheckResult[]> =>
  checkOrigins(await originInfo({ shop: originSchema.parse({ url }) }));

const RELYING = { "cache-tag": "all,post-7", "surrogate-key": "all", "cloudflare-cdn-cache-control": "no-store" };
const SAFE = { ...RELYING, "surrogate-key": "all post-7", "meridian-cdn-cache-control": "no-store" };

it("init warns of each header that a deployment may lose, and still gives a configuration", async () => {
  const run = await runCommand(register, ["init", (await siteWith(RELYING)).url, "--print"]);
  expect(run).toMatchObject({ exit: 0, out: expect.stringContaining("defineConfig") });
  expect(run.err).toMatch(/warning: The site sends tags only in Cache-Tag \(such as "post-7"\).*Surrogate-Key/);
  expect(run.err).toMatch(/warning: The site sends Cloudflare-CDN-Cache-Control: no-store.*Meridian-CDN-Cache-Control/);
});

it("the check of origins finds such headers on linked pages, with few requests and without following actions", async () => {
  const { url, requests } = await siteWith(RELYING);
  expect(await checked(url)).toMatchObject([
    { check: "origin shop", severity: "ok" },
    { check: "origin shop tags", severity: "warning", detail: expect.stringContaining('"post-7"') },
    { check: "origin shop lifetime", severity: "warning", advice: expect.stringContaining("Meridian-CDN") },
  ]);
  expect(requests).toHaveLength(4 + ORIGIN_PAGES);
  expect(requests).not.toContain("/logout");
});

it("neither warns of a site that also sends headers which arrive", async () => {
  const { url } = await siteWith(SAFE);
  expect((await runCommand(register, ["init", url, "--print"])).err).not.toMatch(/Cache-Tag|Cloudflare/);
  expect(await checked(url)).toMatchObject([{ severity: "ok" }]);
});

it("names the region to which a bucket redirects", async () => {
  const { url } = await siteWith({});
  const s3 = { region: "us-east-1", accessKeyId: "KEY_ID", secretAccessKey: "KEY" };
  const results = checkOrigins(await originInfo({ media: originSchema.parse({ url, s3 }) }));
  expect(JSON.stringify(results)).toContain("the bucket redirects to the region eu-west-1");
});

it("says that it has not tried a bucket's key, and how to try it", async () => {
  const { url } = await siteWith({});
  const s3 = { region: "us-east-1", accessKeyId: "KEY_ID", secretAccessKey: "KEY" };
  expect(checkOrigins(await originInfo({ media: originSchema.parse({ url, s3 }) }))).toContainEqual(
    expect.objectContaining({
      check: "origin media key",
      skipped: true,
      detail: expect.stringMatching(/not tried.*403/),
    }),
  );
});
