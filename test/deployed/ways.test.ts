// No page reaches a second visitor unchecked: every way into the cache (ways/table.ts), against every change that makes
// a page unfit to share (ways/changes.ts). Each cell runs the deployed script on virtual time, in a deployment of its own.

import { readFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { INTERNAL_PREFIX } from "../../config/schema/reserved-headers.ts";
import { WorkerRequest } from "../cost/ways/script.node.ts";
import { CHANGES, type Change, type ChangeName, EDIT } from "./ways/changes.ts";
import { Site } from "./ways/site.node.ts";
import { WAYS, type Way } from "./ways/table.ts";

vi.stubGlobal("Request", WorkerRequest);

/** Runs a way's story and the later visitors, and checks what holds in every cell. */
async function run(way: Way, change: Change): Promise<Site> {
  const site = await Site.start(change, way);
  for (const step of way.story) await step(site);
  await site.inTurn(4);

  const { origin, visits } = site;
  const names = visits.flatMap(({ headers }) => [...headers.keys()]);
  expect(names.filter((name) => name.startsWith(INTERNAL_PREFIX))).toEqual([]);
  // A cell shows nothing if the origin was not contacted again, or if visitors got errors. Some changes are not for all
  // requests.
  expect((change.when ? visits : origin.made).some(({ isAfterChange }) => isAfterChange)).toBe(true);
  if (change.isFor !== "waiting visitors" && !origin.isDown)
    expect(visits.map(({ status }) => status).filter((status) => status >= 400)).toEqual([]);
  return site;
}

const changesOf = ({ only, except = [] }: Way): readonly ChangeName[] =>
  only ?? (Object.keys(CHANGES) as ChangeName[]).filter((name) => !except.includes(name));

describe.for(Object.entries(WAYS))("%s", ([, ways]) => {
  describe.for(Object.entries(ways))("%s", ([, way]) => {
    test("the story takes this way", async () => {
      const site = await run(way, way.provenWith ?? EDIT);
      const lastVisits = site.visits.slice(-12).map(({ cacheStatus }) => cacheStatus);
      expect(way.proof(site), lastVisits.join("\n")).toBe(true);
    });

    test.for(changesOf(way))("nothing leaks with %s", async (name) => {
      expect((await run(way, CHANGES[name])).leaks()).toEqual([]);
    });
  });
});

test("a page that is shared counts as a leak, so the cells can fail", async () => {
  // This TTL reads no page.
  const unread = { ...WAYS.refreshes?.["after expiry"], route: { ttl: { defaultSeconds: 300 } } } as Way;
  expect((await run(unread, CHANGES["a form's token"])).leaks()).toContainEqual(expect.stringMatching(/^stored for/));
});

test("the edge's README lists the same ways", () => {
  const page = readFileSync(new URL("../../edge/README.md", import.meta.url), "utf8");
  const section = page.split("\n## ").find((text) => text.startsWith("Ways into the cache")) ?? "";
  expect([...section.matchAll(/^\| \*\*(.+?)\*\* \|/gm)].map(([, name]) => name)).toEqual(Object.keys(WAYS));
});
