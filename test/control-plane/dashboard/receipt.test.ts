// An open receipt: its address, its time line, and how the list of purges keeps it current.

import { describe, expect, it } from "vitest";
import type { LostRegion, Purge, Region } from "../../../control-plane/dashboard/model.ts";
import { meaningOf, timelineOf, withProgress } from "../../../control-plane/dashboard/receipt.ts";
import { addressOf, linkToReceipt } from "../../../control-plane/dashboard/views.ts";
import { NO_SCOPES, purgeOf } from "./samples.ts";

const instantAt = (delay: number): string => new Date(10_000 + delay).toISOString();
const scopes = { ...NO_SCOPES, tags: ["tea", "coffee"] };
const purge = (changes: Partial<Purge> = {}): Purge => purgeOf({ scopes, acceptedAt: instantAt(0), ...changes });

it("has an address that names the view below it, and no second dialog", () => {
  expect(addressOf(linkToReceipt("weur.aaaa.1", "site"))).toEqual({ view: "site", receipt: "weur.aaaa.1" });
  expect(addressOf("#purges?url=/tea&receipt=a")).toEqual({ view: "purges", receipt: "a" });
});

describe("the time line", () => {
  it("orders the regions by their times, on an axis with a round end", () => {
    const regions: Purge["regions"] = [
      { region: "oc", state: "pending", reason: "its hub does not respond" },
      { region: "apac", state: "applied", appliedAt: instantAt(1200), entries: 3 },
      { region: "weur", state: "applied", appliedAt: instantAt(150) },
    ];
    expect(timelineOf(purge({ regions, soft: true }), [])).toEqual({
      axisMillis: 1500,
      rows: [
        { region: "weur", tone: "good", position: 0.1, label: "150 ms", notes: ["accepted it"] },
        { region: "apac", tone: "good", position: 0.8, label: "1.20 s", notes: ["3 marked stale"] },
        { region: "oc", tone: "warn", label: "pending", notes: ["its hub does not respond"] },
      ],
    });
  });

  it("puts a region whose clock is behind at the start, and says why", () => {
    const { rows } = timelineOf(
      purge({ regions: [{ region: "oc", state: "applied", appliedAt: instantAt(-4000) }] }),
      [],
    );
    expect(rows).toMatchObject([{ position: 0, label: "0 ms", notes: ["its clock is at least 4.00 s behind"] }]);
  });

  it("invents no time for regions that have reported none", () => {
    const regions: Purge["regions"] = [
      { region: "oc", state: "pending" },
      { region: "apac", state: "complete" },
    ];
    expect(timelineOf(purge({ regions, state: "complete" }), [{ region: "oc" } as LostRegion]).rows).toEqual([
      {
        region: "oc",
        tone: "bad",
        label: "pending",
        notes: ["the region is lost", "the purge is complete without it"],
      },
      { region: "apac", tone: "good", label: "complete", notes: ["it reported no time"] },
    ]);
  });

  it("shows the receipt's reason for a missing time", () => {
    const regions: Purge["regions"] = [{ region: "apac", state: "complete", reason: "its hub was late" }];
    expect(timelineOf(purge({ regions, state: "complete" }), []).rows).toMatchObject([{ notes: ["its hub was late"] }]);
  });

  it.each([
    ["lost", [{ region: "apac" }], [], "it does not respond now"],
    ["unreachable", [], [{ id: "apac", status: "unreachable" }], "it does not respond now"],
    ["up", [{ region: "oc" }], [{ id: "apac", status: "up" }], "it reported no time"],
  ])("says why an old receipt lacks the time of a region that is %s", (_, lost, regions, note) => {
    const old = purge({ state: "complete", regions: [{ region: "apac", state: "complete" }] });
    expect(timelineOf(old, lost as LostRegion[], regions as Region[]).rows).toEqual([
      { region: "apac", tone: "good", label: "complete", notes: [note] },
    ]);
  });
});

it("does not promise that a soft purge has removed the old responses", () => {
  expect(meaningOf(purge({ state: "complete", soft: true }))).toBe("The old responses are stale everywhere.");
});

describe("the list of purges", () => {
  const open = { purge: purge() };
  const brief = {
    scopes: { ...scopes, tags: ["tea"] },
    omittedScopes: { urls: 0, prefixes: 0, tags: 1, hosts: 0 },
    signature: { alg: "EdDSA", kid: "k", value: "brief" },
  } as const satisfies Partial<Purge>;

  it("replaces the open receipt with a whole one", () => {
    expect(withProgress(open, purge({ state: "applied" }))).toEqual({ purge: purge({ state: "applied" }) });
  });

  it("gives it only the progress of a shortened one, which outdates its signature", () => {
    expect(withProgress(open, purge(brief))).toBe(open);
    const next = withProgress(open, purge({ ...brief, state: "applied" }));
    expect(next).toEqual({ purge: purge({ state: "applied" }), isSignatureOutdated: true });
    expect(withProgress(next, purge({ ...brief, state: "applied" }))).toBe(next);
  });

  it("changes nothing with another purge, or with an older state of a complete one", () => {
    const complete = { purge: purge({ state: "complete" }) };
    expect(withProgress(open, purge({ id: "weur.aaaa.2" }))).toBe(open);
    expect(withProgress(complete, purge())).toBe(complete);
  });
});

describe("a receipt with a warning", () => {
  const warnings = [{ code: "other-scheme", detail: "http://h/a: visitors use https://" }];

  it("does not promise that no visitor gets an old response", () => {
    expect(meaningOf(purge({ state: "complete" }))).toContain("No visitor");
    expect(meaningOf(purge({ state: "complete", warnings }))).not.toContain("No visitor");
  });

  it("keeps it when the list's shortened receipt updates its progress", () => {
    const listed = purge({ state: "complete", omittedScopes: { urls: 190, prefixes: 0, tags: 0, hosts: 0 } });
    const open = { purge: purge({ state: "applied", warnings }) };
    expect(withProgress(open, listed).purge).toMatchObject({ state: "complete", warnings });
  });
});
