// The fixed order of a route's actions on a request and on a response, and the parts that each action does not change.

import { createHmac } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { normalizeUrl, writtenTarget } from "../../../config/runtime/url/normal-url.ts";
import { signatureParameters, signedUrlText } from "../../../config/runtime/url/signed-url.ts";
import { configSchema, type Route, routeSchema } from "../../../config/schema/schema.ts";
import { actAfterwards } from "../../../edge/action/afterwards.ts";
import { actBefore } from "../../../edge/action/before.ts";
import { RateTable } from "../../../edge/action/rate-limit.ts";
import { actionsOf, type RouteActions } from "../../../edge/action/route-actions.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { Admitted } from "../../../edge/request/admit.ts";
import { normalUrl } from "../request/arrival.ts";

const SECRETS: Readonly<Record<string, string>> = { URL_KEY_1: "one", URL_KEY_2: "two" };
const ALL = {
  access: { deny: { countries: ["KP"] } },
  rateLimit: { requests: 2, perSeconds: 10 },
  redirect: { paths: [{ from: "/old", to: "/new" }] },
  cors: { origins: ["https://app.example"] },
  signed: { keys: { k1: "URL_KEY_1", k2: "URL_KEY_2", k3: "URL_KEY_3" } },
  request: { remove: ["Cookie"] },
};
const routeOf = (actions: object): Route => routeSchema.parse({ name: "pages", origin: "shop", actions });
const actionsFor = (route: Route): RouteActions => {
  const actions = actionsOf(route);
  if (actions === undefined) throw new Error("no actions");
  return actions;
};

interface Visit {
  readonly path?: string;
  readonly method?: string;
  readonly country?: string;
  readonly headers?: [string, string][];
  readonly host?: string;
}

/** A route whose requests arrive one after the other, at the same instant. */
function world(actions: object, guardedBy?: readonly Route[], route = routeOf(actions)) {
  const rates = new RateTable();
  return async ({ path = "/a", method = "GET", country = "DE", headers = [], host = "h.example" }: Visit = {}) => {
    const admitted: Admitted = {
      kind: "admitted",
      config: configSchema.parse({ origins: {}, regions: { weur: {} }, routes: [route] }),
      url: normalUrl(`https://h.example${path}`),
      written: writtenTarget(`https://h.example${path}`),
      host: "h.example",
      route,
      guardedBy,
      client: { address: "192.0.2.1", scheme: "https" },
      place: { coordinates: { latitude: 0, longitude: 0 }, country, source: "database" },
      requiredPurges: {},
      handling: "lookup",
    };
    const before = await actBefore(
      actionsFor(route),
      {
        admitted,
        method,
        headers: HeadersList.from(headers),
        requestedUrl: new URL(`http://${host}${path}`).href,
        local: false,
        now: epochMillis(1_000_000),
      },
      {
        rates,
        room: () => ({
          sign: async () => "mac",
          isSigned: async () => false,
          turn: async () => ({ turn: epochMillis(0) }),
        }),
        isWithinRate: async (binding) => binding !== "FULL",
        checkPassword: async () => "no-key",
        checkToken: async (token) => {
          if (token === "no-keys") return { kind: "no-keys" };
          return token.startsWith("{") ? { kind: "valid", claims: JSON.parse(token) } : { kind: "invalid", detail: "" };
        },
        verify: async (name, text, signature) => {
          const secret = SECRETS[name];
          if (secret === undefined) return "no-key";
          return createHmac("sha256", secret).update(text).digest("base64url") === signature ? "right" : "wrong";
        },
      },
    );
    return { before, outcome: outcomeOf(before) };
  };
}

function outcomeOf(before: Awaited<ReturnType<typeof actBefore>>): string {
  if (before.kind === "refused") return `${before.refusal.status} ${before.refusal.code}`;
  return before.kind === "responded" ? `${before.status} ${before.what}` : "on";
}

function signed(path: string, { key = "k1", secret = "one", host = "h.example" } = {}): string {
  const grant = { host, scope: { kind: "url", target: path } as const, expires: 2_000 };
  const signature = createHmac("sha256", secret).update(signedUrlText(grant)).digest("base64url");
  return `${path}${path.includes("?") ? "&" : "?"}${signatureParameters(grant, key, signature)}`;
}

