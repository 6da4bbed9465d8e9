// Real better-auth with a base URL, behind the configuration that `init` writes. It refuses every POST whose `Origin`
// is not that URL. Requests have a browser's headers and cookies, but need no browser.

import { beforeAll, expect, test } from "vitest";
import { epochMillis } from "../../config/runtime/units.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { routeSchema } from "../../config/schema/schema.ts";
import { checkForms } from "../../control-plane/doctor/site/login-origin.ts";
import { observeAsGuests, twoGuests } from "../../control-plane/doctor/site/visits.ts";
import { CookieJar } from "../../control-plane/site/cookie-jar.ts";
import { fetchResponse } from "../../control-plane/site/fetch-response.node.ts";
import { APPS } from "./app.node.ts";
import { freePorts, meridianBefore } from "./meridian.node.ts";
import { serve } from "./program.node.ts";

const ports = await freePorts();
const [direct, through] = [`http://127.0.0.1:${ports.site}`, `http://127.0.0.1:${ports.cdn}`];
const now = () => epochMillis(Date.now());

beforeAll(async () => {
  // better-auth skips its checks in tests.
  const env = { PORT: String(ports.site), BASE_URL: through, NODE_ENV: "production", TEST: "false" };
  return (await serve(ports.site, process.execPath, ["server.js"], { cwd: `${APPS}/better-auth`, env })).stop;
});
beforeAll(async () => (await meridianBefore(direct, ports.cdn)).stop);

/** A visitor with cookies of their own. */
function newVisitor() {
  const jar = new CookieJar();
  const send = async (path: string, requestHeaders: Record<string, string>, body?: object): Promise<Response> => {
    const cookie = jar.pairsFor(path).join("; ");
    const headers = { "user-agent": "Mozilla/5.0 Chrome/140.0.0.0", ...requestHeaders, ...(cookie && { cookie }) };
    const response = await fetch(through + path, {
      headers,
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    jar.receive(response.headers.getSetCookie(), path, now());
    return response;
  };
  return {
    heading: async () => /<h1>(.*)<\/h1>/.exec(await (await send("/", { accept: "text/html" })).text())?.[1],
    session: async () => (await (await send("/api/auth/get-session", {})).json())?.user.name,
    post: async (action: string, body: object, origin = through): Promise<number> => {
      const site = origin === through ? "same-origin" : "cross-site";
      const headers = { origin, referer: `${origin}/`, "sec-fetch-site": site, "content-type": "application/json" };
      const response = await send(`/api/auth/${action}`, headers, body);
      await response.arrayBuffer();
      return response.status;
    },
  };
}

const account = (name: string) => ({ name, email: `${name.toLowerCase()}@site.test`, password: "made-up password" });

test("a user signs up, has a session, signs out and signs in, while a guest stays a guest", async () => {
  const [ada, guest] = [newVisitor(), newVisitor()];
  const seen = async () => [await guest.heading(), await ada.heading(), await ada.session(), await guest.session()];
  const [OUT, IN] = [
    ["Guest", "Guest", undefined, undefined],
    ["Guest", "Ada", "Ada", undefined],
  ];
  expect(await seen()).toEqual(OUT);
  expect([await ada.post("sign-up/email", account("Ada")), await seen()]).toEqual([200, IN]);
  expect([await ada.post("sign-out", {}), await seen()]).toEqual([200, OUT]);
  expect([await ada.post("sign-in/email", account("Ada")), await seen()]).toEqual([200, IN]);
});

test("a page of another site cannot sign a user out", async () => {
  const bob = newVisitor();
  await bob.post("sign-up/email", account("Bob"));
  expect([await bob.post("sign-out", {}, "http://other.example"), await bob.session()]).toEqual([403, "Bob"]);
});

test.each([
  [{ originHeader: "host" }, ["problem"]],
  [{ originHeader: "site" }, []],
  [{ host: "client" }, []],
])("doctor's findings on logins with %j are %j", async (settings, severities) => {
  const [origin, route] = [
    originSchema.parse({ url: direct, ...settings }),
    routeSchema.parse({ name: "all", origin: "site" }),
  ];
  const step = {
    url: new URL(through),
    destination: "document",
    plan: { origin, route, originPath: "/", originHeaders: {} },
  } as const;
  const observed = await observeAsGuests(step, twoGuests(), { cdn: through, get: fetchResponse, now });
  expect((await checkForms([observed], fetchResponse)).map(({ severity }) => severity)).toEqual(severities);
});
