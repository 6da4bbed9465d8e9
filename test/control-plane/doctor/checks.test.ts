// Every check of `meridian doctor` passes if its problem is absent, and fails with advice if the problem is present.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { bytes, MiB, millis } from "../../../config/runtime/units.ts";
import type { DiagnosedNode, Diagnosis } from "../../../control-plane/api/observe/diagnosis.ts";
import { checkConfiguration } from "../../../control-plane/deploy/checks/configuration-checks.ts";
import {
  type CdnInfo,
  checkCdn,
  checkOwnCode,
  checkReach,
  checkRefusedPurges,
} from "../../../control-plane/doctor/cdn-checks.ts";
import type { CheckResult } from "../../../control-plane/doctor/check-result.ts";
import { checkMachine, type MachineInfo } from "../../../control-plane/doctor/machine-checks.ts";
import { checkOrigin } from "../../../control-plane/doctor/origin-checks.ts";
import { connectionError } from "../../../control-plane/site/connection-errors.ts";
import { validConfig } from "../../config/schema/valid-config.ts";

/** The results other than ok, in short form. Each must have advice. */
const problemsOf = (results: readonly CheckResult[]): string[] =>
  results
    .filter(({ severity }) => severity !== "ok")
    .map(({ severity, check, detail, advice }) => {
      expect(advice).toMatch(/\w{3}/);
      return `${severity} ${check}: ${detail}`;
    });

describe("the checks of a machine", () => {
  const clone = { npm: "11.0.0", packageError: undefined, browser: "/usr/bin/chromium" };
  const good: MachineInfo = {
    node: "26.15.1",
    takenPorts: [],
    availableMemory: bytes(8192 * MiB),
    regions: ["weur", "enam", "apac"],
    clone,
  };

  test("find nothing where all is well", () => expect(problemsOf(checkMachine(good))).toEqual([]));

  test.each([
    [{ npm: undefined }, "problem npm: cannot be run"],
    [{ npm: "9.8.1" }, "warning npm: 9.8.1 is old"],
    [
      { packageError: "node_modules/hono is not 4.13.19" },
      "problem packages: not as in the lockfile: node_modules/hono",
    ],
    [
      { takenPorts: [{ port: 8787, purpose: "front door" }] },
      "warning ports: used by other programs: 8787 (front door)",
    ],
    [{ availableMemory: bytes(700 * MiB) }, "warning memory: not enough for every region"],
    [{ browser: undefined }, "warning browser: none"],
  ] as const)("find the one problem in %j", (change, problem) => {
    expect(problemsOf(checkMachine({ ...good, ...change, clone: { ...clone, ...change } }))).toEqual([
      expect.stringContaining(problem),
    ]);
  });
});

describe("the checks of a configuration", () => {
  const check = (origin: object, settings = {}, runsOn: CdnInfo["runsOn"] = "platform") => {
    const config = validConfig({
      origins: { shop: { url: "https://shop.example.com", secretHeader: { name: "X-Key", secret: "K" }, ...origin } },
      regions: { weur: {} },
      routes: [{ name: "all", origin: "shop" }],
      controlHost: "control.example.com",
    });
    return problemsOf(checkConfiguration({ kind: "loaded", config, settings }, runsOn));
  };

  test("find nothing where all is well", () => expect(check({})).toEqual([]));

  test("report an invalid one with its errors", () => {
    const lines = ["x.ts is not a valid configuration:", "  routes[1].match: can never be used"];
    expect(problemsOf(checkConfiguration({ kind: "unusable", lines }))).toEqual([
      "problem configuration: routes[1].match: can never be used",
    ]);
  });

  test("say nothing against a deployment when a local run is checked", () => {
    expect(check({ url: "http://10.0.0.1" }, { placement: {} }, "machine")).toEqual([]);
  });

  test("warn of what a deployment would be refused for, which a local run can do with", () => {
    expect(check({ url: "http://10.0.0.1" })).toEqual([expect.stringMatching(/^warning deployment: origins.shop.url/)]);
    expect(check({}, { placement: {} })).toEqual([
      expect.stringMatching(/^warning deployment: wrangler.toml: placement/),
    ]);
    expect(check({ url: "http://127.0.0.1:8799" })).toEqual([expect.stringContaining("has the example origin")]);
  });
});