const PREFLIGHT: Visit = {
  method: "OPTIONS",
  headers: [
    ["origin", "https://app.example"],
    ["access-control-request-method", "GET"],
  ],
};

describe("on a request", () => {
  test.each([
    ["access comes first", { path: "/old", country: "KP" }, "403 country-denied"],
    ["a redirect needs no signature", { path: "/old" }, "302 redirect"],
    ["a preflight is not redirected", { ...PREFLIGHT, path: "/old" }, "204 preflight"],
    ["a preflight needs no signature", PREFLIGHT, "204 preflight"],
    ["then the signature is wanted", {}, "403 signature-missing"],
    ["and with it the request goes on", { path: signed("/a") }, "on"],
  ] as [string, Visit, string][])("%s", async (_, visit, expected) => {
    expect((await world(ALL)(visit)).outcome).toBe(expected);
  });

  test.each([
    ["none", undefined, "401 token-missing"],
    ["an invalid one", "Bearer x", "401 token-invalid"],
    ["one without the claim", 'Bearer {"role":"guest"}', "403 token-claims"],
    ["one with the claim's value among other words", 'Bearer {"role":"staff\\u0020ann"}', "403 token-claims"],
    ["one whose issuer has no keys", "Bearer no-keys", "503 token-keys-unavailable"],
    ["one with the claim", 'bearer {"role":["guest","staff"]}', "on"],
  ] as const)("a route with tokens: %s", async (_, authorization, expected) => {
    const send = world({
      jwt: { issuer: "i", audience: "a", keys: "https://i.example/", claims: { role: ["staff"] } },
    });
    const { before, outcome } = await send({
      headers: authorization === undefined ? [] : [["authorization", authorization]],
    });
    expect(outcome).toBe(expected);
    // Clients that may use the route share responses.
    if (before.kind === "on") expect(before.headers.has("authorization")).toBe(false);
  });

  test("a valid token stays in a request whose key has Authorization", async () => {
    const actions = { jwt: { issuer: "i", audience: "a", keys: "https://i.example/" } };
    const route = routeOf(actions);
    const send = world(actions, undefined, { ...route, key: { ...route.key, headers: ["Authorization"] } });
    const { before } = await send({ headers: [["authorization", "Bearer {}"]] });
    expect(before.kind === "on" && before.headers.get("authorization")).toBe("Bearer {}");
  });

  test("denied clients and preflights use no bucket, and all others do", async () => {
    const send = world(ALL);
    for (let count = 0; count < 5; count += 1) await send({ country: "KP" });
    expect((await send({ path: "/old" })).outcome).toBe("302 redirect");
    expect((await send(PREFLIGHT)).outcome).toBe("204 preflight");
    expect((await send()).outcome).toBe("403 signature-missing");
    expect((await send(PREFLIGHT)).outcome).toBe("204 preflight");
    const { before, outcome } = await send({ path: signed("/a") });
    expect(outcome).toBe("429 too-many-requests");
    expect(Object.fromEntries(before.said)).toMatchObject({ "retry-after": "5", ratelimit: '"client";r=0;t=5' });
  });

  test("the edge's response to a preflight reports the client's rate", async () => {
    const send = world(ALL);
    await send();
    expect(Object.fromEntries((await send(PREFLIGHT)).before.said)).toMatchObject({ ratelimit: '"client";r=1;t=5' });
  });

  test("preflights for the origin have a bucket of their own", async () => {
    const send = world({ rateLimit: { requests: 1, perSeconds: 10 } });
    const visits = [await send(PREFLIGHT), await send(), await send(PREFLIGHT)];
    expect(visits.map(({ outcome }) => outcome)).toEqual(["on", "on", "429 too-many-requests"]);
  });

  test("a preflight takes no turn in a waiting room", async () => {
    const { before } = await world({ waitingRoom: { visitorsPerMinute: 1 } })(PREFLIGHT);
    expect(before).toMatchObject({ kind: "on", said: [] });
  });

  test("a preflight reaches a protected origin only with a signature for what it announces", async () => {
    const send = world({ signed: ALL.signed });
    const path = signed("/a");
    const headers = Object.entries({ origin: "https://app.example", "access-control-request-method": "PUT" });
    expect((await send({ ...PREFLIGHT, path })).outcome).toBe("on");
    expect((await send({ ...PREFLIGHT, path, headers })).outcome).toBe("403 signature-method");
    expect((await send(PREFLIGHT)).outcome).toBe("403 signature-missing");
    const { before } = await world({ jwt: { issuer: "i", audience: "a", keys: "https://i.example/" } })(PREFLIGHT);
    expect(before).toMatchObject({ refusal: { status: 401, detail: expect.stringContaining("actions.cors") } });
  });

  test.each([
    "/a?d=UTF-8''a.pdf",
    "/a?d=UTF-8%27%27a.pdf",
    "/a?d=UTF-8''%C3%A4",
    "/%7Ea?b=%2f",
    "/a[1]?b=c|d",
    "/ä?b=ü",
  ])("a link to %s may be signed as it is written", async (path) => {
    expect((await world({ signed: ALL.signed })({ path: signed(path) })).outcome).toBe("on");
  });

  test("the origin gets a link's spelling without its signature, however that is spelt", async () => {
    const path = signed("/~a?b=%2F").replace("~a?b=%2F", "%7ea?b=%2f").replace("n-sig", "n%2dsig");
    const { before } = await world({ signed: ALL.signed })({ path });
    expect(before).toMatchObject({ admitted: { url: "https://h.example/~a?b=%2F", written: "/%7ea?b=%2f" } });
  });

  test.each([
    ["/a'b", "/a%27b"],
    ["/a?b&c", "/a?b%26c"],
    ["/a\uFFFD", "/a%FF"],
  ])("a signature for %s does not open %s", async (path, other) => {
    const { outcome } = await world({ signed: ALL.signed })({ path: signed(path).replace(path, other) });
    expect(outcome).toBe("403 signature-wrong");
  });

  test("a client without cookies cannot take all turns of a waiting room", async () => {
    const send = world({ waitingRoom: { visitorsPerMinute: 60 } });
    const visits = await Promise.all(Array.from({ length: 20 }, () => send()));
    expect(visits.filter(({ outcome }) => outcome === "on")).toHaveLength(15);
  });

  test("a limit that a data centre shares applies as well", async () => {
    const rate = { requests: 9, perSeconds: 10 };
    expect((await world({ rateLimit: { ...rate, binding: "FREE" } })()).outcome).toBe("on");
    const { before, outcome } = await world({ rateLimit: { ...rate, binding: "FULL" } })();
    expect(outcome).toBe("429 too-many-requests");
    expect(Object.fromEntries(before.said)).toMatchObject({ "retry-after": "10" });
  });

  test("the forwarded request has neither the signature nor removed headers", async () => {
    const { before } = await world(ALL)({
      path: signed("/a?b=1"),
      headers: [
        ["cookie", "session=1"],
        ["accept", "text/html"],
      ],
    });
    if (before.kind !== "on") throw new Error(before.kind);
    expect(before.admitted.url).toBe("https://h.example/a?b=1");
    expect([...before.headers]).toEqual([["accept", "text/html"]]);
  });

  test.each([
    ["another key that is known", { key: "k2", secret: "two" }, "on"],
    ["one key's signature under another's id", { key: "k2" }, "403 signature-wrong"],
    ["a key that is none of the route's", { key: "k9" }, "403 signature-key-unknown"],
    ["a key whose secret is not set", { key: "k3" }, "500 signing-secret-missing"],
    ["another host's signature", { host: "other.example" }, "403 signature-wrong"],
    ["the signature for the name that the client used", { host: "alias.example" }, "on"],
  ])("%s: %j is %s", async (_, how, expected) => {
    const { outcome } = await world({ signed: ALL.signed })({ path: signed("/a", how), host: "alias.example" });
    expect(outcome).toBe(expected);
  });
});

