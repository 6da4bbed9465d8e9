// The recipes of "Make your site faster" work where the guide says to paste them: in the text that `init` writes.
// The recipes are read from the guide, and the real `init` looks at a site on this machine.
// Invariant: neither recipe puts `sameForAll` on a page, because that breaks redirects by language and closed folders.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { explainCause } from "../../config/runtime/explain/causes.ts";
import type { Route } from "../../config/schema/schema.ts";
import { validate } from "../../config/schema/validate.ts";
import { settingWarnings } from "../../config/schema/warnings/warnings.ts";
import { register } from "../../control-plane/cli/commands/init.node.ts";
import { FILE_ENDINGS } from "../../control-plane/site/page-links.ts";
import { matchRoute } from "../../edge/route/match-route.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { readTree } from "../tidy/source-tree.ts";

const DAY = 86_400;
const GUIDE = "docs/guide/geography.md";

const guide = readTree(".md").find(({ path }) => path === GUIDE)?.text ?? "";
const section = /^## Make your site faster\n.*?(?=^## )/ms.exec(guide)?.[0] ?? "";
const [forFiles = "", forPictures = ""] = [...section.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code]) => code);
const forPages = /replace the line of `ttl` with `(.*?)`/.exec(section)?.[1] ?? "";

/** The further headers that a site sends for a path. */
type Site = (path: string) => Readonly<Record<string, string>>;

const ON_DISK = { etag: '"65920080-2a"', "last-modified": "Mon, 01 Jan 2024 00:00:00 GMT", "accept-ranges": "bytes" };
const fileServer: Site = () => ON_DISK;
const host =
  (cacheControl: string): Site =>
  () => ({ ...ON_DISK, "cache-control": cacheControl });
const application: Site = (path) => (path.endsWith(".png") ? { ...ON_DISK, "cache-control": "max-age=3600" } : {});

async function writtenFor(site: Site, flags: string): Promise<string> {
  const server = createServer(({ url = "/" }, response) => {
    response.writeHead(200, { "content-type": url.endsWith(".png") ? "image/png" : "text/html", ...site(url) });
    response.end('<a href="/tea.html"><img src="/images/logo.png">');
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const words = ["init", address, "--print", "--place=weur", ...flags.split(" ").filter(Boolean)];
  const { out, err, exit } = await runCommand(register, words);
  expect(exit, err).toBe(0);
  return out;
}

/** Matches the text of a route that `init` wrote, on one line or on several. */
const routeNamed = (name: string): RegExp =>
  new RegExp(`^ {4}\\{ name: "${name}".*\\n|^ {4}\\{\\n +name: "${name}",\\n[^]*?^ {4}\\},\\n`, "m");

const withStaticRecipe = (text: string): string =>
  text
    .replace(routeNamed("scripts"), "")
    .replace(routeNamed("files"), "")
    .replace(routeNamed("all"), (last) => forFiles + last.replace(/^ +ttl: .*/m, forPages));

const withFirstRoute = (text: string, route: string): string => text.replace("  routes: [\n", `$&${route}`);

const checked = (text: string) =>
  validate(new Function(text.replace(/^import .*$/m, "").replace("export default defineConfig", "return"))());

/** Checks that a file is valid and gets no warning, and returns a function that finds a path's route. */
function routerOf(text: string): (path: string) => Route {
  const result = checked(text);
  if (result.kind === "invalid") return expect.unreachable(JSON.stringify(result.errors));
  expect(settingWarnings(result.config)).toEqual([]);
  return (path) => matchRoute(result.config.routes, { host: "a.test", method: "GET", path }) as Route;
}

describe("the recipe for a static site", () => {
  test.each([
    ["a file server", fileServer, "--cache-pages"],
    ["a file server, after two yeses", fileServer, "--cache-pages --cache-longer"],
    ["a file server with editors", fileServer, "--cache-pages --editors /admin"],
    ["a host that sends max-age=0", host("public, max-age=0, must-revalidate"), "--cache-pages"],
    ["a host that sends a TTL", host("max-age=600"), "--cache-pages"],
  ])("gives a day to the pages and files of %s, and sameForAll only to files", async (_, site, flags) => {
    const written = await writtenFor(site, flags);
    const [routeBefore, routeAfter] = [routerOf(written), routerOf(withStaticRecipe(written))];
    for (const ending of FILE_ENDINGS) {
      const shared = { sameForAll: true, warmRegions: "files", resetAge: true, ttl: { assetSeconds: DAY } };
      expect(routeAfter(`/a.${ending}`)).toMatchObject(shared);
    }
    for (const path of ["/", "/tea.html", "/blog/tea/"]) {
      const { sameForAll, warmRegions, ttl, key } = routeAfter(path);
      expect([sameForAll, warmRegions, ttl.pageSeconds]).toEqual([undefined, "files", DAY]);
      // A page with a stale window is not copied to other regions.
      expect(ttl.pageStaleSeconds).toBeUndefined();
      expect([routeAfter(path).edgeLeaseSeconds, routeAfter("/a.css").edgeLeaseSeconds]).toEqual([60, 60]);
      expect(key).toEqual(routeBefore(path).key);
    }
    expect(routeAfter("/admin").mode).toBe(routeBefore("/admin").mode);
  });

  test("leaves a closed folder its files", async () => {
    const actions = '{ access: { allow: { addresses: ["192.0.2.0/24"] } } }';
    const office = `{ name: "office", match: { paths: ["/office/*"] }, origin: "site", actions: ${actions} },\n`;
    const written = withFirstRoute(await writtenFor(fileServer, "--cache-pages"), office);
    expect(routerOf(withStaticRecipe(written))("/office/plan.png").name).toBe("office");
  });
});

describe("the recipe for an application", () => {
  test.each(["", "--cache-pages"])("changes only the route of the pictures, after init %s", async (flags) => {
    const written = await writtenFor(application, flags);
    const [routeBefore, routeAfter] = [routerOf(written), routerOf(withFirstRoute(written, forPictures))];
    const { sameForAll, warmRegions, ttl } = routeAfter("/images/logo.png");
    expect([sameForAll, warmRegions]).toEqual([true, "files"]);
    expect([ttl.assetSeconds, ttl.fileSeconds, ttl.defaultSeconds, ttl.edgeSeconds].filter(Boolean)).toEqual([]);
    for (const path of ["/", "/account", "/uploads/scan.png"]) expect(routeAfter(path)).toEqual(routeBefore(path));
  });

  test("is refused where it would lift the last route's guard", async () => {
    const guard = 'actions: { access: { allow: { addresses: ["192.0.2.0/24"] } } },';
    const closed = (await writtenFor(application, "")).replace('name: "all",', `$& ${guard}`);
    expect(checked(closed).kind).not.toBe("invalid");
    expect(checked(withFirstRoute(closed, forPictures)).kind).toBe("invalid");
  });
});

test("the advice for misses that the shield served names a section of the guide", () => {
  const [, heading, page] = /"(.+)" in (\S+\.md)/.exec(explainCause("at-shield").advice ?? "") ?? [];
  expect(page).toBe(GUIDE);
  expect(guide).toContain(`\n## ${heading}\n`);
});
