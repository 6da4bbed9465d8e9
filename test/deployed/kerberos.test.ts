// A Kerberos ticket is refused if it would reach a server that may remember the login by connection, and only then.

import { expect, test } from "vitest";
import { SITE_URL, WholeSite } from "./whole-site.node.ts";

const TICKET = `Negotiate ${btoa("\x60\x82\x02\x00\x06\x06\x2b\x06\x01\x05\x05\x02ticket")}`;
const REFUSED = { status: 400, tickets: 0 };

async function resultOf({ route, config, method, headers, authorization = TICKET }) {
  const routes = [{ name: "all", origin: "site", ...route }];
  const site = await WholeSite.start({ world: "one", config: { routes, ...config } });
  const { status } = await site.get("/a", { method, headers: { authorization, ...headers } });
  const tickets = site.fetched.filter((request) => request.headers.get("authorization") === authorization);
  return { status, tickets: tickets.length };
}

test.each([
  ["on a cached route", {}],
  ["in a POST on a bypassed route", { route: { mode: "bypass" }, method: "POST" }],
  ["in a WebSocket's handshake", { headers: { upgrade: "websocket", "sec-websocket-key": "k" } }],
  ["in the scheme Kerberos", { authorization: TICKET.replace("Negotiate", "kerberos") }],
  ["that also has NTLM's signature", { authorization: `Negotiate ${btoa(`NTLMSSP\0\x01\0\0\0${"t".repeat(400)}`)}` }],
])("a ticket %s is refused", async (_, story) => {
  expect(await resultOf(story)).toEqual(REFUSED);
});

test.each([
  ["removes it", { request: { remove: ["Authorization"] } }, 200],
  ["replaces it", { request: { set: { Authorization: "Bearer of-the-route" } } }, 200],
  ["redirects", { redirect: { paths: [{ from: "/a", to: "/b" }] } }, 302],
])("a ticket is not refused by a route that %s", async (_, actions, status) => {
  expect(await resultOf({ route: { actions } })).toEqual({ status, tickets: 0 });
});

test.each([
  ["backup", { backups: ["other"] }],
  ["partner", { balance: { site: 1, other: 1 } }],
  ["replica", { replicas: ["other"] }],
  ["shadow", { shadow: { origin: "other", percent: 1 } }],
])("a ticket is forwarded only if both the origin and its %s check every request", async (_, servers) => {
  const declared = { kerberos: "per-request" };
  const under = (site, other) => {
    const origins = {
      site: { url: "https://origin.test", place: "enam", ...servers, ...site },
      other: { url: "https://other.test", place: "weur", ...other },
    };
    return resultOf({ config: { origins } });
  };
  expect([await under(declared, {}), await under({}, declared)]).toEqual([REFUSED, REFUSED]);
  expect(await under(declared, declared)).toEqual({ status: 200, tickets: 1 });
});

test.each([
  ["forwards it", undefined, true],
  ["removes it", { request: { remove: ["Authorization"] } }, false],
])("explain says whether a ticket is refused by a route that %s", async (_, actions, isRefused) => {
  const site = await WholeSite.start({ world: "one", config: { routes: [{ name: "all", origin: "site", actions }] } });
  const query = new URLSearchParams({ url: `${SITE_URL}/a`, fields: `Authorization: ${TICKET}` });
  const text = await site.until((await site.control(`/v1/explain?${query}`)).text());
  expect([text.includes("Kerberos may log in"), text.includes('"route":"all"')]).toEqual([isRefused, !isRefused]);
});
