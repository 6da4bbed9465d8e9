// Debian's Laravel, which marks every page private and gives every guest a session. It runs behind the configuration that
// `init` writes, and then its owner follows one round of advice, in the configuration and at the origin.

import { writeFile } from "node:fs/promises";
import { type APIResponse, request } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { followAdvice } from "./advice.node.ts";
import { workingCopy } from "./app.node.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { serve } from "./program.node.ts";

const PASSWORD = "only-for-this-test";
const PAGES = {
  "/": "Home",
  "/about": "About",
  "/products/1": "Product 1",
  "/products/2": "Product 2",
  "/products/3": "Product 3",
};
const GUESTS = 10;

const ports = await freePorts();
const direct = `http://127.0.0.1:${ports.site}`;
const folder = await workingCopy("laravel");
let cdn: Meridian;
let hitsBefore: number;

beforeAll(async () => {
  await requirePackages(["php-cli", "php-laravel-framework"]);
  const parameters = ["-S", `127.0.0.1:${ports.site}`, "shop.php"];
  return (await serve(ports.site, "php", parameters, { cwd: folder, env: { PASSWORD } })).stop;
});
beforeAll(async () => {
  cdn = await meridianBefore(direct, ports.cdn);
  hitsBefore = await visits();
  const advised = await followAdvice(cdn);
  cdn = advised.cdn;
  await writeFile(`${folder}/advice.json`, JSON.stringify(advised.changes));
});
afterAll(() => cdn?.stop());

/** A cookie jar with a browser's headers. The shop has no scripts, so Chromium would only add time. */
class Visitor {
  readonly responses: APIResponse[] = [];
  readonly #client = request.newContext({ baseURL: cdn.url, extraHTTPHeaders: navigationHeaders(), maxRedirects: 0 });
  #page = { path: "", token: "" };

  /** Follows redirects, and returns the page's heading. */
  async load(path: string, form?: Record<string, string>): Promise<string | undefined> {
    const response = await (await this.#client).fetch(path, form && { method: "POST", form });
    this.responses.push(response);
    const { location } = response.headers();
    if (location !== undefined) return this.load(location);
    expect(response.status(), path).toBe(200);
    const html = await response.text();
    this.#page = { path, token: /name="_token" value="(\w+)"/.exec(html)?.[1] ?? "" };
    return /<h1>(.*)<\/h1>/.exec(html)?.[1];
  }

  /** Loads a page, and sends its form with its token. */
  async send(path: string, values: Record<string, string>): Promise<string | undefined> {
    await this.load(path);
    return this.load(this.#page.path, { ...values, _token: this.#page.token });
  }

  /** The settings redirect to the login form and back. */
  async logIn(name: string): Promise<void> {
    expect(await this.send("/settings", { name, password: PASSWORD })).toBe(`Settings: ${name}`);
  }

  async readAllAs(name: string): Promise<void> {
    for (const [path, title] of Object.entries(PAGES)) expect(await this.load(path)).toBe(`${title}: ${name}`);
  }
}

/**
 * A member and ten guests read all pages, and three of the guests send a form. Returns the share of hits among all
 * requests. The shop has no static files, which would be hits without any advice.
 */
async function visits(): Promise<number> {
  const [ada, guests] = [new Visitor(), Array.from({ length: GUESTS }, () => new Visitor())];
  await ada.logIn("ada");
  await ada.readAllAs("ada");
  for (const guest of guests) await guest.readAllAs("a guest");
  for (const guest of guests.slice(0, 3))
    expect(await guest.send("/contact", { text: "Hello" })).toBe("Thanks: a guest");
  await ada.readAllAs("ada");
  const all = [ada, ...guests].flatMap(({ responses }) => responses);
  const hits = all.filter((response) => response.headers()["cache-status"]?.includes(";hit")).length;
  console.log(`${hits} of ${all.length} requests were hits`);
  return hits / all.length;
}

test("half of the requests become hits, everybody gets their own pages, and no form gets a 419", async () => {
  expect(hitsBefore).toBe(0);
  expect(await visits()).toBeGreaterThanOrEqual(0.5);
});

test("each page renews a member's session, and stays private for other caches", async () => {
  const bob = new Visitor();
  await bob.logIn("bob");
  await bob.readAllAs("bob");
  for (const response of bob.responses) {
    // Without the renewal, a member who keeps reading is logged out when the cookie expires.
    expect(response.headers(), response.url()).toMatchObject({
      "set-cookie": expect.stringMatching(/laravel_session=.*Max-Age=7\d{3};/),
      "cache-control": "no-cache, private",
    });
  }
  expect(await new Visitor().load("/settings")).toBe("Login: a guest");
});
