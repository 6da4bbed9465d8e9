// The audit log: pages in one order over purges and other events, filters, and refusals that cannot fill it.

import { expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { AUDIT_SUBJECTS, type AuditFilter, entryOf, readAudit } from "../../../../control-plane/hub/audit/entry.ts";
import { RefusalSampler } from "../../../../control-plane/hub/audit/refusal-sampler.ts";
import { AUDIT_ENTRIES } from "../../../../control-plane/hub/log/log.worker.ts";
import type { ControlEvent, PurgeEvent, Scope } from "../../../../control-plane/purge/event.ts";
import type { LogPosition } from "../../../../control-plane/purge/log-order.ts";
import { MemoryLog } from "../memory-log.ts";

const logged = (counter: number) =>
  ({
    v: 1,
    dot: { hub: "weur.aaaa", counter },
    at: epochMillis(1_000 + counter),
    by: counter % 2 ? "ci" : "ops",
  }) as const;
const purge = (counter: number, scopes: readonly Scope[] = []): PurgeEvent => ({
  ...logged(counter),
  kind: "purge",
  severity: "hard",
  scopes,
  requestDigest: "",
});
const request = (counter: number, outcome: string): ControlEvent => ({
  ...logged(counter),
  kind: "request",
  action: "POST /v1/purges",
  outcome,
  count: 3,
});
const refusal = (counter: number): ControlEvent => request(counter, "scope-missing");
const drain = (counter: number): ControlEvent => ({ ...logged(counter), kind: "drain", region: "apac" });

function logOf(count: number): MemoryLog {
  const log = new MemoryLog();
  log.begin("weur.aaaa");
  const kinds = [purge, drain, refusal];
  log.append(Array.from({ length: count }, (_, index) => (kinds[index % 3] as typeof drain)(index + 1)));
  return log;
}
function all(log: MemoryLog, limit: number, filter: AuditFilter = {}): string[] {
  const ids: string[] = [];
  let position: LogPosition | undefined;
  do {
    const page = readAudit(log, limit, filter, position);
    ids.push(...page.entries.map(({ id }) => id));
    position = page.next;
  } while (position !== undefined);
  return ids;
}

test("pages of any size list every entry once, newest first", () => {
  const log = logOf(50);
  const expected = Array.from({ length: 50 }, (_, index) => `weur.aaaa.${50 - index}`);
  for (const limit of [1, 3, 7, 50, 51]) expect(all(log, limit)).toEqual(expected);
});

test("a filter selects by requester, action, outcome and time", () => {
  const log = logOf(12);
  const chosen = (filter: AuditFilter) => all(log, 4, filter).map((id) => Number(id.split(".")[2]));
  expect(chosen({ by: "ci" })).toEqual([11, 9, 7, 5, 3, 1]);
  expect(chosen({ action: "drain" })).toEqual([11, 8, 5, 2]);
  expect(chosen({ outcome: "refused" })).toEqual([12, 9, 6, 3]);
  expect(chosen({ outcome: "scope-missing", by: "ops" })).toEqual([12, 6]);
  expect(chosen({ since: epochMillis(1_010) })).toEqual([12, 11, 10]);
});

test("an entry names the first scopes of a purge, without queries, in which sites put secrets", () => {
  const urls = Array.from(
    { length: 12 },
    (_, index) => ({ kind: "url", url: `https://a.example/${index}?key=s3cret` }) as const,
  );
  const entry = entryOf(purge(1, urls));
  expect(entry).toMatchObject({ action: "purge", outcome: "done", of: 12 });
  expect(entry.about).toHaveLength(AUDIT_SUBJECTS);
  expect(JSON.stringify(entry)).not.toContain("s3cret");
});

test.each(["refused", "started"])("%s requests displace no changes", (outcome) => {
  const log = new MemoryLog();
  log.begin("weur.aaaa");
  log.append([drain(1), ...Array.from({ length: AUDIT_ENTRIES + 5 }, (_, index) => request(index + 2, outcome))]);
  expect(log.trail(AUDIT_ENTRIES * 2)).toHaveLength(AUDIT_ENTRIES + 1);
  expect(log.trail(AUDIT_ENTRIES * 2).at(-1)).toMatchObject({ kind: "drain" });
});

test("of a flood of refusals some are logged, and each counts those before it", () => {
  const sampler = new RefusalSampler({ burst: 2, perSecond: 0.1 });
  const at = (seconds: number) => epochMillis(1_000_000 + seconds * 1_000);
  expect([1, 2, 3, 4].map(() => sampler.take({ by: "", action: "GET /v1/top" }, at(0)))).toEqual([1, 1, 0, 0]);
  expect(sampler.take({ by: "", action: "GET /v1/top" }, at(10), 5)).toBe(7);
});

test("requests without a valid token do not hide what a stolen one tries", () => {
  const sampler = new RefusalSampler({ burst: 1, perSecond: 0.1 });
  for (let count = 0; count < 100; count++) sampler.take({ by: "", action: "GET /v1/top" }, epochMillis(0));
  expect(sampler.take({ by: "ci", action: "GET /v1/top" }, epochMillis(0))).toBe(1);
});

test("an entry names the version that was written, and its comment", () => {
  const version = { ...logged(1), kind: "version", settings: "{}", kept: {}, neverCached: [], replaces: "0" } as const;
  expect(entryOf(version)).toMatchObject({ about: ["weur.aaaa.1"], of: 1 });
  expect(entryOf({ ...version, comment: "images for a day" }).about).toEqual(["weur.aaaa.1: images for a day"]);
});

test("a rotation is named as one, but an entry of 0.28 stays as it was logged", () => {
  const event = { ...logged(1), kind: "revoke", name: "ci", endsAt: 5_000 };
  expect(entryOf({ ...event, isRotation: true }).action).toBe("rotate");
  expect(entryOf(event)).toMatchObject({ action: "revoke", about: ["ci"] });
});
