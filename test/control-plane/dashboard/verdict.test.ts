// The first sentence of the dashboard: whether all is well, and what is wrong if not.

import { expect, it } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { Region } from "../../../control-plane/dashboard/model.ts";
import { type PageState, reduce, SIGNED_OUT } from "../../../control-plane/dashboard/state.ts";
import { verdictOf } from "../../../control-plane/dashboard/verdict.ts";
import { region, sampleOf } from "./samples.ts";

const state = (regions: readonly Region[], change: Partial<PageState> = {}): PageState => ({
  ...SIGNED_OUT,
  connection: { kind: "current" },
  regions,
  sample: sampleOf(60_000, {}),
  ...change,
});
const sentence = (...regions: Region[]) => verdictOf(state(regions), "").detail.split(". ")[0];

it("says how many regions serve clients, and which do not by command", () => {
  expect(sentence(region("weur"), region("apac"))).toBe("All 2 regions serve clients");
  expect(sentence(region("weur"))).toBe("The only region serves clients");
  expect(sentence(region("weur"), region("apac", { drained: true }))).toBe(
    "1 of 2 regions serve clients (drained: apac)",
  );
});

it("says that the site responds only if it has done so lately", () => {
  const after = (minutes: number, clientErrors: number) => {
    const series = [{ at: new Date(0).toISOString(), requests: 5, errors: 0, clientErrors }];
    const responses = { traffic: { kind: "value", value: { spanSeconds: 60, series } } } as PageState["responses"];
    return verdictOf(state([region("weur")], { responses, sample: sampleOf(minutes * 60_000, {}) }), "");
  };
  expect(after(15, 4)).toMatchObject({ tone: "good", sentence: "Your site is up" });
  for (const idle of [after(16, 4), after(1, 5)]) expect(idle.sentence).toBe("Your site is waiting for visitors");
  expect(verdictOf(state([region("weur")]), "").tone).toBe("unknown");
});

it("leads with the most urgent alert, since when and what to do, and lists the others", () => {
  const lostRegions = [{ region: "apac", heardAt: new Date(30_000).toISOString(), heardBy: "weur" } as const];
  const cutLinks = [{ from: "weur", to: "me", since: new Date(40_000).toISOString() } as const];
  const regions = [region("weur"), region("me"), region("apac", { status: "unreachable" })];
  const found = verdictOf(state(regions, { lostRegions, cutLinks }), "");
  expect(found).toMatchObject({ tone: "bad", sentence: "apac is lost", since: { at: 30_000, seen: false } });
  expect(found.detail).toContain("2 of 3 regions serve clients.");
  expect(found.action).toContain("drain it");
  expect(found.others.map(({ title }) => title)).toEqual(["The link weur → me is cut"]);
});

it("advises checking an origin whose requests all wait, even below another alert", () => {
  const urls = [{ url: "https://shop.example/api/stock", requests: 28, isPage: false }];
  const originWaits = [{ origin: "shop", requests: 28, waited: 28, gaveUp: 25, minSeconds: 3, maxSeconds: 3, urls }];
  const regions = [region("weur"), region("me"), region("apac", { status: "unreachable" })];
  const found = verdictOf(state(regions, { sample: { ...sampleOf(60_000, {}), originWaits } }), "");
  expect(found.sentence).toBe("apac does not respond");
  expect(found.detail).toContain('Check whether the origin "shop" hangs');
});

it("says so if the control API is silent, since the state is then old", () => {
  const problem = { status: 0, title: "No response", errors: [] };
  const connection = { kind: "lost", since: epochMillis(50_000), problem } as const;
  expect(verdictOf(state([region("weur")], { connection }), "Check the network.")).toMatchObject({
    tone: "bad",
    sentence: "The control API does not respond",
    action: "Check the network. Retrying.",
    since: { at: 50_000 },
  });
  const refused = { ...connection, problem: { status: 403, title: "The token lacks a scope", errors: [] } };
  expect(verdictOf(state([], { connection: refused }), "").sentence).toBe("The token lacks a scope");
});

it("keeps the site's figures in an outage, and speaks of a last known state only if it has some", () => {
  const problem = { status: 0, title: "No response", errors: [] };
  const traffic = { kind: "value", value: { spanSeconds: 60, series: [] } };
  const failed = { kind: "problem", problem } as const;
  const inOutage = (responses: PageState["responses"]) =>
    reduce(state([region("weur")], { session: { kind: "signed-in", by: "token" }, responses }), {
      kind: "lost",
      at: epochMillis(50_000),
      problem,
      responses: { traffic: failed, top: failed },
    });
  expect(inOutage({ traffic }).responses).toEqual({ traffic, top: failed });
  expect(verdictOf(inOutage({ traffic }), "").detail).toBe("This page shows the last known state.");
  expect(verdictOf(inOutage({}), "").detail).toBe("The state of your site is unknown.");
});
