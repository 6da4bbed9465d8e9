// What `status` and the dashboard find about origins, with the deployed script on virtual time: visitors who wait are
// reported within a minute, and an origin's failure only while it may concern visitors.

import { describe, expect, test } from "vitest";
import { findingsOf } from "../../control-plane/api/observe/findings.ts";
import type { StatsResponse } from "../../control-plane/api/observe/stats.ts";
import { fetchHeaders } from "../fixtures/browser-headers.ts";
import { hang, page, type Visitor, WholeSite } from "./whole-site.node.ts";

async function findings(site: WholeSite) {
  const { regions: reports, awaitedOrigins } = JSON.parse(await site.text("/v1/stats")) as StatsResponse;
  return findingsOf({ reports, awaitedOrigins });
}

describe("while an origin hangs", () => {
  /** Twenty visitors come for one page, two seconds apart. Returns the waits that are reported after a minute. */
  async function waitsOf(world: "one" | "new", mode: string, leavesAfter: number, visitor: Visitor = {}) {
    const respond = (request: Request) => (request.url.endsWith("/offer") ? hang(request) : page());
    const site = await WholeSite.start({ world, respond, config: { routes: [{ name: "all", origin: "site", mode }] } });
    for (let count = 0; count < 20; count += 1) {
      const leaving = new AbortController();
      site.time.at(leavesAfter, () => leaving.abort());
      void site.visit("/offer", { ...visitor, signal: leaving.signal }).catch(() => undefined);
      await site.pass(2_000);
    }
    const waits = async () => (await findings(site)).filter(({ kind }) => kind === "awaited");
    await site.pass(20_000);
    const during = await waits();
    await site.pass(70_000);
    expect(await waits()).toEqual([]);
    return during;
  }

  test.each([
    ["one", "cache"],
    ["new", "cache"],
    ["one", "bypass"],
  ] as const)("its visitors are reported within a minute (isolates: %s, mode: %s)", async (world, mode) => {
    const [found] = await waitsOf(world, mode, 25_000);
    expect(found).toMatchObject({ origin: "site", minSeconds: 10, maxSeconds: 20 });
    expect(found?.kind === "awaited" && found.requests).toSatisfy((requests) => requests >= 10 && requests <= 20);
  });

  test("visitors who leave within ten seconds are not reported", async () => {
    expect(await waitsOf("one", "cache", 9_000)).toEqual([]);
  });

  test("a script's long polls are not reported", async () => {
    expect(await waitsOf("one", "bypass", 25_000, { headers: { ...fetchHeaders(), accept: "text/html" } })).toEqual([]);
  });
});

describe("after an outage", () => {
  const server = (host: string) => ({ url: `https://${host}.test`, place: "enam" });

  /** Visitors in Frankfurt meet the outage. Returns the origins that are blamed after `later` has had its visits. */
  async function blamed(origins: object, later: "FRA" | "SIN" | "nobody") {
    let isDown = false;
    const respond = (): Response => {
      if (isDown) throw new Error("Network connection lost.");
      return page();
    };
    const config = { origins, routes: [{ name: "all", origin: "site", mode: "bypass" }] };
    const site = await WholeSite.start({ world: "one", respond, config });
    isDown = true;
    for (let count = 0; count < 4; count += 1) await site.get("/cart", { from: "FRA" });
    isDown = false;
    await site.pass(60_000);
    for (let count = 0; count < 12; count += 1) {
      if (later !== "nobody") await site.get("/cart", { from: later });
      await site.pass(5_000);
    }
    return (await findings(site)).map((finding) => "origin" in finding && finding.origin);
  }

  const alone = { site: server("origin") };
  const backed = { site: { ...server("origin"), backups: ["copy"] }, copy: server("copy") };
  test.each([
    ["an origin that nobody has asked since stays reported", alone, "nobody", ["site"]],
    ["an origin that responds to another region is not blamed", alone, "SIN", []],
    ["an unused backup is not blamed", backed, "FRA", []],
    ["a quiet site's report names the origin and not its backup", backed, "nobody", ["site"]],
  ] as const)("%s", async (_, origins, later, expected) => {
    expect(await blamed(origins, later)).toEqual(expected);
  });
});
