// Settings that open a guarded page or a bucket by accident are refused, unless they are stored already. An owner then
// follows the error's advice, and the edge's router shows which pages are closed. safe-advice.worker.test.ts follows the
// advice to move routes.

import { stripTypeScriptTypes } from "node:module";
import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import example from "../../../config/example.config.ts";
import type { Config, ConfigInput } from "../../../config/schema/schema.ts";
import { layersOf } from "../../../config/schema/site-actions.ts";
import { type Validation, validate, validateStored } from "../../../config/schema/validate.ts";
import { settingWarnings } from "../../../config/schema/warnings/warnings.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { guardChanges } from "../../../config/version/deployed-guards.ts";
import {
  nameOfCompiled,
  settingsText,
  withAddresses,
  withNewSettings,
  withSettings,
} from "../../../config/version/settings.ts";
import { asWritten } from "../../../control-plane/operations/written-settings.ts";
import { chooseRoute } from "../../../edge/route/protected-route.ts";
import { passwordsAt } from "../../../edge/route/route-password.ts";
import { readPages } from "../../manual/whole-configurations.ts";
import { readTree } from "../../tidy/source-tree.ts";
import { configFrom, validConfig } from "./valid-config.ts";

type Route = { readonly name: string; readonly actions?: object; readonly [setting: string]: unknown };
type Site = { readonly routes: readonly Route[]; readonly actions?: object; readonly origins?: object };

const PASSWORD = { password: { secret: "ADMIN" } };
const STAGING = { password: { secret: "TEAM", hosts: ["staging.test"] } };
const OFFICE = { access: { allow: { addresses: ["192.0.2.0/24"] } } };
const SIGNED = { signed: { keys: { k: "URL_KEY" } } };
const ORIGIN = { url: "https://origin.test" };

const at = (name: string, path: string | string[], actions: object = {}): Route => ({
  name,
  match: { paths: [path].flat() },
  actions,
});
const rewrite = (from: string, to: string) => ({ rewrite: [{ from, to }] });
const ALL: Route = { name: "all" };
const ADMIN = at("admin", "/admin/*", PASSWORD);
const LANGUAGE = rewrite("/en/*", "/*");

const written = ({ routes, ...rest }: Site) => ({
  origins: { site: ORIGIN, shop: ORIGIN, candidate: ORIGIN },
  regions: { weur: {}, eeur: {}, enam: {} },
  routes: routes.map((route) => ({ origin: "site", ...route })),
  ...rest,
});
const textOf = (result: Validation): string =>
  result.kind === "valid" ? "" : result.errors.map(({ path, detail }) => `${path}: ${detail}`).join("\n");
const errorsOf = (site: Site): string => textOf(validate(written(site)));

const configOf = (site: Site): Config => validConfig(written(site));

function routeFor(site: Site, path: string, host = "www.test") {
  const choice = chooseRoute(configOf(site).routes, { host, path, method: "GET" }, "strict");
  return choice.kind === "route" ? choice.route : expect.unreachable(`${path}: ${choice.kind}`);
}

const PAGES = ["/", "/a.mp3", "/admin/a", "/admin/a.mp3", "/admin/login", "/en/a", "/en/admin/a", "/office/a"];

/** The pages that the edge does not serve to a stranger. The site must load. */
const closedIn = (site: Site, host = "www.test"): string[] =>
  PAGES.filter((path) => {
    const route = routeFor(site, path, host);
    const hasPassword = Object.keys(passwordsAt(route, { host })).length > 0;
    return hasPassword || Object.values(layersOf(route)).some(({ access, signed }) => access || signed);
  });

