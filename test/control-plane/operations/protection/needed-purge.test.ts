// The purge that `config apply` prints after it has corrected a route with personal pages, against a fake API.

import { afterEach, expect, test } from "vitest";
import { SAVED_COMMENT } from "../../../../config/runtime/version.ts";
import { EXAMPLES } from "../../../../control-plane/api/examples.ts";
import { register } from "../../../../control-plane/cli/commands/config.node.ts";
import { FakeApi, problemReply } from "../../cli/fake-api.ts";
import { runCommand } from "../../cli/run-command.ts";

let api: FakeApi;
afterEach(() => api.stop());

const origins = { shop: { url: "https://b.example" } };
const PERSONAL = { storePersonal: "explicit" };
const LISTED = { ...PERSONAL, bypassCookies: ["member"] };

/** Applies the last of these settings of one route. The first are deployed. `saved` is the id of a saved file's version. */
async function apply(history: readonly object[], { args = [] as string[], saved = "", isRolledBack = false } = {}) {
  const ids = history.map((_, index) => (index === 0 ? "0" : `weur.k3f9x2.${index}`));
  const versions = ids.slice(1).map((id, index) => {
    return {
      id,
      at: "2026-01-01T00:00:00.000Z",
      by: "ann",
      replaces: ids[index],
      ...(id === saved && { comment: SAVED_COMMENT }),
    };
  });
  const state = { ...EXAMPLES.configState, trial: undefined, versions, version: ids.at(isRolledBack ? -2 : -1) };
  api = new FakeApi();
  const address = await api.start(({ url, method }) => {
    if (method === "POST") return { status: 202, body: { ...state, written: ids.at(-1) } };
    if (url === "/v1/config") return { status: 200, body: state };
    const id = url.replace("/v1/config/versions/", "");
    const routes = [{ name: "pages", origin: "shop", ...history[ids.indexOf(id)] }];
    return ids.includes(id) ? { status: 200, body: { id, origins, routes } } : problemReply("internal", "");
  });
  const { out, exit } = await runCommand(register, ["config", "apply", "--canary", "none", ...args, "--api", address]);
  expect(exit).toBe(isRolledBack ? 1 : 0);
  return out.replaceAll(address, "API");
}

const EVERYTHING = "npx meridian purge --everything --wait complete --api API";

test.each([
  ["a new login cookie", [PERSONAL, LISTED]],
  ["a framework", [PERSONAL, { ...PERSONAL, framework: "wordpress" }]],
  ["a new ignored cookie", [PERSONAL, { ...PERSONAL, ignoreCookies: ["seen"] }]],
  ["one ignored cookie less", [{ ...PERSONAL, ignoreCookies: ["seen"] }, PERSONAL]],
  ["another rule for unknown cookies", [PERSONAL, { ...PERSONAL, unknownCookies: "origin" }]],
  ["bypassing the cache", [PERSONAL, { ...PERSONAL, mode: "bypass" }]],
  ["removing storePersonal", [PERSONAL, {}]],
  ["removing storePost", [{ storePost: "explicit" }, {}]],
  ["correcting an applied version", [{}, PERSONAL, LISTED]],
  ["restoring a removed route with a correction", [PERSONAL, { name: "other" }, LISTED]],
])("the purge has a line of its own after %s", async (_, history) => {
  expect((await apply(history)).split("\n")).toContain(`  ${EVERYTHING}`);
});

test.each([
  ["a new cookie on a plain route", [{}, { bypassCookies: ["member"] }]],
  ["adding storePersonal", [{}, PERSONAL]],
  ["another TTL", [PERSONAL, { ...PERSONAL, ttl: { maxSeconds: 5 } }]],
  [
    "reordering cookies",
    [
      ["a", "b"],
      ["b", "a"],
    ].map((bypassCookies) => ({ ...PERSONAL, bypassCookies })),
  ],
  ["the change that follows a correction", [PERSONAL, LISTED, { ...LISTED, showKey: true }]],
])("no purge is printed after %s", async (_, history) => {
  expect(await apply(history)).not.toContain("purge");
});

test("no purge is printed if the correction fails its canary", async () => {
  expect(await apply([PERSONAL, LISTED, {}], { isRolledBack: true })).not.toContain("purge");
});

test("the purge is printed if a local run has applied the saved file first", async () => {
  expect(await apply([PERSONAL, LISTED, LISTED], { saved: "weur.k3f9x2.1" })).toContain(EVERYTHING);
});

test("the purge names the hosts that the route had, and quotes a wildcard for the shell", async () => {
  const on = (...hosts: string[]) => ({ match: { hosts, paths: ["*.html"] } });
  const history = [
    { ...PERSONAL, ...on("a.example", "*.b.example") },
    { ...PERSONAL, ...on("a.example") },
    { ...LISTED, ...on("c.example") },
  ];
  expect(await apply(history)).toContain('npx meridian purge --host a.example "*.b.example" --wait complete --api API');
});

test("--json has the routes and the command", async () => {
  const { neededPurge } = JSON.parse(await apply([PERSONAL, LISTED], { args: ["--json"] }));
  expect(neededPurge).toEqual({ routes: ["pages"], command: EVERYTHING });
});

test("the notice asks for the token, and does not print it", async () => {
  const out = await apply([PERSONAL, LISTED], { args: ["--token", "t0ps3cret"] });
  expect(out).toContain("Add your --token");
  expect(out).not.toContain("t0ps3cret");
});
