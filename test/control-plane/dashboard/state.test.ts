// The page's state: each test is a sequence of actions and the expected view.

import { describe, expect, it } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { DryRun, PageProblem, Purge, Region, RegionList, Sample } from "../../../control-plane/dashboard/model.ts";
import { selectionOf } from "../../../control-plane/dashboard/selection.ts";
import { type Action, alertsIn, type PageState, reduce, SIGNED_OUT } from "../../../control-plane/dashboard/state.ts";
import type { Address } from "../../../control-plane/dashboard/views.ts";
import { countersOf, NO_SCOPES, purgeOf, region, sampleOf } from "./samples.ts";

const problem: PageProblem = { status: 503, title: "No hub can be reached", errors: [] };
/** weur, whose hub has this many events. */
const regionAt = (counter: number): Region =>
  region("weur", {
    hub: {
      id: "weur.aaaa",
      startedAt: new Date(0).toISOString(),
      logLength: counter,
      vector: { "weur.aaaa": counter },
      members: [],
      subscribers: [],
    },
  });
const sample = (at: number, requests = 0): Sample => sampleOf(at, { weur: countersOf(requests) });
const purge = (id: string, state: Purge["state"] = "accepted"): Purge => purgeOf({ id, state });
const refreshed = (at: number, purges: Purge[] = [], requests = 0): Extract<Action, { kind: "refreshed" }> => ({
  kind: "refreshed",
  list: { answeredBy: "weur", regions: [regionAt(1)] },
  sample: sample(at, requests),
  purges,
});
const listing = (at: number, ...regions: Region[]): Action => ({
  ...refreshed(at),
  list: { answeredBy: "weur", regions },
});
const signedIn: Action = { kind: "signed-in", by: "token" };
const typed: Action = { kind: "form-edited", edit: { text: { urls: "https://a/1" } } };

const at = (address: Address, query = ""): Action => ({ kind: "opened", address, selection: selectionOf(query) });

const stateAfter = (...actions: Action[]): PageState => actions.reduce(reduce, SIGNED_OUT);

describe("signing in and out", () => {
  it("forgets everything at the end, with the reason if there is one", () => {
    const state = stateAfter(signedIn, refreshed(1), typed, { kind: "signed-out", message: "expired" });
    expect(state).toEqual({ ...SIGNED_OUT, session: { kind: "signed-out", message: "expired" } });
  });

  it("ignores responses that come after signing out", () => {
    expect(stateAfter(refreshed(1))).toBe(SIGNED_OUT);
    expect(stateAfter(signedIn, { kind: "signed-out" }, refreshed(1)).regions).toBeUndefined();
  });
});