/** The site after its owner has marked the route of the first error as an exception, as that error says. */
function withException(site: Site): Site {
  const [error = ""] = errorsOf(site).split("\n");
  const position = Number(/^routes\[(\d+)/.exec(error)?.[1]);
  const switches = runInNewContext(`(${/write actions: (\{.*?\})/.exec(error)?.[1] ?? "{}"})`);
  const copied = error.includes("copy the site's password") ? STAGING : {};
  const route = site.routes[position] as Route;
  return {
    ...site,
    routes: site.routes.with(position, { ...route, actions: { ...route.actions, ...switches, ...copied } }),
  };
}

const IN_ADMIN = ["/admin/a", "/admin/a.mp3", "/admin/login"];
const [AUDIO, LOGIN] = [at("audio", "*.mp3"), at("login", "/admin/login")];
const OFFICE_ROUTE = at("office", "/office/*", { ...PASSWORD, ...rewrite("/office/*", "/admin/*") });

interface Opening {
  readonly site: Site;
  readonly advice: string;
  /** The site after the advice, and the pages that are closed then. */
  readonly mended: readonly [Site, string[]];
  /** The pages that are closed if the route is marked as an exception instead. */
  readonly excepted: string[];
}

describe.each<[string, Opening]>([
  [
    "an ending before a folder",
    {
      site: { routes: [AUDIO, ADMIN, ALL] },
      advice: "avoid the password of the later route admin; put the route admin first;",
      mended: [{ routes: [ADMIN, AUDIO, ALL] }, IN_ADMIN],
      excepted: ["/admin/a", "/admin/login"],
    },
  ],
  [
    "a page inside a folder",
    {
      site: { routes: [LOGIN, ADMIN, ALL] },
      advice: "; give this route the same settings;",
      mended: [{ routes: [{ ...LOGIN, actions: PASSWORD }, ADMIN, ALL] }, IN_ADMIN],
      excepted: ["/admin/a", "/admin/a.mp3"],
    },
  ],
  [
    "a route before the rule for everything",
    {
      site: { routes: [LOGIN, { ...ALL, actions: OFFICE }] },
      advice: "; move that to `actions` beside `routes`",
      mended: [{ actions: OFFICE, routes: [LOGIN, ALL] }, PAGES],
      excepted: PAGES.filter((path) => path !== "/admin/login"),
    },
  ],
  [
    "the site's rewrite",
    {
      site: { actions: LANGUAGE, routes: [ADMIN, ALL] },
      advice: 'at "/en/admin/*" too, without its password; to close them, add that to the paths of the route admin;',
      mended: [
        { actions: LANGUAGE, routes: [at("admin", ["/admin/*", "/en/admin/*"], PASSWORD), ALL] },
        [...IN_ADMIN, "/en/admin/a"],
      ],
      excepted: IN_ADMIN,
    },
  ],
  [
    "an open route's rewrite",
    {
      site: { routes: [ADMIN, { ...ALL, actions: LANGUAGE }] },
      advice: 'at "/en/admin/*" too, without its password; to close them, put a copy of this route before it',
      mended: [
        { routes: [ADMIN, at("copy", "/en/admin/*", { ...LANGUAGE, ...PASSWORD }), { ...ALL, actions: LANGUAGE }] },
        [...IN_ADMIN, "/en/admin/a"],
      ],
      excepted: IN_ADMIN,
    },
  ],
  [
    "a folder's rewrite into a guarded one",
    {
      site: { routes: [ADMIN, { ...OFFICE_ROUTE, actions: rewrite("/office/*", "/admin/*") }, ALL] },
      advice: "; to close them, give this route the same guards;",
      mended: [{ routes: [ADMIN, OFFICE_ROUTE, ALL] }, [...IN_ADMIN, "/office/a"]],
      excepted: IN_ADMIN,
    },
  ],
  [
    "a guarded route's rewrite",
    {
      site: { routes: [OFFICE_ROUTE, ALL] },
      advice: 'at "/admin/*" too, without its password; to close them, put a copy of this route before it',
      mended: [{ routes: [OFFICE_ROUTE, ADMIN, ALL] }, [...IN_ADMIN, "/office/a"]],
      excepted: ["/office/a"],
    },
  ],
])("%s", (_case, { site, advice, mended: [mended, closed], excepted }) => {
  test("is refused, and the advice closes only the guarded pages", () => {
    expect(errorsOf(site)).toContain(advice);
    expect(closedIn(mended)).toEqual(closed);
  });

  test.each([{}, STAGING])("can be marked as an exception, which keeps the site's %j", (ofSite) => {
    const marked = withException({ ...site, actions: { ...site.actions, ...ofSite } });
    expect(closedIn(marked)).toEqual(excepted);
    expect(closedIn(marked, "staging.test")).toEqual(ofSite === STAGING ? PAGES : excepted);
  });

  test("is refused as a new version, but stays usable as a stored one", () => {
    const { regions: _fixed, ...settings } = written(site);
    const [deployed, text] = [configOf({ routes: [ALL] }), JSON.stringify(settings)];
    expect(textOf(withNewSettings(deployed, text))).toContain(advice);
    expect(textOf(withSettings(deployed, text))).toBe("");
  });
});

test.each<[string, Site]>([
  [
    "a preview of open pages",
    { routes: [at("admin", "/preview/*", { ...PASSWORD, ...rewrite("/preview/*", "/*") }), ALL] },
  ],
  ["one page for all paths", { actions: rewrite("/*", "/index.html"), routes: [ADMIN, ALL] }],
])("the error for %s does not advise closing the whole site", (_case, site) => {
  expect(errorsOf(site)).toContain("; to keep them closed, change the rewrite");
  expect(closedIn(withException(site))).not.toContain("/");
});

test("a rewrite of a part of a guarded folder is followed too", () => {
  const admin = at("admin", "/admin/*", { ...PASSWORD, ...rewrite("/admin/files/*", "/private/*") });
  expect(errorsOf({ routes: [admin, ALL] })).toContain('at "/private/*" too');
});

test.each<[string, Route[]]>([
  ["rewrites the files", [AUDIO, at("admin", "/admin/*", { ...PASSWORD, ...rewrite("/admin/*", "/admin/a") })]],
  ["would close a login page", [at("files", ["/admin/login", "*.png"]), ADMIN]],
  ["would pass an exception", [AUDIO, at("styles", "*.css", { password: false }), ADMIN]],
])("a guarded route that %s is not simply told to move", (_case, routes) => {
  expect(errorsOf({ routes })).toContain("but first check which requests would change their route");
});

test("the error names every guard that its exception would leave out", () => {
  const error = errorsOf({ routes: [AUDIO, ADMIN, at("paid", "/paid/*", OFFICE), ALL] });
  expect(error).toContain("the password of the later route admin, and the access of the later route paid;");
  expect(error).toContain("write actions: { password: false, access: false } on this route");
});

test("a guard is not advised for the whole site if another route has a different one", () => {
  const adviceBeside = (actions: object) =>
    errorsOf({ routes: [at("films", "/films/*", actions), LOGIN, { ...ALL, actions: PASSWORD }] });
  expect(adviceBeside(PASSWORD)).toContain("; move that to `actions` beside `routes`");
  expect(adviceBeside(SIGNED)).toContain("; give this route the same settings");
});

test("a password for some hosts does not replace a later signature", () => {
  expect(errorsOf({ routes: [at("audio", "*.mp3", STAGING), at("paid", "/paid/*", SIGNED)] })).toContain(
    "avoid the signed",
  );
});

test.each<[string, Site]>([
  ["other credentials", { routes: [at("api", "/admin/api/*", SIGNED), ADMIN, ALL] }],
  ["another folder", { routes: [at("images", "/images/*"), ADMIN, ALL] }],
  [
    "other hosts",
    {
      routes: [
        { name: "a", match: { hosts: ["a.test"] } },
        { ...ADMIN, match: { hosts: ["b.test"] } },
      ],
    },
  ],
  [
    "a route before a rate limit",
    { routes: [AUDIO, { ...ALL, actions: { rateLimit: { requests: 9, perSeconds: 9 } } }] },
  ],
  ["a rewrite of the whole site into a folder", { actions: rewrite("/*", "/site/*"), routes: [ADMIN, ALL] }],
  ["a rewrite at another origin", { routes: [ADMIN, { ...ALL, origin: "shop", actions: LANGUAGE }] }],
  ["another tool's pattern on an open route", { routes: [at("user", "/users/:id"), ALL] }],
])("a file with %s loads", (_case, site) => expect(errorsOf(site)).toBe(""));

describe("a guard with another tool's pattern", () => {
  test.each([
    ["/admin/.*", "/admin/.env"],
    ["/admin/:page", "/admin/:page"],
    ["/(admin|staff)/*", "/(admin%7Cstaff)/a"],
  ])("is refused, and both spellings that the error offers for %s work", (pattern, literalPath) => {
    const guarding = (path: string): Site => ({ routes: [at("admin", path, PASSWORD), ALL] });
    const [, meant = "", literal = ""] =
      /; write "(.+?)".*itself, write "(.+?)"/.exec(errorsOf(guarding(pattern))) ?? [];
    expect(closedIn(guarding(meant))).toEqual(IN_ADMIN);
    expect(closedIn(guarding(literal))).toEqual([]);
    expect(routeFor(guarding(literal), literalPath).name).toBe("admin");
  });

  test.each(["", "/admin"])("matches only dot files as %s/%%2E*", (folder) => {
    const site = { routes: [at("dots", `${folder}/%2E*`, OFFICE), ALL] };
    expect(closedIn(site)).toEqual([]);
    for (const path of ["/.env", "/.git/config", "//.env", "/%252Eenv", "/a/..%2F.env"])
      expect(routeFor(site, folder + path).name, path).toBe("dots");
  });
});

describe("a route before a residency", () => {
  const RECORDS = { ...at("records", "/records/*"), residency: ["weur"] };
  const residencyAt = (routes: Route[], path: string) => routeFor({ routes }, path).residency;

  test("is refused, and the advised move restricts only the later route's requests", () => {
    expect(errorsOf({ routes: [AUDIO, RECORDS, ALL] })).toContain(
      "avoid the residency of the later route records; put the route records first;",
    );
    expect(["/records/a.mp3", "/a.mp3"].map((path) => residencyAt([RECORDS, AUDIO, ALL], path))).toEqual([
      ["weur"],
      undefined,
    ]);
  });

  const RESIDENT = { ...ALL, residency: ["weur"] };
  const PLAIN = written({ routes: [AUDIO, RESIDENT] }) as ConfigInput;
  const WAIVED = written({ routes: [{ ...AUDIO, residency: false }, RESIDENT] }) as ConfigInput;

  test.each([{}, { websocket: true }, { mode: "bypass" }])("with %j loads once it follows the error", (more) => {
    const route = { ...AUDIO, ...more };
    expect(errorsOf({ routes: [route, RESIDENT] })).toContain("write residency: false on this route");
    const routes = [{ ...route, residency: false }, RESIDENT];
    expect(["/a.mp3", "/a"].map((path) => residencyAt(routes, path))).toEqual([undefined, ["weur"]]);
  });

  test("is no exception because another route is one", () => {
    const routes = [{ ...AUDIO, residency: false }, at("files", "/files/*"), RESIDENT];
    expect(errorsOf({ routes })).toMatch(/^routes\[1\]\.match: .*avoid the residency/);
  });

  test("loads with a residency of its own", () => {
    expect(errorsOf({ routes: [{ ...AUDIO, residency: ["enam"] }, RESIDENT] })).toBe("");
  });

  test("with residency: false is deployed, stored and hashed as it is without", () => {
    const plain = configFrom(validateStored(PLAIN));
    expect(compiledText(WAIVED)).toBe(JSON.stringify({ written: PLAIN, config: withAddresses(plain) }));
    expect(settingsText(WAIVED)).toBe(settingsText(PLAIN));
    expect(nameOfCompiled(WAIVED)).toBe(nameOfCompiled(PLAIN));
    expect(guardChanges(validConfig(WAIVED), plain)).toEqual([]);
  });

  test("can be applied again as it is stored, but cannot be added by a version", () => {
    const changesFrom = (deployed: Config) =>
      guardChanges(configFrom(withNewSettings(deployed, settingsText(WAIVED))), deployed);
    expect(changesFrom(validConfig(WAIVED))).toEqual([]);
    expect(changesFrom(validConfig(written({ routes: [RESIDENT] })))).not.toEqual([]);
  });

  test("keeps residency: false in the settings that the local run compiles", () => {
    const config = validConfig(WAIVED);
    expect(textOf(validate({ ...config, ...asWritten(config, WAIVED, config) }))).toBe("");
  });

  test("with a condition gets no warning once it has residency: false", () => {
    const tester = { name: "tester", match: { when: { countries: ["DE"] } } };
    const warningsWith = (residency: unknown) =>
      settingWarnings(validConfig(written({ routes: [{ ...tester, residency }, RESIDENT] }))).join();
    expect(warningsWith(["enam"])).toContain("avoid the residency");
    expect(warningsWith(false)).toBe("");
  });
});

describe("an s3 origin", () => {
  const s3 = { region: "eu-central-1", accessKeyId: "S3_KEY_ID", secretAccessKey: "S3_SECRET" };
  const bucket = (host: string, route = ALL, more = {}): Site => ({
    origins: { site: { url: `https://${host}`, s3, ...more } },
    routes: [route],
  });

  test.each([
    "s3.amazonaws.com",
    "s3.eu-central-1.amazonaws.com",
    "s3-eu-west-1.amazonaws.com",
    "s3-fips.dualstack.us-gov-west-1.amazonaws.com",
    "s3.cn-north-1.amazonaws.com.cn",
  ])("is refused at %s, and loads after either piece of advice", (host) => {
    expect(errorsOf(bucket(host))).toContain(`origins.site.url: names no bucket`);
    expect(errorsOf(bucket(`s3-files.${host}`))).toBe("");
    expect(errorsOf(bucket(host, { ...ALL, actions: rewrite("/*", "/my.files/*") }))).toBe("");
    expect(textOf(validateStored(written(bucket(host))))).toBe("");
  });

  test.each([rewrite("/media/*", "/my.files/*"), rewrite("/*", "/files-*")])(
    "is refused although it has %j",
    (actions) => {
      expect(errorsOf(bucket("s3.amazonaws.com", { ...ALL, actions }))).toContain("names no bucket");
    },
  );

  test("is judged by its `host`, if it has one", () => {
    expect(errorsOf(bucket("s3.amazonaws.com", ALL, { host: "files.s3.amazonaws.com" }))).toBe("");
    expect(errorsOf(bucket("proxy.test", ALL, { host: "s3.amazonaws.com" }))).toContain("origins.site.host: ");
  });
});

/** The values in a block of code, if it is a list of objects or the members of one. */
function valuesIn(block: string): object[] {
  const code = block.replace(/^import .*|export default |[;,]\s*(?![\s\S])/gm, "");
  return [`[${code}\n]`, `[{${code}\n}]`].flatMap((text): object[] => {
    try {
      const values = JSON.parse(JSON.stringify(runInNewContext(text, { defineConfig: (config: object) => config })));
      return values.length > 0 && values.every((value?: Route) => value?.name) ? [{ routes: values }] : values;
    } catch {
      // The block has the other form, or is a program.
      return [];
    }
  });
}

/** What an example's file exports. It imports the published package, which the tests cannot resolve. */
function exportOf(text: string): object {
  const code = stripTypeScriptTypes(text).replace(/^import .*|export default /gm, "");
  return JSON.parse(JSON.stringify(runInNewContext(code, { defineConfig: (config: object) => config })));
}

test("every configuration of the manual and the examples loads, also with a password for staging", () => {
  const blocks = readPages().flatMap(({ text }) => [...text.matchAll(/^```ts\n(.*?)^```/gms)]);
  const files = readTree(".config.ts").filter(({ path }) => path.startsWith("config/"));
  const examples = files.flatMap(({ text }) => (text.includes('from "meridian"') ? [exportOf(text)] : []));
  expect(examples.length).toBeGreaterThanOrEqual(3);
  expect(examples.map((one) => textOf(validate(one))).filter(Boolean)).toEqual([]);
  const configs = [example, ...examples, ...blocks.flatMap(([, block = ""]) => valuesIn(block))]
    .map((value) => ({ ...written({ routes: [ALL] }), ...value }))
    .flatMap((config) => [config, { ...config, actions: { ...STAGING, ...config.actions } }])
    // A fragment that needs its surroundings has other errors, which do not concern this test.
    .filter((config) => validateStored(config).kind === "valid");
  expect(configs.length).toBeGreaterThan(100);
  expect(configs.map((config) => textOf(validate(config))).filter(Boolean)).toEqual([]);
});
