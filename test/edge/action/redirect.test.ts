// The targets of redirects and rewrites: patterns, captured text, queries, hosts and schemes. A client never determines
// the host.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { actionsSchema } from "../../../config/schema/action-schema.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import { redirectOf, redirectRules } from "../../../edge/action/redirect.ts";
import { clientPath, originPath } from "../../../edge/request/rewrite.ts";

const rules = (redirect: object) => {
  const parsed = actionsSchema.parse({ redirect }).redirect;
  if (parsed === undefined) throw new Error("no rules");
  return redirectRules(parsed);
};
const go = (redirect: object, url: string, method = "GET", secure: "yes" | "no" | "unknown" = "yes") => {
  const found = redirectOf(rules(redirect), { url, method, secure });
  return found && `${found.status} ${found.location}`;
};
const paths = (...list: object[]) => ({ paths: list });

describe("paths", () => {
  const MOVED = paths(
    { from: "/old", to: "/new", status: 301 },
    { from: "/old/*", to: "/new/*", status: 308 },
    { from: "/shop/*", to: "https://shop.example/*", query: "drop" },
    { from: "/gone/*", to: "/", status: 303 },
    { from: "/café/*", to: "/caffè/*", status: 307 },
  );
  test.each([
    ["/old", "301 https://h.example/new"],
    ["/old?a=1", "301 https://h.example/new?a=1"],
    ["/old/", "308 https://h.example/new/"],
    ["/old/a/b?c=%2F", "308 https://h.example/new/a/b?c=%2F"],
    ["/older", undefined],
    ["/shop/a?b=1", "302 https://shop.example/a"],
    ["/shop//evil.example", "302 https://shop.example//evil.example"],
    ["/gone/a/b", "303 https://h.example/"],
    ["/caf%C3%A9/x", "307 https://h.example/caff%C3%A8/x"],
    ["/", undefined],
  ])("%s: %s", (path, expected) => {
    expect(go(MOVED, `https://h.example${path}`)).toBe(expected);
  });

  test.each([
    ["/b?c=1", "/a/", "https://h.example/b?c=1"],
    ["/b?c=1#d", "/a/?e=$&f=%23", "https://h.example/b?c=1&e=$&f=%23#d"],
    ["/b/#d?e", "/a/?c=1", "https://h.example/b/?c=1#d?e"],
    ["/b?", "/a/?c=1", "https://h.example/b?c=1"],
    ["/b/*?c=1", "/a/x%3Fy%23%0D%0A", "https://h.example/b/x%3Fy%23%0D%0A?c=1"],
    ["/b?q=<é>&s=%7e#茶", "/a/", "https://h.example/b?q=%3C%C3%A9%3E&s=%7e#%E8%8C%B6"],
    ["https://shop.example", "/a/.evil.example?@b", "https://shop.example/?@b"],
    ["https://shop.example:8443?next=/b#c", "/a/", "https://shop.example:8443/?next=/b#c"],
  ])("the target %s leads from %s to %s", (to, path, location) => {
    expect(go(paths({ from: "/a/*", to }), `https://h.example${path}`)).toBe(`302 ${location}`);
  });

  test("dropping the visitor's query keeps the target's", () => {
    const rule = { from: "/a", to: "/b?c=1", query: "drop" };
    expect(go(paths(rule), "https://h.example/a?d=2")).toBe("302 https://h.example/b?c=1");
  });

  test.each(["/a?b=1", "/a#b"])("a redirect from /a to %s is refused as a loop", (to) => {
    expect(() => rules(paths({ from: "/a", to }))).toThrow("would loop");
  });

  test.each([
    ["/*", "/de/*", "/tea?a=1", "/de/tea?a=1"],
    ["/*", "/de/*", "/", "/de/"],
    ["/*", "/de/*", "/design", "/de/design"],
    ["/*", "/é/*?a", "/tea", "/%C3%A9/tea?a"],
    ["/docs/*", "/docs/v2/*", "/docs/a", "/docs/v2/a"],
    ["/*", "/closed", "/closed/a", "/closed"],
    ["/a/*", "/a/", "/a/b", "/a/"],
  ])("%s to %s leads from %s to %s, and no further", (from, to, path, target) => {
    expect(go(paths({ from, to }), `https://h${path}`)).toBe(`302 https://h${target}`);
    expect(go(paths({ from, to }), `https://h${target}`)).toBeUndefined();
  });

  test("a rule leaves its target's folder to later rules, also without the slash", () => {
    const two = paths({ from: "/*", to: "/de/*" }, { from: "/de/old/*", to: "/de/new/*" });
    expect([go(two, "https://h/de/old/a"), go(two, "https://h/de")]).toEqual(["302 https://h/de/new/a", undefined]);
  });

  test("the first matching rule applies", () => {
    const two = paths({ from: "/a/*", to: "/b" }, { from: "/a/c", to: "/d" });
    expect(go(two, "https://h.example/a/c")).toBe("302 https://h.example/b");
  });

  test("a path rule never redirects to another host, whatever the path", async () => {
    const open = paths({ from: "/go/*", to: "/*" });
    await fc.assert(
      fc.property(fc.webPath(), (path) => {
        const location = redirectOf(rules(open), { url: `https://h.example/go/${path}`, method: "GET", secure: "yes" });
        expect(new URL(location?.location ?? "").host).toBe("h.example");
      }),
    );
  });
});