describe("a refresh", () => {
  it("shows lost regions and cut links, and no more once a response names none", () => {
    const links: Pick<RegionList, "lostRegions" | "cutLinks"> = {
      lostRegions: [{ region: "afr" }],
      cutLinks: [{ from: "weur", to: "enam", since: new Date(0).toISOString() }],
    };
    const list: RegionList = { answeredBy: "weur", regions: [regionAt(1)], ...links };
    const state = stateAfter(signedIn, { kind: "refreshed", list, sample: sample(1), purges: [] });
    expect(state).toMatchObject(links);
    expect(reduce(state, refreshed(2))).toMatchObject({ lostRegions: [], cutLinks: [] });
  });

  it("measures traffic from the second one on", () => {
    expect(stateAfter(signedIn, refreshed(1000, [], 10)).rates).toEqual({});
    expect(stateAfter(signedIn, refreshed(1000, [], 10), refreshed(3000, [], 30)).rates.weur?.requestsPerSecond).toBe(
      10,
    );
  });

  it("restores a lost connection, whose time is that of the first failure", () => {
    const lost = (at: number): Action => ({ kind: "lost", at: epochMillis(at), problem });
    expect(stateAfter(signedIn, lost(5), lost(9)).connection).toEqual({ kind: "lost", since: 5, problem });
    expect(stateAfter(signedIn, lost(5), refreshed(9)).connection).toEqual({ kind: "current" });
  });

  it("keeps the last data while the connection is lost", () => {
    const state = stateAfter(signedIn, refreshed(1), { kind: "lost", at: epochMillis(5), problem });
    expect(state.regions).toHaveLength(1);
  });

  it("remembers when it first saw an alert whose beginning the cluster does not know", () => {
    const joining = (at: number): Action => listing(at, { ...regionAt(1), status: "joining" });
    const state = stateAfter(signedIn, joining(10_000), joining(12_000));
    expect(alertsIn(state)).toMatchObject([{ id: "joining:weur", since: 10_000, seen: true }]);
    expect(alertsIn(stateAfter(signedIn, joining(10_000), refreshed(12_000), joining(14_000)))[0]?.since).toBe(14_000);
  });

  it("records since when hubs disagree, until they agree", () => {
    const apart = (at: number): Action => listing(at, regionAt(1), { ...regionAt(2), id: "enam" });
    const state = stateAfter(signedIn, apart(10_000), apart(12_000));
    expect(state.hubsDifferSince).toBe(10_000);
    expect(alertsIn(state)).toEqual([]);
    expect(alertsIn(reduce(state, apart(15_000))).map(({ id }) => id)).toEqual(["hubs-differ"]);
    expect(reduce(state, refreshed(15_000)).hubsDifferSince).toBeUndefined();
  });

  it("reports hubs that disagree across a long gap only if one has not caught up", () => {
    const apart = (at: number, weur: number, enam: number): Action =>
      listing(at, regionAt(weur), { ...regionAt(enam), id: "enam" });
    const state = stateAfter(signedIn, apart(0, 1, 2));
    expect(alertsIn(reduce(state, apart(150_000, 2, 3)))).toEqual([]);
    expect(alertsIn(reduce(state, apart(150_000, 1, 3)))).toMatchObject([{ id: "hubs-differ", since: 0 }]);
  });

  it("calls failures within a long gap an average, and forgets them once the page is live", () => {
    const failed = (at: number, count: number): Action => ({
      ...refreshed(at),
      sample: sampleOf(at, { weur: { ...countersOf(count, count), originFailures: count } }),
    });
    const state = stateAfter(signedIn, failed(0, 0), failed(150_000, 300));
    expect(alertsIn(state)[0]?.detail).toMatch(/^On average since [\d:]+, 2\.00 a second fail/);
    expect(alertsIn(reduce(state, failed(152_000, 300)))).toEqual([]);
    expect(alertsIn(reduce(state, failed(152_000, 310)))[0]?.detail).toMatch(/^5\.00 a second fail/);
  });
});