describe("a signed link after a query builder", () => {
  const send = world({ signed: ALL.signed });
  const forFolder = (prefix: string): string => {
    const grant = { host: "h.example", scope: { kind: "prefix", prefix } as const, expires: 2_000 };
    return signatureParameters(
      grant,
      "k1",
      createHmac("sha256", "one").update(signedUrlText(grant)).digest("base64url"),
    );
  };
  const parsed = (query: string) => [...new URLSearchParams(query)];
  const escaped = (pairs: string[][]) => pairs.map((pair) => pair.map(encodeURIComponent).join("=")).join("&");
  const BUILDERS: readonly ((query: string) => string)[] = [
    (query) => query,
    (query) => `${new URLSearchParams(query)}`,
    (query) => `${new URLSearchParams([["CMCD", 'ot=m,sid="a b"'], ...parsed(query)])}`,
    (query) => escaped(parsed(query)),
    (query) => escaped(parsed(query)).replace(/%[\dA-F]{2}/g, (one) => one.toLowerCase()),
    (query) => `${new URLSearchParams(query)}`.replaceAll("%2F", "/").replaceAll("-", "%2D"),
  ];
  const inQuery = (change: (query: string) => string) => (path: string, query: string) => ({
    path: `${path}?${change(query)}`,
  });
  const inCookie =
    (change: (value: string) => string) =>
    (path: string, query: string): Visit => ({
      path,
      headers: [["cookie", `meridian-signature=${change(query)}`]],
    });
  const ways = fc.constantFrom<(path: string, query: string) => Visit>(
    ...BUILDERS.map(inQuery),
    inQuery((query) => escaped(parsed(query).toReversed())),
    inQuery((query) => escaped(query.split("&").map((part) => part.split(/=(.*)/, 2)))),
    inCookie(encodeURIComponent),
    inCookie((value) => `"${value}"`),
  );
  const pieces = [
    "a",
    "A",
    "+",
    "%20",
    "%2B",
    "%25",
    "%2520",
    "%2F",
    "/a",
    "%C3%A9",
    "%FF",
    "'",
    "=",
    "(",
    "%7C",
    "%26",
  ];
  const folders = fc.array(fc.constantFrom(...pieces), { maxLength: 3 }).map((name) => `/paid/x${name.join("")}/`);
  const SEEDED = { seed: 1, numRuns: 300 };

  test("opens its folder", async () => {
    const property = fc.property(folders, ways, async (folder, way) => {
      expect((await send(way(`${folder}hd/0.ts`, forFolder(folder)))).outcome).toBe("on");
    });
    await fc.assert(property, SEEDED);
  });

  test("opens no other folder, however similar, and whichever folder it names", async () => {
    const property = fc.property(folders, ways, async (folder, way) => {
      const others = [
        "/paid/",
        `${folder.slice(0, -1)}a/`,
        `${folder}..%2F`,
        folder.replace("+", "%20"),
        folder.replace("+", "%2B"),
        folder.replace(/%20|%2B/, "+"),
        folder.replace("%2F", "/"),
        folder.replace("%25", "%"),
        folder.replace("%FF", "%FE"),
        folder.replace("/a", "%2Fa"),
      ];
      for (const other of others.filter((one) => one !== folder)) {
        for (const named of [folder, other]) {
          const query = forFolder(folder).replace(folder, named);
          expect((await send(way(`${other}0.ts`, query))).outcome).toMatch(/^403/);
        }
      }
    });
    await fc.assert(property, { ...SEEDED, numRuns: 100 });
  });

  test.each(["/paid/é/", "/paid/[1]/", "/paid/a|b/"])("opens %s if that was signed unescaped", async (folder) => {
    for (const build of BUILDERS) {
      expect((await send(inQuery(build)(`${folder}0.ts`, forFolder(folder)))).outcome).toBe("on");
    }
  });

  test.each([
    "",
    "?n=a%20b",
    "?n=a+b",
    "?to=/a:b,c&t=YQ==",
    "?n=a%20(1)%2Fb",
    "?download&n=1%2B1",
    "?f[]=/a",
    "?n=a+%281%29%2Fb",
  ])("reaches the origin as it was signed: /a%s", async (query) => {
    for (const build of BUILDERS) {
      const { before } = await send(inQuery(build)("/a", `${signed(`/a${query}`).split("?")[1]}`));
      expect(before).toMatchObject({ kind: "on", admitted: { url: `https://h.example/a${query}` } });
      if (before.kind !== "on") continue;
      expect(normalizeUrl(`https://h.example${before.admitted.written ?? `/a${query}`}`)).toMatchObject({
        url: before.admitted.url,
      });
    }
  });

  test.each([
    [2000, "on"],
    [2100, "403 signature-wrong"],
  ])("with a value of %i characters is %s", async (length, outcome) => {
    const path = signed(`/a?n=/${"a".repeat(length)}`);
    expect((await send({ path })).outcome).toBe("on");
    expect((await send({ path: path.replace("n=/", "n=%2F") })).outcome).toBe(outcome);
  });

  test.each([
    ["n=1%2B1", "n=1+1"],
    ["n=1+1", "n=1%2B1"],
    ["n=1&m=2", "n=1%26m=2"],
    ["n=1&m=2", "m=2&n=1"],
    ["n=1", "n%3D1"],
    ["n=1", "n=1&m=2"],
  ])("for ?%s does not open ?%s", async (query, other) => {
    expect((await send({ path: signed(`/a?${query}`).replace(query, other) })).outcome).toBe("403 signature-wrong");
  });
});