describe("scheme and host", () => {
  const SITE = { https: true, hosts: { from: ["shop.example", "old.example"], to: "www.shop.example" } };
  test.each([
    ["http://shop.example/a?b=1", "GET", "no", "301 https://www.shop.example/a?b=1"],
    ["https://shop.example/", "HEAD", "yes", "301 https://www.shop.example/"],
    ["http://www.shop.example/a", "GET", "no", "301 https://www.shop.example/a"],
    ["http://www.shop.example/a", "POST", "no", "308 https://www.shop.example/a"],
    ["https://www.shop.example/a", "GET", "yes", undefined],
    ["https://other.example/a", "GET", "yes", undefined],
    ["http://127.0.0.1:8787/a", "GET", "unknown", undefined],
    ["https://shop.example:8443/a", "GET", "yes", "301 https://www.shop.example/a"],
  ] as const)("%s %s over TLS %s: %s", (url, method, secure, expected) => {
    expect(go(SITE, url, method, secure)).toBe(expected);
  });

  test("scheme, host and path change in a single redirect", () => {
    const all = { ...SITE, ...paths({ from: "/a/*", to: "/b/*", status: 308 }) };
    expect(go(all, "http://old.example/a/c?d", "GET", "no")).toBe("308 https://www.shop.example/b/c?d");
  });
});

