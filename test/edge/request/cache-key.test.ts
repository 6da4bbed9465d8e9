// Cache keys contain exactly what the route configures, namespaces depend on the route's rules, and purges match the
// stored responses.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Route, routeSchema } from "../../../config/schema/schema.ts";
import { probesOf, purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { parsePrefixScope } from "../../../control-plane/purge/scope.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { headersOfVariant, variantKey } from "../../../edge/http/vary.ts";
import { cacheKey, canonicalUrls, wholeTarget } from "../../../edge/request/cache-key.ts";
import { matchRoute } from "../../../edge/route/match-route.ts";
import type { KeyedContent } from "../../../edge/tier/wire.ts";
import { normalUrl } from "./arrival.ts";

const route = (rules: object = {}): Route => routeSchema.parse({ name: "pages", origin: "shop", ...rules });
const keyed = (key: object): Route => route({ key });
const key = (url: string, rule: Route, headers: [string, string][] = [], country?: string) =>
  cacheKey({ url, headers: HeadersList.from(headers), ...(country !== undefined && { country }) }, rule);

describe("the query follows the route's rules", () => {
  test.each([
    ["all", "?b=2&a=1", "?a=1&b=2"],
    ["all", "?a=2&b=0&a=1", "?a=2&a=1&b=0"],
    ["all", "?%61=2&a=1&A=3", "?A=3&%61=2&a=1"],
    ["all", "?", ""],
    ["all", "?&&a&", "?a"],
    ["all", "?a=%zz&%zz=1", "?%zz=1&a=%zz"],
    ["all", "?q=1?2", "?q=1?2"],
    ["none", "?a=1&b=2", ""],
    [{ only: ["v", "size_*"] }, "?x=1&v=2&size_w=3&vv=4", "?size_w=3&v=2"],
    [{ only: ["a b"] }, "?a+b=1&a%20b=2&ab=3", "?a+b=1&a%20b=2"],
    [{ only: [] }, "?a=1", ""],
    [{ except: ["utm_*", "gclid"] }, "?utm_source=a&gclid=b&gclid2=c&utm=d", "?gclid2=c&utm=d"],
    ["except-campaigns", "?utm_source=a&page=2&gclid=b&msclkid=c", "?page=2"],
    ["except-campaigns", "?srsltid=a&gad_campaignid=2&gad_source=1", "?gad_campaignid=2&srsltid=a"],
    [{ except: ["utm_*"] }, "?utm%5Fsource=a&b=1", "?b=1"],
    [{ except: ["toString"] }, "?toString=1&b=1", "?b=1"],
  ] as const)("%j leaves of %s, sorted: %s", (query, given, left) => {
    const result = key(`https://h.example/p/a${given}`, keyed({ query, queryOrder: "sort" }));
    expect(result.forwardPath).toBe(`/p/a${left}`);
    expect(result.key.split(" ")[1]).toBe(`https://h.example/p/a${left}`);
  });

  test.each([
    ["all", "?w=1200&h=630&s=abc", "?w=1200&h=630&s=abc"],
    [
      "all",
      "?u%5B%5D%5Bn%5D=a&u%5B%5D%5Bg%5D=1&u%5B%5D%5Bn%5D=b",
      "?u%5B%5D%5Bn%5D=a&u%5B%5D%5Bg%5D=1&u%5B%5D%5Bn%5D=b",
    ],
    ["all", "?u[][n]=a&u[][g]=1&u[][n]=b", "?u[][n]=a&u[][g]=1&u[][n]=b"],
    [{ only: ["f[]"] }, "?f[]=1&f%5B%5D=2&g=1", "?f[]=1&f%5B%5D=2"],
    ["all", "?b&&a&", "?b&&a&"],
    [{ except: ["utm_*"] }, "?b=1&utm_a=1&a=2", "?b=1&a=2"],
    [{ only: ["a", "b"] }, "?b=1&c=3&a=2", "?b=1&a=2"],
  ] as const)("%j leaves of %s, in the order of the request: %s", (query, given, left) => {
    const result = key(`https://h.example/p/a${given}`, keyed({ query }));
    expect(result.forwardPath).toBe(`/p/a${left}`);
    expect(result.key.split(" ")[1]).toBe(`https://h.example/p/a${left}`);
  });

  test("two orders are two keys unless the route sorts, but one for purges", () => {
    for (const forward of ["key", "all"]) {
      const keyFor = (order: string, queryOrder: "keep" | "sort") =>
        key(`https://h.example/p${order}`, route({ forward, key: { queryOrder } }));
      const [one, other] = [keyFor("?a=1&b=2", "keep"), keyFor("?b=2&a=1", "keep")];
      expect(one.key).not.toBe(other.key);
      expect(one.url).toBe(other.url);
      expect(keyFor("?a=1&b=2", "sort")).toEqual(keyFor("?b=2&a=1", "sort"));
    }
  });

  test.each([
    ["keep", "all", "/p?b=2&utm_x=1&a=1"],
    ["sort", "all", "/p?a=1&b=2&utm_x=1"],
  ] as const)("with queryOrder %s a route that forwards %s fetches %s", (queryOrder, forward, requestedPath) => {
    const rule = route({ forward, key: { query: { except: ["utm_*"] }, queryOrder } });
    expect(wholeTarget("/p?b=2&utm_x=1&a=1", rule)).toBe(requestedPath);
  });

  test("a long query with one name keeps its order", () => {
    const query = Array.from({ length: 500 }, (_, index) => `a=${index}`).join("&");
    expect(key(`https://h.example/?${query}`, route()).forwardPath).toBe(`/?${query}`);
  });

  test.each(["keep", "sort"])("with queryOrder %s the forwarded URL has the same key", async (queryOrder) => {
    const rule = keyed({ query: { except: ["utm_*"] }, queryOrder });
    const part = fc.stringMatching(/^[a-z%=+&?5]{0,8}$/);
    await fc.assert(
      fc.property(fc.array(part), (parts) => {
        const once = key(`https://h.example/?${parts.join("&")}`, rule);
        expect(key(`https://h.example${once.forwardPath}`, rule)).toEqual(once);
      }),
    );
  });
});

describe("the key", () => {
  const url = "https://h.example/a";

  test("does not depend on headers that the route does not name", () => {
    const headers: [string, string][] = [
      ["accept", "text/html"],
      ["x-forwarded-host", "evil.example"],
      ["cookie", "session=1"],
      ["authorization", "Basic x"],
    ];
    expect(key(url, route(), headers, "DE").key).toBe(key(url, route()).key);
  });

  test.each([
    ["the path", key(url, route()), key(`${url}b`, route())],
    ["the scheme", key(url, route()), key("http://h.example/a", route())],
    ["the port", key(url, route()), key("https://h.example:8443/a", route())],
    [
      "a key header",
      key(url, keyed({ headers: ["X-A"] }), [["x-a", "1"]]),
      key(url, keyed({ headers: ["X-A"] }), [["x-a", "2"]]),
    ],
    [
      "an absent and an empty key header",
      key(url, keyed({ headers: ["x-a"] }), [["x-a", ""]]),
      key(url, keyed({ headers: ["x-a"] })),
    ],
    [
      "which of two key headers has the value",
      key(url, keyed({ headers: ["x-a", "x-b"] }), [["x-a", "1"]]),
      key(url, keyed({ headers: ["x-a", "x-b"] }), [["x-b", "1"]]),
    ],
    [
      "a value that imitates the parts of a key",
      key(url, keyed({ headers: ["x-a", "x-b"] }), [
        ["x-a", '1","2'],
        ["x-b", ""],
      ]),
      key(url, keyed({ headers: ["x-a", "x-b"] }), [
        ["x-a", "1"],
        ["x-b", "2"],
      ]),
    ],
    [
      "a key cookie",
      key(url, keyed({ cookies: ["c"] }), [["cookie", "c=1"]]),
      key(url, keyed({ cookies: ["c"] }), [["cookie", "c=2"]]),
    ],
    [
      "the number of key cookies of one name",
      key(url, keyed({ cookies: ["c"] }), [["cookie", "c=1"]]),
      key(url, keyed({ cookies: ["c"] }), [["cookie", "c=1; c=1"]]),
    ],
    ["the country", key(url, keyed({ country: true }), [], "DE"), key(url, keyed({ country: true }), [], "FR")],
    [
      "the device class",
      key(url, keyed({ device: true }), [["user-agent", "Googlebot"]]),
      key(url, keyed({ device: true })),
    ],
    ["an unknown country", key(url, keyed({ country: true }), [], "DE"), key(url, keyed({ country: true }))],
  ])("differs by %s", (_, one, other) => {
    expect(one.key).not.toBe(other.key);
  });

  test("finds key cookies among others, in any position", () => {
    const rule = keyed({ cookies: ["c"] });
    const alone = key(url, rule, [["cookie", "c=1"]]).key;
    expect(key(url, rule, [["cookie", "a=0;  c=1 ; cc=2"]]).key).toBe(alone);
    expect(
      key(url, rule, [
        ["cookie", "a=0"],
        ["cookie", "c=1"],
      ]).key,
    ).toBe(alone);
  });

  test.each([
    ["the query rule", keyed({ query: "none" })],
    ["the key headers", keyed({ headers: ["x-a"] })],
    ["the forwarding", route({ forward: "all" })],
    ["the variant headers", route({ variantHeaders: ["x-a"] })],
    ["the name", route({ name: "other" })],
    ["a rewrite", route({ actions: { rewrite: [{ from: "/a", to: "/b" }] } })],
    ["a header for the origin", route({ actions: { request: { set: { "X-A": "1" } } } })],
  ])("lies in another namespace when %s of the route changes", (_, changed) => {
    expect(key(url, changed).key.split(" ")[0]).not.toBe(key(url, route()).key.split(" ")[0]);
  });

  test("has one value for all browsers of a class", () => {
    const rule = keyed({ device: true });
    const firefox = key(url, rule, [["user-agent", "Mozilla/5.0 (X11) Firefox/140"]]).key;
    expect(key(url, rule, [["user-agent", "Mozilla/5.0 (Macintosh) Safari/605"]]).key).toBe(firefox);
  });

  test("does not change with lifetimes, preferences or response headers", () => {
    const actions = { response: { set: { "X-A": "1" } }, cors: { origins: "any" } };
    const changed = route({ ttl: { edgeSeconds: 5 }, prefer: { DE: ["weur"] }, whenCutOff: "refuse", actions });
    expect(key(url, changed).key).toBe(key(url, route()).key);
  });
});

describe("a purge of a URL", () => {
  const routes = [
    route({ name: "images", match: { paths: ["*.jpg"] }, key: { query: { only: ["v"] } } }),
    route({ name: "posts", match: { methods: ["POST"] }, key: { query: "none" } }),
    route({ name: "heads", match: { methods: ["HEAD"], paths: ["/odd"] }, key: { query: "none" } }),
    route({ name: "pages", key: { query: { except: ["utm_*"] } } }),
  ];
  const purged = canonicalUrls(routes);

  test.each([
    ["https://h.example/a.jpg?w=1&v=2", ["https://h.example/a.jpg?v=2"]],
    ["HTTPS://H.example:443/x/../b?b=1&utm_x=1&a=2", ["https://h.example/b?a=2&b=1"]],
    ["//h.example/b?utm_x=1", ["http://h.example/b", "https://h.example/b"]],
    ["https://h.example/odd?a=1", ["https://h.example/odd?a=1", "https://h.example/odd"]],
    ["/b", []],
    ["https://h.example/b#c", []],
  ])("%s covers %j", (url, expected) => {
    expect(purged(url)).toEqual(expected);
  });

  test("a signed URL means the bare one, on routes with signatures", () => {
    const url = "https://h.example/a?b=1&meridian-expires=1&meridian-key=k&meridian-prefix=/&meridian-signature=s";
    const signed = route({ actions: { signed: { keys: { k: "URL_KEY" } } } });
    expect(canonicalUrls([signed])(url)).toEqual(["https://h.example/a?b=1"]);
    expect(canonicalUrls([route()])(url)).toEqual([url]);
  });

  test("a URL without a route stays itself, in the purge spelling", () => {
    expect(canonicalUrls([])("http://h.example/?b&a")).toEqual(["http://h.example/?a&b"]);
  });

  test.each([
    ["/a|b", "/a%7Cb"],
    ["/x/[slug]/p.js", "/x/%5bslug%5D/p.js"],
    ["/q?f={a}", "/q?f=%7ba%7D"],
    ["/r?f[]=1&g[]=2", "/r?g%5B%5D=2&f%5B%5D=1"],
    ["/s?x=a^b`", "/s?x=a%5Eb%60"],
    ["/it's(a)", "/it%27s%28a%29"],
    ["/c?d='1'", "/c?d=%271%27"],
    ["/e\\f?g\\h", "/e%5Cf?g%5Ch"],
    ["/100%", "/100%25"],
    ["/k?q=a+b", "/k?q=a%20b"],
    ["/l?", "/l"],
    ["//m//n", "/m/n"],
    ["/é", "/%c3%a9"],
  ])("what %s stored is purged as %s, and the other way round, by URL and by prefix", (one, other) => {
    for (const [requestedPath, named] of [
      [one, other],
      [other, one],
    ] as const) {
      const normal = normalUrl(`https://h.example${requestedPath}`);
      const target = purgeTarget(key(normal, route()).url, []);
      expect(purged(`https://h.example${named}`)).toContain(target.url);
      const prefix = parsePrefixScope(`https://h.example${named.split("?")[0]}`);
      if (prefix.kind === "invalid") throw new Error(prefix.detail);
      expect(target.prefixes).toEqual(expect.arrayContaining([...probesOf(prefix.scope, purged)]));
    }
  });

  test("covers every order and re-spelling of a requested URL", async () => {
    const text = fc
      .array(fc.constantFrom(..."aA.~/-_!$'()*,;:@|[]{}^`\\é".split("")), { maxLength: 8 })
      .map((all) => all.join(""));
    const hex = (character: string) =>
      encodeURIComponent(character).replace(/^[^%]$/, (plain) => `%${plain.charCodeAt(0).toString(16)}`);
    const input = fc.tuple(
      text,
      fc.array(fc.tuple(fc.constantFrom("v", "w", "utm_a", "b[]"), text), { maxLength: 4 }),
      fc.iterator(fc.nat(3), { minLength: Number.POSITIVE_INFINITY }),
    );
    await fc.assert(
      fc.property(input, ([path, query, choices]) => {
        const respelt = (part: string) =>
          [...part]
            .map((character) => {
              const choice = choices.next().value;
              if (choice === 0 || character === "/" || character === ".") return character;
              return choice === 1 ? hex(character).toLowerCase() : choice === 2 ? hex(character) : character;
            })
            .join("");
        const write = (parts: typeof query, normalize: (part: string) => string) =>
          `https://h.example/${normalize(path)}?${parts.map(([name, value]) => `${normalize(name)}=${normalize(value)}`).join("&")}`;
        const normal = normalUrl(write(query, (part) => part));
        const { host, pathname } = new URL(normal);
        const rule = matchRoute(routes, { host, path: pathname, method: "GET" }) as Route;
        const shuffled = query
          .map((part) => [choices.next().value, part] as const)
          .sort(([a], [b]) => (a ?? 0) - (b ?? 0));
        const named = write(
          shuffled.map(([, part]) => part),
          respelt,
        );
        expect([named, purged(named)]).toEqual([named, expect.arrayContaining([key(normal, rule).url])]);
      }),
      { numRuns: 3000 },
    );
  });

  test("covers everything stored for that URL, for any URL and either spelling", async () => {
    const url = fc.tuple(
      fc.constantFrom("/", "/a.jpg", "/A%2fb", "/%7Ea/./b", "/odd"),
      fc.array(fc.constantFrom("v=1", "w=2", "utm_a=3", "%76=4", "b", ""), { maxLength: 5 }),
    );
    await fc.assert(
      fc.property(url, fc.constantFrom("http:", "https:"), ([path, query], scheme) => {
        const requestedUrl = `//h.example${path}?${query.join("&")}`;
        const normal = normalUrl(scheme + requestedUrl);
        const rule = path === "/a.jpg" ? routes[0] : routes[3];
        const stored = key(normal, rule as Route).url;
        expect(purged(requestedUrl)).toContain(stored);
        expect(purged(scheme + requestedUrl)).toContain(stored);
      }),
    );
  });
});

describe("a request that is cached by its content", () => {
  const url = "https://h.example/search";
  const withContent = (content: Partial<KeyedContent>) => {
    const keyed = { method: "POST", digest: "ab", length: 1, ...content } as const;
    return cacheKey({ url, headers: HeadersList.from([]), content: keyed }, route({ safePost: "always" })).key;
  };

  test("has its method and the digest in its key", () => {
    const keys = [withContent({}), withContent({ digest: "cd" }), withContent({ method: "QUERY" })];
    expect(new Set([...keys, key(url, route({ safePost: "always" })).key]).size).toBe(4);
    expect(keys[0]).toContain('["POST","ab"]');
  });

  test("is found by a purge of its URL, although its route has key rules of its own", () => {
    const reads = route({ match: { methods: ["GET"] } });
    const searches = { ...route({ match: { methods: ["POST"] }, key: { query: "none" } }), name: "searches" };
    const purged = `${url}?a=1`;
    expect(canonicalUrls([reads, searches])(purged)).toEqual([purged]);
    expect(canonicalUrls([reads, { ...searches, safePost: "always" }])(purged)).toEqual([purged, url]);
  });
});

describe.each([
  ["authorization", "Bearer secret", { headers: ["Authorization"] }],
  ["x-api-key", "secret", { headers: ["X-Api-Key"] }],
  ["cookie", "h3=secret0123456789", { cookies: ["h3"] }],
])("a credential in %s", (name, value, rules) => {
  const keyWith = (sent: string) => key("http://site.test/", keyed(rules), [[name, sent]]).key;
  const variantWith = (sent: string) => variantKey([name], HeadersList.from([[name, sent]]));

  test.each([
    ["key", keyWith],
    ["variant", variantWith],
  ])("selects a %s that neither shows it nor replaces it", (_, textWith) => {
    const text = textWith(value);
    expect(text).not.toContain("secret");
    const digest = /[0-9a-f]{64}/.exec(text)?.[0] ?? "";
    expect([`${value}x`, digest, `h3=${digest}`].map(textWith)).not.toContain(text);
  });

  test("is found again by the headers of its variant", () => {
    expect(variantKey([name], headersOfVariant(variantWith(value)))).toBe(variantWith(value));
  });
});

test("a short cookie is hidden in a key only if it is a login", () => {
  const { key: text } = key("http://site.test/", keyed({ cookies: ["sid", "currency"] }), [
    ["cookie", "sid=ann; currency=EUR"],
  ]);
  expect(text).toMatch(/\[\["[0-9a-f]{64}"\],\["EUR"\]\]$/);
});