test("a token that only another route demands is checked, and stays in the request", async () => {
  const jwt = { issuer: "i", audience: "a", keys: "https://login.example/keys" };
  const visit = world({}, [routeOf({ jwt })]);
  const headers: [string, string][] = [["authorization", "Bearer {}"]];
  expect(await visit()).toMatchObject({ before: { refusal: { code: "token-missing" } } });
  const { before } = await visit({ headers });
  expect(before.kind === "on" && [...before.headers]).toEqual(headers);
});

describe("on a response", () => {
  const OUT = {
    cors: { origins: "any" },
    response: { set: { "Cache-Control": "max-age=5", "X-A": "1" }, add: { Link: "</b>" }, remove: ["Server"] },
    errorPages: [{ statuses: ["5xx"], body: "page" }],
  };
  const leave = (status: number, from: "origin" | "meridian" | "preflight", lines: [string, string][]) => {
    const headers = HeadersList.from(lines);
    const page = actAfterwards(actionsFor(routeOf(OUT)), {
      status,
      headers,
      from,
      request: new HeadersList(),
      said: [["ratelimit", "r"]],
      requestId: "abc",
    });
    return { page, headers: Object.fromEntries(headers) };
  };

  test("from the origin, headers are removed, set and added, then the earlier ones follow, then CORS", () => {
    const given: [string, string][] = [
      ["server", "x"],
      ["link", "</a>"],
      ["cache-control", "no-store"],
      ["access-control-allow-origin", "https://other.example"],
    ];
    expect(leave(200, "origin", given)).toEqual({
      page: undefined,
      headers: {
        link: "</b>",
        "cache-control": "max-age=5",
        "x-a": "1",
        ratelimit: "r",
        "access-control-allow-origin": "*",
      },
    });
  });

  test("added headers do not replace existing ones", () => {
    const headers = HeadersList.from([["link", "</a>"]]);
    const leaving = {
      status: 200,
      headers,
      from: "origin",
      request: new HeadersList(),
      said: [],
      requestId: "",
    } as const;
    actAfterwards(actionsFor(routeOf(OUT)), leaving);
    expect(headers.all("link")).toEqual(["</a>", "</b>"]);
  });

  test("an error of Meridian's own gets the headers and the page, and stays uncacheable", () => {
    expect(leave(502, "meridian", [["cache-control", "no-store"]])).toEqual({
      page: "page",
      headers: {
        "cache-control": "no-store",
        "x-a": "1",
        link: "</b>",
        ratelimit: "r",
        "access-control-allow-origin": "*",
        vary: "Accept",
        "content-type": "text/html; charset=utf-8",
      },
    });
  });

  test("an error of the origin gets both, but no lifetime", () => {
    const { page, headers } = leave(500, "origin", []);
    expect(page).toBe("page");
    expect(headers).toMatchObject({ "x-a": "1" });
    expect(headers).not.toHaveProperty("cache-control");
  });

  test("the response to a preflight keeps its permissions", () => {
    const permissions: [string, string][] = [["access-control-allow-methods", "GET"]];
    expect(leave(204, "preflight", permissions).headers).toMatchObject({ "access-control-allow-methods": "GET" });
  });
});

test("a route without actions has none prepared, and one with actions is prepared once", () => {
  expect(actionsOf(routeSchema.parse({ name: "a", origin: "b" }))).toBeUndefined();
  const route = routeOf(ALL);
  expect(actionsOf(route)).toBe(actionsOf(route));
});