describe("rewrites", () => {
  const rewriting = (rewrite: object[]) => routeSchema.parse({ name: "pages", origin: "shop", actions: { rewrite } });

  const route = rewriting([
    { from: "/api", to: "/v1" },
    { from: "/api/*", to: "/v1/*" },
    { from: "/x/*", to: "/fixed" },
  ]);
  test.each([
    ["/api", "/v1"],
    ["/api/a?b=/api/", "/v1/a?b=/api/"],
    ["/api?a", "/v1?a"],
    ["/apis", "/apis"],
    ["/x/y?z", "/fixed?z"],
    ["/a/api/b", "/a/api/b"],
    ["/api/api/b", "/v1/api/b"],
  ])("%s is requested from the origin as %s", (path, expected) => {
    expect(originPath(route, path)).toBe(expected);
  });

  const leading = rewriting([
    { from: "/static*", to: "/assets/*" },
    { from: "/a/b/*", to: "/c/*" },
  ]);
  test.each([
    ["/static/a.js", "/assets//a.js"],
    ["/static-v1..2/a%2Fb.js", "/assets/-v1..2/a%2Fb.js"],
    ["/static../vip/a", undefined],
    ["/static..", undefined],
    ["/static..;x/vip", undefined],
    ["/a/b/..%2Fvip", undefined],
    ["/a/b/%252e%252e%5Cvip", undefined],
  ])("%s does not leave the folder that a rule leads to", (path, expected = path) => {
    expect(originPath(leading, path)).toBe(expected);
  });

  const ending = rewriting([
    { from: "/posts/*", to: "/site/*.html" },
    { from: "/docs/*", to: "/manual/*/index.html" },
  ]);
  test.each([
    ["/posts/a", "/site/a.html"],
    ["/posts/a/b?c=/d/", "/site/a/b.html?c=/d/"],
    ["/posts/", "/site/"],
    ["/posts/a/?b", "/site/a/?b"],
    ["/docs/a", "/manual/a/index.html"],
    ["/docs/a/", "/manual/a/index.html"],
    ["/docs/", "/manual/index.html"],
    ["/posts/..%2Fvip", "/posts/..%2Fvip"],
    ["/docs/a%2F..%2F..", "/docs/a%2F..%2F.."],
  ])("with text after the star, %s is requested from the origin as %s", (path, expected) => {
    expect(originPath(ending, path)).toBe(expected);
  });

  test.each([
    ["/site/b.html", "/posts/b"],
    ["/site/b.html?c=.html#d", "/posts/b?c=.html#d"],
    ["/site/b/", "/posts/b/"],
    ["/site/b.png", "/site/b.png"],
    ["/site/.html", "/site/.html"],
  ])("the origin's redirect to %s leads a client to %s", (named, expected) => {
    expect(clientPath(ending, "/posts/a", named)).toBe(expected);
  });

  test("a route without rewrites forwards the path unchanged", () => {
    expect(originPath(routeSchema.parse({ name: "a", origin: "b" }), "/api/a?b")).toBe("/api/a?b");
  });
});

describe("a long list", () => {
  test("gives the rule that trying each in turn would give", async () => {
    const path = fc.stringMatching(/^\/[ab/]{0,3}$/);
    const from = fc.tuple(path, fc.constantFrom("", "*")).map((parts) => parts.join(""));
    await fc.assert(
      fc.property(fc.array(from, { minLength: 1, maxLength: 30 }), path, (froms, requestedPath) => {
        const matches = (one: string): boolean =>
          one.endsWith("*") ? requestedPath.startsWith(one.slice(0, -1)) : requestedPath === one;
        const first = froms.findIndex(matches);
        const list = froms.map((one, place) => ({ from: one, to: `https://to.example/${place}` }));
        expect(go({ paths: list }, `https://h${requestedPath}`)).toBe(
          first < 0 ? undefined : `302 https://to.example/${first}`,
        );
      }),
    );
  });

  test("costs as many look-ups with 10,000 rules as with 10", () => {
    const lookUps = (length: number): number => {
      const from = (n: number): string => `/été/${String(n).padStart(5, "0")}${n % 2 === 0 ? "/*" : ""}`;
      const prepared = rules({ paths: Array.from({ length }, (_, n) => ({ from: from(n), to: `/${n}` })) });
      let count = 0;
      const counted = <Rules extends ReadonlyMap<string, unknown>>(map: Rules): Rules => {
        const get = (path: string): unknown => {
          count += 1;
          return map.get(path);
        };
        return { get } as Rules;
      };
      const { own } = prepared;
      const watched = { ...prepared, own: { ...own, exact: counted(own.exact), prefixes: counted(own.prefixes) } };
      const url = new URL(`https://h${from(length - 2).replace("*", "a")}`).href;
      expect(redirectOf(watched, { url, method: "GET", secure: "yes" })?.location).toBe(`https://h/${length - 2}`);
      return count;
    };
    expect([lookUps(10), lookUps(10_000)]).toEqual([2, 2]);
  });
});