describe("the check of an origin", () => {
  const check = (...headers: Readonly<Record<string, string>>[]) =>
    checkOrigin({ name: "shop", url: "https://o.example", responses: { headers } });

  test("passes one that responds by itself", () => {
    const own = { "cf-cache-status": "DYNAMIC", "x-cache": "MISS from a", age: "0", "cache-status": "a; fwd=miss" };
    expect(problemsOf([check(own, own), check({}, {})])).toEqual([]);
  });

  test("does not take Meridian for a cache, if the origin has the site's own name", () => {
    expect(problemsOf([check({}, { age: "7", "meridian-request-id": "1" })])).toEqual([]);
  });

  test("warns of a cache that gave the second response", () => {
    expect(problemsOf([check({}, { age: "7" })])).toEqual([
      expect.stringMatching(/^warning origin shop: .*behind a cache \(age: 7\), which purges do not reach$/),
    ]);
    // The request from here passes a cache that Meridian's own requests bypass.
    expect(problemsOf([check({}, { "cf-cache-status": "HIT" })])).toEqual([
      expect.stringContaining("unless it is in the Worker's own zone"),
    ]);
  });

  test.each([
    ["DEPTH_ZERO_SELF_SIGNED_CERT", /NODE_EXTRA_CA_CERTS.*npx meridian up/],
    ["CERT_HAS_EXPIRED", /Renew/],
    ["ECONNREFUSED", /Start it/],
  ])("has advice for %s", (code, advice) => {
    const responses = { error: code, advice: connectionError(code, "").advice };
    expect(checkOrigin({ name: "shop", url: "https://o.example", responses }).advice).toMatch(advice);
  });

  test("reports one that cannot be reached", () => {
    const responses = { error: "nothing listens there" };
    expect(problemsOf([checkOrigin({ name: "shop", url: "https://o.example", responses })])).toEqual([
      "problem origin shop: https://o.example cannot be reached: nothing listens there",
    ]);
  });
});

