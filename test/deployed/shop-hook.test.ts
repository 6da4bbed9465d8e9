// The manual's hook for a program that cannot be edited, in the deployed script on virtual time. The origin imitates a
// shop that gives each guest a session. test/sites has the same hook before real Tomcat.

import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { SlowSite } from "./slow-site.node.ts";

const start = await scriptOf(
  undefined,
  `export { hasFormToken } from "./edge/own-code/form-token.worker.ts";
   export { inFrontOf } from "./edge/own-code/own-worker.worker.ts";`,
);

const blocks = readFileSync(`${ROOT}docs/reference/own-code.md`, "utf8").split(/^```\w*$/m);
const hookText = stripTypeScriptTypes(blocks.find((block) => block.includes("const FOR_ALL")))
  .replace(/^import .*$/m, "")
  .replace("export default", "return");

function withHook(around) {
  const script = start(around);
  script.inFrontOf({}, {}, new Function("hasFormToken", hookText)(script.hasFormToken), { waitUntil: () => undefined });
  return script;
}

/** A shop whose page is its link to the cart. A request belongs to the session in its URL, or else starts a new one. */
function startShop(cartLink: (id: string) => string) {
  const carts = new Map<string, string[]>();
  function pageAt(_path, { url }) {
    const known = /9F86D081884C7D65\d+/.exec(url)?.[0];
    const id = known ?? `9F86D081884C7D65${1_000 + carts.size}`;
    const cart = [...(carts.get(id) ?? []), ...new URL(url).searchParams.getAll("order")];
    carts.set(id, cart);
    const isCart = url.includes("/cart");
    const headers = {
      "content-type": isCart ? "text/plain" : "text/html",
      ...(known === undefined && { "set-cookie": `OCSESSID=${id}; Path=/` }),
    };
    const body = isCart ? cart.join() : `<a href="${cartLink(id)}">Cart</a>`;
    return { cacheControl: "no-store", takes: 200, headers, body };
  }
  return SlowSite.start(withHook, { route: { bypassCookies: ["OCSESSID"] }, pageAt });
}

/** Six guests open the page. Then each follows its link to the cart, and orders a tea of their own. */
async function sixGuests(site: SlowSite, apart: number) {
  const pages = await site.until(site.visits(6, apart, () => ({ headers: { "accept-encoding": "identity" } })));
  const links = pages.map(({ text }) => new URL(/href="(.*)"/.exec(text)[1], "https://site.test"));
  const orderOf = (guest: number) => {
    links[guest].searchParams.set("order", `tea-${guest}`);
    return { path: links[guest].pathname + links[guest].search };
  };
  const carts = await site.until(site.visits(6, 1_000, orderOf));
  return { carts: carts.map(({ text }) => text), hits: pages.filter((one) => one.cacheStatus.includes(";hit")).length };
}

const OWN_CARTS = ["tea-0", "tea-1", "tea-2", "tea-3", "tea-4", "tea-5"];

test.for([
  ["Tomcat's links", 1_000, (id) => `/cart;jsessionid=${id}`],
  ["absolute links", 1_000, (id) => `https://site.test/cart?osCsid=${id}`],
  ["absolute links", 0, (id) => `https://site.test/cart?osCsid=${id}`],
])("with the session in %s, guests who come %i ms apart keep their own carts", async ([, apart, cartLink]) => {
  expect(await sixGuests(await startShop(cartLink), apart)).toEqual({ carts: OWN_CARTS, hits: 0 });
});

test("with the session only in a cookie, guests share the page and keep their own carts", async () => {
  expect(await sixGuests(await startShop(() => "/cart"), 1_000)).toEqual({ carts: OWN_CARTS, hits: 5 });
});
