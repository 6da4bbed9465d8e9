// Every client with which a command requests a site reads the longest headers that the cache accepts.

import { once } from "node:events";
import { createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";
import tls from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { KiB } from "../../../config/runtime/units.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { arrivalPorts } from "../../../control-plane/deploy/arrival/arrival.node.ts";
import { checkOrigins } from "../../../control-plane/doctor/origin-checks.ts";
import { originInfo } from "../../../control-plane/doctor/origin-info.node.ts";
import { siteFetcherOf } from "../../../control-plane/init/look.node.ts";
import { measureNewConnections } from "../../../control-plane/latency/new-connection.node.ts";
import { Prober } from "../../../control-plane/latency/probe.node.ts";
import { DIRECT_HEADER_BYTES } from "../../../control-plane/site/long-headers.ts";
import { ORIGIN_HEADER_BYTES } from "../../../origin/failure.ts";
import { TEST_AUTHORITY, TEST_KEY, VALID_CERTIFICATE } from "../../fixtures/certificates.ts";
import { serve } from "../../fixtures/scoped.node.ts";

const { url } = await serve(({ headers }, response) => {
  const length = ORIGIN_HEADER_BYTES + (headers.host === "too-long.test" ? KiB : -KiB);
  response.writeHead(200, { "cache-tags": "a".repeat(length) }).end();
});

test("init accepts the headers that the cache accepts, and no longer ones", async () => {
  expect(DIRECT_HEADER_BYTES).toBe(ORIGIN_HEADER_BYTES);
  const fetchSite = siteFetcherOf(url, new AbortController().signal);
  expect((await fetchSite("/")).status).toBe(200);
  await expect(fetchSite("/", { host: "too-long.test" })).rejects.toThrow("its headers are too long");
});

test("doctor accepts them too, and reports longer ones as a problem", async () => {
  const origins = { good: originSchema.parse({ url }), bad: originSchema.parse({ url, host: "too-long.test" }) };
  expect(checkOrigins(await originInfo(origins))).toMatchObject([
    { severity: "ok" },
    { severity: "problem", advice: expect.stringContaining("fewer tags") },
  ]);
});

test("latency reads them on open and on new connections", async () => {
  const prober = new Prober(url);
  onTestFinished(() => prober.close());
  expect(JSON.stringify(await prober.probe("/", {}))).toContain('"status":200');
  expect(await measureNewConnections(new URL(url))).toBeDefined();
});

test.each([
  ["avoids its limit on headers", true, "1.1"],
  ["uses it if the server has nothing else", false, "2.0"],
])("where HTTP/2 is offered, latency measures with it, and init %s", async (_, allowHTTP1, version) => {
  const versions: string[] = [];
  const secure = createSecureServer({ key: TEST_KEY, cert: VALID_CERTIFICATE, allowHTTP1 }, (request, response) => {
    versions.push(request.httpVersion);
    response.end();
  });
  await once(secure.listen(0, "127.0.0.1"), "listening");
  const site = `https://127.0.0.1:${(secure.address() as AddressInfo).port}`;
  const [prober, authorities] = [new Prober(site), tls.getCACertificates("default")];
  tls.setDefaultCACertificates([TEST_AUTHORITY]);
  onTestFinished(async () => {
    tls.setDefaultCACertificates(authorities);
    await prober.close();
    secure.close();
  });
  await prober.probe("/", {});
  await siteFetcherOf(site, new AbortController().signal)("/");
  expect(versions).toEqual(["2.0", version]);
});

test.each(["directly", "through a proxy"])("deploy reads them %s", async (way) => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("no_proxy", "127.0.0.1");
  vi.stubEnv("https_proxy", url);
  vi.stubEnv("CLOUDFLARE_API_BASE_URL", way === "directly" ? undefined : url);
  expect(await arrivalPorts().fetchHost?.(url, {})).toMatchObject({ status: 200 });
});