describe("a purge", () => {
  const sent: Action = { kind: "purge-sent", idempotencyKey: "k1" };
  const acceptance: Action = { kind: "purge-accepted", purge: purge("new") };

  it("keeps its key after a failure, so that a retry is the same purge", () => {
    const state = stateAfter(signedIn, typed, sent, { kind: "purge-failed", problem });
    expect(state.form).toMatchObject({
      idempotencyKey: "k1",
      submission: { kind: "failed" },
      text: { urls: "https://a/1" },
    });
  });

  it("cannot be edited while it is sent", () => {
    const sending = stateAfter(signedIn, typed, sent);
    expect(reduce(sending, { kind: "form-edited", edit: { text: { urls: "https://a/2" } } })).toBe(sending);
  });

  it("stays listed through a refresh that predates it, but not for ever", () => {
    const accepted = stateAfter(signedIn, typed, sent, acceptance);
    expect(reduce(accepted, refreshed(5)).purges?.map(({ id }) => id)).toEqual(["new"]);
    expect(reduce(accepted, refreshed(60_000)).purges).toEqual([]);
  });

  it("is another purge after an edit", () => {
    const state = stateAfter(signedIn, typed, sent, { kind: "purge-failed", problem }, typed);
    expect(state.form.idempotencyKey).toBeUndefined();
    expect(state.form.submission).toEqual({ kind: "editing" });
  });

  it("empties the form and heads the list once accepted", () => {
    const state = stateAfter(signedIn, refreshed(1, [purge("old")]), typed, sent, acceptance);
    expect(state.form).toMatchObject({ text: { urls: "" }, submission: { kind: "sent" } });
    expect(state.form.idempotencyKey).toBeUndefined();
    expect(state.purges?.map(({ id }) => id)).toEqual(["new", "old"]);
  });

  it("shows its progress in the form and in the list, by receipt and by refresh", () => {
    const accepted = stateAfter(signedIn, typed, sent, acceptance);
    for (const action of [
      { kind: "receipt", purge: purge("new", "applied") } as const,
      refreshed(5, [purge("new", "applied")]),
    ]) {
      const state = reduce(accepted, action);
      expect(state.form.submission).toMatchObject({ kind: "sent", receipt: { state: "applied" } });
      expect(state.purges?.map((known) => known.state)).toEqual(["applied"]);
    }
  });

  it("keeps its warning, which later receipts lack", () => {
    const warnings = [{ code: "no-tags-seen", detail: "No response has had a tag." }];
    const accepted = stateAfter(signedIn, typed, sent, {
      kind: "purge-accepted",
      purge: { ...purge("new"), warnings },
    });
    const { submission } = reduce(accepted, refreshed(5, [purge("new", "applied")])).form;
    expect(submission).toMatchObject({ receipt: { state: "applied", warnings } });
  });

  it("does not disturb the next one that is already being written", () => {
    const state = stateAfter(signedIn, typed, sent, acceptance, typed, {
      kind: "receipt",
      purge: purge("new", "applied"),
    });
    expect(state.form).toMatchObject({ text: { urls: "https://a/1" }, submission: { kind: "editing" } });
  });

  it("of everything leaves another kind chosen, so that a second click does not repeat it", () => {
    const state = stateAfter(signedIn, { kind: "form-edited", edit: { kind: "everything" } }, sent, acceptance);
    expect(state.form.kind).toBe("urls");
  });

  it("keeps the text but no key after a dry run", () => {
    const found: DryRun = {
      dryRun: true,
      soft: false,
      scopes: NO_SCOPES,
      entries: 3,
      bytes: 9,
      regions: [],
      missing: [],
    };
    const state = stateAfter(signedIn, typed, { kind: "purge-sent" }, { kind: "dry-run-done", found });
    expect(state.form).toMatchObject({ text: { urls: "https://a/1" }, submission: { kind: "tried", found } });
    expect(state.form.idempotencyKey).toBeUndefined();
  });
});

it("drops what it learns of a URL after another one was opened", () => {
  const [first, second] = [
    { view: "site", url: "https://a/1" } as const,
    { view: "site", url: "https://a/2" } as const,
  ];
  const opened = stateAfter(signedIn, at(first), at(second));
  expect(reduce(opened, { kind: "learned", of: first, opened: { purge: "sending" } }).opened).toEqual({});
  expect(reduce(opened, { kind: "learned", of: second, opened: { purge: "sending" } }).opened).toEqual({
    purge: "sending",
  });
});

describe("draining", () => {
  it("is confirmed first, then pending, then done", () => {
    const confirming = stateAfter(signedIn, { kind: "asked", question: { kind: "drain", region: "weur" } });
    expect(confirming.question).toEqual({ kind: "drain", region: "weur" });
    const sent = reduce(confirming, { kind: "drain-sent", region: "weur" });
    expect([sent.question, sent.draining]).toEqual([undefined, ["weur"]]);
    expect(reduce(sent, { kind: "drain-done", region: "weur" }).draining).toEqual([]);
  });

  it("shows a failure until it is dismissed", () => {
    const failed = stateAfter(
      signedIn,
      { kind: "drain-sent", region: "weur" },
      { kind: "drain-failed", region: "weur", problem },
    );
    expect(failed).toMatchObject({ draining: [], failure: { region: "weur", problem } });
    expect(reduce(failed, { kind: "failure-closed" }).failure).toBeUndefined();
  });
});
