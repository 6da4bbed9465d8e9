// Logins behind the configuration of `init`, and what `doctor` says about those that are refused. Each program checks a
// form by the headers that the edge's own code gives it.

import { describe, expect, test } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { hostSeenBy } from "../../../config/schema/presented-name.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import { checkForms } from "../../../control-plane/doctor/site/login-origin.ts";
import { hostAtOrigin, type ObservedUrl } from "../../../control-plane/doctor/site/observation.ts";
import { type Advice, adviceOn } from "../../../control-plane/init/advice.ts";
import { survey } from "../../../control-plane/init/survey.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { presentAsSameOrigin } from "../../../edge/request/site-names.ts";

const [SERVER, DOOR, PUBLIC] = ["http://127.0.0.1:3000", "http://127.0.0.1:8787", "https://www.site.test"];
const LOGIN = '<title>Notes</title><input type="password">';
const ROUTE = routeSchema.parse({ name: "all", origin: "site" });

type Sent = Readonly<Record<string, string | undefined>>;
interface Reply {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly body: string;
}
interface Program {
  get(path: string, sent: Sent): Reply;
  accepts(sent: Sent): boolean;
}

const page = (text: string, headers = {}): Reply => ({
  status: 200,
  headers: { "content-type": "text/html", ...headers },
  body: text,
});
const comparingWith = (header: string, text = LOGIN): Program => ({
  get: () => page(text),
  accepts: (sent) => new URL(`${sent.origin}`).host === sent[header],
});
const configuredAs = (base: string, text = LOGIN): Program => ({
  get: () => page(text),
  accepts: ({ origin }) => origin === base,
});
const canonical = (base: string): string => `<link rel="canonical" href="${base}/">`;
const ghost = (base: string): Program =>
  configuredAs(base, `<meta name="generator" content="Ghost 6.65">${canonical(base)}<a href="${base}/">`);

function betterAuth(base?: string, ...trusted: string[]): Program {
  const baseFor = ({ host }: Sent): string => base ?? `http://${host}`;
  const accepts = (sent: Sent): boolean => [baseFor(sent), ...trusted].includes(`${sent.origin}`);
  const get = (path: string, sent: Sent): Reply => {
    if (path === "/api/auth/ok") return page("", { "content-type": "application/json" });
    if (!path.startsWith("/api/auth/reset-password/")) return page("<title>Notes</title>");
    const target = new URL(`${new URL(path, SERVER).searchParams.get("callbackURL")}`, baseFor(sent));
    if (!accepts({ ...sent, origin: target.origin })) return { ...page(""), status: 403 };
    return { ...page("", { location: `${target}?error=INVALID_TOKEN` }), status: 302 };
  };
  return { get, accepts };
}

async function init(program: Program, url = SERVER): Promise<Advice> {
  const fetchSite = async (path: string, sent: Sent = {}) => ({
    path,
    setCookies: [],
    isWhole: true,
    ...program.get(path, sent),
  });
  const found = await survey(fetchSite, new URL(url), new URL(DOOR).host);
  return found.kind === "failed" ? expect.unreachable(found.reason) : adviceOn(found);
}

/** Whether a program accepts a form from a page of `site`, behind an origin with these settings. */
function logsIn(program: Program, settings: object, site = DOOR): boolean {
  const origin = originSchema.parse(settings);
  const { protocol, host } = new URL(site);
  const headers = HeadersList.from([
    ["origin", site],
    ["x-forwarded-host", host],
    ["host", hostSeenBy(origin, host)],
  ]);
  const config = { aliases: {}, origins: { site: origin }, routes: [ROUTE] };
  const names = { config, route: ROUTE, origin, site: { scheme: protocol.slice(0, -1), host } };
  presentAsSameOrigin(headers, { ...names, method: "POST", target: "/login" });
  return program.accepts(Object.fromEntries(headers));
}