describe("the checks of a running CDN", () => {
  const NODE_INFO = {
    version: "v1",
    isolate: "a",
    colo: "AMS",
    clock: "stands",
    cacheApi: "works",
    computationMillis: millis(12),
  } as const;
  const node = (region: RegionId, colo: string, more: Partial<DiagnosedNode> = {}): DiagnosedNode => ({
    kind: "hub",
    region,
    roundTripMillis: 20,
    clockAheadMillis: 2,
    facts: { ...NODE_INFO, colo, isolate: colo },
    ...more,
  });
  const weur = node("weur", "AMS");
  const enam = node("enam", "IAD");
  const edge = { ...NODE_INFO, isolate: "edge" };
  const check = (changes: Partial<Diagnosis>, runsOn: CdnInfo["runsOn"] = "platform") =>
    problemsOf(
      checkCdn({ diagnosis: { region: "weur", edge, missingSecrets: [], nodes: [weur, enam], ...changes }, runsOn }),
    );
  const withInfo = (change: Partial<NonNullable<DiagnosedNode["facts"]>>): DiagnosedNode =>
    node("enam", "IAD", { facts: { ...NODE_INFO, colo: "IAD", isolate: "IAD", ...change } });

  test("find nothing where all is well", () => expect(check({})).toEqual([]));

  test("name the own code that runs, or else the project's", () => {
    expect(checkOwnCode(["fetchOrigin"], {})[1]?.detail).toContain("fetchOrigin makes what is cached");
    expect(checkOwnCode(undefined, { hasOwnWorker: true })).toHaveLength(1);
    expect([...checkOwnCode([], { hasOwnWorker: true }), ...checkOwnCode(undefined, {})]).toEqual([]);
  });

  test.each([
    [
      "a silent region",
      { nodes: [weur, { kind: "hub", region: "enam", reason: "did not respond in time" }] },
      "problem region enam: none of its nodes responds",
    ],
    [
      "a silent shard",
      { nodes: [weur, enam, { kind: "shard", index: 2, region: "enam", reason: "cannot be reached" }] },
      "problem region enam: shard 2 of enam",
    ],
    [
      "two regions at one place",
      { nodes: [weur, node("me", "AMS")] },
      "warning places: regions share a data centre: weur and me in AMS",
    ],
    [
      "an old version",
      { nodes: [weur, withInfo({ version: "v0" })] },
      "warning versions: several run: v1 (2 nodes), v0 (1 nodes)",
    ],
    ["a missing secret", { missingSecrets: ["SHOP_KEY"] }, "problem secrets: not set: SHOP_KEY"],
    ["memory shared with the edge", { edge: { ...edge, isolate: "IAD" } }, "warning memory of nodes"],
    [
      "a wrong clock",
      { nodes: [weur, { ...enam, clockAheadMillis: -3000 }] },
      "warning clocks: ahead of the control API's: hub of enam by -3000 ms",
    ],
    ["a slow processor", { nodes: [withInfo({ computationMillis: 900 })] }, "warning processor"],
    ["late overwrites", { edge: { ...edge, cacheOverwrite: "late" } }, "warning cache API: does not show an overwrite"],
    ["no Cache API", { edge: { ...edge, cacheApi: "fails" } }, "warning cache API: keeps nothing"],
    [
      "a script without a version",
      { edge: { ...edge, version: undefined }, nodes: [withInfo({ version: undefined })] },
      "warning cache API: is not used",
    ],
  ] satisfies [string, Partial<Diagnosis>, string][])("find %s", (_, changes, problem) => {
    expect(check(changes)).toEqual([expect.stringContaining(problem)]);
  });

  test("expect no Cache API of a trial, and never advise its owner to change production", () => {
    const trial = { site: "https://cdn-trial.team.workers.dev", boundOrigins: [] };
    expect(check({ trial, edge: { ...edge, cacheApi: "fails" } })).toEqual([]);
    const broken: Diagnosis = {
      region: "weur",
      edge,
      trial,
      missingSecrets: ["KEY"],
      nodes: [withInfo({ version: "older" })],
    };
    const advice = checkCdn({ diagnosis: broken, runsOn: "platform" }).flatMap((result) => result.advice ?? []);
    expect(advice).toEqual(Array(2).fill(expect.stringMatching(/deploy --trial$/)));
  });

  test("report a control API that does not respond, unless nothing says that there is one", () => {
    const failure = { kind: "unreachable", api: "http://127.0.0.1:8786", code: "ECONNREFUSED", detail: "" } as const;
    expect(problemsOf([checkReach(failure, false)])).toEqual([]);
    expect(problemsOf([checkReach(failure, true)])).toEqual(["problem CDN: Nothing listens at http://127.0.0.1:8786."]);
  });

  test("expect one place and shared memory on one machine", () => {
    const nodes = [weur, node("enam", "AMS")];
    expect(check({ nodes, edge: { ...edge, isolate: "AMS" } }, "machine")).toEqual([]);
  });

  test("still report regions and secrets if no node responds", () => {
    const nodes: DiagnosedNode[] = [{ kind: "hub", region: "weur", reason: "cannot be reached" }];
    expect(check({ nodes, missingSecrets: ["K"] })).toHaveLength(2);
  });
});

test("refused purges are a warning that names their methods and the relay", () => {
  expect(checkRefusedPurges({})).toEqual([]);
  const names = ["PURGE https://h/a", "BAN https://h/", "PURGE https://h/b"];
  const refusedPurges = names.map((name) => ({ name, requests: 1, hitRatio: 0, causes: [] }));
  expect(checkRefusedPurges({ refusedPurges })).toMatchObject([
    {
      severity: "warning",
      detail: expect.stringMatching(/PURGE, BAN .*PURGE https:\/\/h\/a$/),
      advice: expect.stringContaining("meridian relay --listen"),
    },
  ]);
});
