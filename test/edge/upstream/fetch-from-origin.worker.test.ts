// What is counted and logged when a site's first origin fails, and which requests a bucket never gets.

import { expect, test, vi } from "vitest";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { UpstreamRequest } from "../../../edge/tier/tier.ts";
import { fetchFromOrigin } from "../../../edge/upstream/fetch-from-origin.worker.ts";
import { originFailure } from "../../../origin/failure.ts";
import type { WorkerOriginClient } from "../../../origin/transport/fetch.worker.ts";
import { validConfig } from "../request/arrival.ts";
import { contextWith } from "../tier/messages.ts";

const URL_A = "http://site.test/a";
const REQUEST: UpstreamRequest = {
  method: "GET",
  headers: new HeadersList(),
  keyed: { url: URL_A, key: "k", forwardPath: "/a" },
  vector: {},
  context: contextWith({ url: URL_A, route: "all", budgetMillis: millis(10_000) }),
};

/** The response of a site whose origin `a` is down and whose backup `b` is up or not, and the counted failovers. */
async function fetchSite(backup: "up" | "down") {
  const config = validConfig({
    origins: { a: { url: "http://a.test", backups: ["b"] }, b: { url: "http://b.test" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "a" }],
  });
  const clientOf = (name: string) =>
    ({
      name,
      readiness: () => "ready",
      request: async () =>
        name === "b" && backup === "up"
          ? {
              kind: "response",
              status: 200,
              headers: [],
              body: null,
              requestAt: epochMillis(0),
              responseAt: epochMillis(0),
            }
          : originFailure("connection_terminated"),
    }) as unknown as WorkerOriginClient;
  const isolateCounters = new Counters("test", "weur");
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  const result = await fetchFromOrigin(REQUEST, config.routes[0] as never, {
    config,
    counters: isolateCounters,
    clientOf,
    readerOf: () => expect.unreachable(),
    waitUntil: () => undefined,
  });
  const logged = warn.mock.calls.length;
  warn.mockRestore();
  const counters = Object.entries(isolateCounters.takeDeltas()?.deltas.counters ?? {});
  return { kind: result.kind, logged, failovers: counters.filter(([name]) => name.includes("failovers")).length };
}

test("a failover is reported if another origin has responded, and not if all have failed", async () => {
  expect(await fetchSite("up")).toEqual({ kind: "response", logged: 1, failovers: 1 });
  expect(await fetchSite("down")).toEqual({ kind: "failure", logged: 0, failovers: 0 });
});

test("a certificate's challenge, which has shown no password, does not reach a bound bucket", async () => {
  const actions = { password: { secret: "TEAM" }, rewrite: [{ from: "/*", to: "/index.html" }] };
  const config = validConfig({
    origins: { files: { url: "https://files.test" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "files", actions }],
  });
  const context = { ...REQUEST.context, url: "http://site.test/.well-known/acme-challenge/t", privateBy: "plain-http" };
  const result = await fetchFromOrigin({ ...REQUEST, context }, config.routes[0], {
    config,
    env: { ORIGIN_FILES: { get: () => expect.unreachable() } },
    clientOf: () => expect.unreachable(),
  });
  expect(result).toMatchObject({ kind: "failure", proxyError: "proxy_configuration_error" });
});

test.each([
  ["no Kerberos ticket, even if an edge has admitted it", "Negotiate YIIDAAYGKwYBBQUC", ["a"], "kerberos-login"],
  ["other logins", "Basic YW5uOnRlYQ==", ["a", "b"], "origin-connection-refused"],
])("a backup without the setting kerberos gets %s", async (_, authorization, expected, code) => {
  const config = validConfig({
    origins: { a: { url: "http://a.test", kerberos: "per-request", backups: ["b"] }, b: { url: "http://b.test" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "a" }],
  });
  const called: string[] = [];
  const clientOf = (name: string) => {
    const request = async () => {
      called.push(name);
      return originFailure("connection_refused");
    };
    return { name, readiness: () => "ready", request } as unknown as WorkerOriginClient;
  };
  const headers = HeadersList.from([["authorization", authorization]]);
  const request = { ...REQUEST, headers, context: { ...REQUEST.context, passes: true } };
  const result = await fetchFromOrigin(
    request,
    config.routes[0] as never,
    {
      config,
      counters: new Counters("test", "weur"),
      clientOf,
      readerOf: () => expect.unreachable(),
      waitUntil: () => undefined,
    } as never,
  );
  expect(called).toEqual(expected);
  expect(result).toMatchObject({ kind: "failure", code });
});