describe("after init", () => {
  test.each<[string, Program]>([
    ["compares Origin with Host", comparingWith("host")],
    ["compares it with X-Forwarded-Host", comparingWith("x-forwarded-host")],
    ["has the CDN as its base URL, and does not show that", configuredAs(DOOR)],
    ["is Ghost at the CDN's address", ghost(DOOR)],
    ["is Ghost at its own address", ghost(SERVER)],
    ["is Ghost at the CDN's other name", ghost("http://localhost:8787")],
    ["is better-auth without a base URL", betterAuth()],
    ["is better-auth at the CDN's address", betterAuth(DOOR)],
    ["is better-auth at the CDN's other name", betterAuth("http://localhost:8787")],
    ["is better-auth at its own address", betterAuth(SERVER)],
    ["is better-auth at its server's other name", betterAuth("http://localhost:3000")],
  ])("users log in to a local program that %s", async (_, program) => {
    const { origin } = await init(program);
    expect(logsIn(program, origin)).toBe(true);
    expect(origin.originHeader).not.toBe("host");
  });

  test("a program may get a base URL later, for the local run or for a deployment", async () => {
    const { origin, warnings } = await init(comparingWith("host"));
    expect(warnings).toEqual([expect.stringContaining(`set it to the public one (here ${DOOR})`)]);
    for (const site of [DOOR, PUBLIC]) {
      expect([logsIn(configuredAs(site), origin, site), logsIn(comparingWith("host"), origin, site)]).toEqual([
        true,
        true,
      ]);
    }
  });

  test.each([ghost, betterAuth])(
    "a program at its own address is told to change it and to run init again",
    async (at) => {
      const { origin, warnings } = await init(at(SERVER));
      expect(warnings).toEqual([expect.stringContaining(`to ${DOOR}, and run: npx meridian init ${SERVER}/ --force`)]);
      expect(logsIn(at(PUBLIC), origin, PUBLIC)).toBe(true);
      expect((await init(at(DOOR))).warnings).toEqual([]);
    },
  );

  test("a server that has another site for the CDN's name keeps its own", async () => {
    const own = comparingWith("host");
    const get: Program["get"] = (path, sent) =>
      sent.host === "127.0.0.1:3000" ? own.get(path, sent) : page("<title>Welcome to nginx!</title>");
    const { origin, warnings } = await init({ ...own, get });
    expect([origin, logsIn(own, origin)]).toEqual([{ url: SERVER }, true]);
    expect(warnings).toEqual([expect.stringContaining('and originHeader: "site"')]);
    expect(logsIn(configuredAs(DOOR), { ...origin, originHeader: "site" })).toBe(true);
  });

  test("a public server works in the local run, and its owner is asked about the deployment", async () => {
    const { origin, warnings } = await init(comparingWith("host"), "https://app.hoster.test");
    expect([logsIn(comparingWith("host"), origin), logsIn(configuredAs(PUBLIC), origin, PUBLIC)]).toEqual([true, true]);
    expect(warnings).toEqual([expect.stringMatching(/before you deploy.*"site".*"host"/)]);
  });

  test("Next.js on Vercel gets its own name with a warning, unless its login has another", async () => {
    const onVercel = (program: Program): Program => ({
      ...program,
      get: (path, sent) => (path === "/" ? page("/_next/", { "x-vercel-id": "1" }) : program.get(path, sent)),
    });
    const plain = await init(onVercel(comparingWith("host")), "https://app.vercel.test");
    expect([plain.origin.originHeader, plain.warnings]).toEqual([
      "host",
      [expect.stringContaining("in deployments too")],
    ]);
    const { origin } = await init(onVercel(betterAuth(PUBLIC)), "https://app.vercel.test");
    expect(logsIn(betterAuth(PUBLIC), origin, PUBLIC)).toBe(true);
  });
});

describe("doctor", () => {
  const EARLIER = { url: SERVER, originHeader: "host" };

  async function findings(program: Program, settings: object, site: string): Promise<string[]> {
    const step = {
      url: new URL(site),
      plan: { route: ROUTE, origin: originSchema.parse(settings), originPath: "/", originHeaders: {} },
    };
    const get = (path: string, sent: Sent) => ({
      ...program.get(path, sent),
      isWhole: true,
      setCookies: [],
      cookies: new Map(),
    });
    const direct = [[get("/", { host: hostAtOrigin(step) })], []] as const;
    const observed: ObservedUrl = { ...step, destination: "document", direct, through: direct, errors: {}, varied: [] };
    const results = await checkForms([observed], async ({ method, path, headers }) => {
      expect(method).toBeUndefined();
      return get(path, headers);
    });
    return results.map(({ severity, advice }) => `${severity}: ${advice}`);
  }

  const SET_SITE = 'Set origins.site.originHeader to "site"';
  test.each<[string, Program, object, string, string]>([
    ["Ghost", ghost(DOOR), EARLIER, DOOR, "problem"],
    ["Ghost with the local run's default", ghost(DOOR), { url: SERVER }, DOOR, "problem"],
    ["a deployed Ghost", ghost(PUBLIC), EARLIER, PUBLIC, "problem"],
    ["better-auth", betterAuth(DOOR), EARLIER, DOOR, "problem"],
    ["a deployed better-auth", betterAuth(PUBLIC), EARLIER, PUBLIC, "problem"],
    ["a login that names the local run", configuredAs(DOOR, LOGIN + canonical(DOOR)), EARLIER, DOOR, "warning"],
    [
      "a form that names the site",
      configuredAs(PUBLIC, `<form method=post action="${PUBLIC}/in">`),
      EARLIER,
      PUBLIC,
      "warning",
    ],
  ])("finds the refused logins of %s, and its advice mends them", async (_, program, settings, site, severity) => {
    expect(logsIn(program, settings, site)).toBe(false);
    expect(await findings(program, settings, site)).toEqual([expect.stringContaining(`${severity}: ${SET_SITE}`)]);
    const mended = { ...settings, originHeader: "site" };
    expect([logsIn(program, mended, site), await findings(program, mended, site)]).toEqual([true, []]);
  });

  test("names the base URL if better-auth refuses the public name too", async () => {
    const program = betterAuth("http://other.test");
    expect(await findings(program, { url: SERVER, host: "client" }, DOOR)).toEqual([
      `problem: Set its baseURL to ${DOOR}`,
    ]);
    expect(await findings(program, EARLIER, DOOR)).toEqual([expect.stringContaining(`${DOOR}. ${SET_SITE}`)]);
  });

  test.each<[string, Program, string]>([
    ["a program that compares Origin with Host", comparingWith("host"), DOOR],
    ["one with the public name in its template", comparingWith("host", LOGIN + canonical(PUBLIC)), PUBLIC],
    ["a site without forms", comparingWith("host", canonical(DOOR)), DOOR],
    ["Ghost at its own address", ghost(SERVER), DOOR],
    ["better-auth at its own address", betterAuth(SERVER), DOOR],
    ["better-auth without a base URL", betterAuth(), DOOR],
    ["better-auth that trusts both names", betterAuth(DOOR, SERVER), DOOR],
  ])('does not object to originHeader: "host" for %s', async (_, program, site) => {
    expect([logsIn(program, EARLIER, site), await findings(program, EARLIER, site)]).toEqual([true, []]);
  });
});
