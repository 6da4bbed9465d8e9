// What any release stored, saved or signed is understood. test/scenario/upgrade.test.ts opens real state folders, but
// those have only some kinds of records.

import { createHmac } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { normalizeUrl } from "../../../config/runtime/url/normal-url.ts";
import { messages } from "../../../control-plane/hub/messages.ts";
import { compareRuns } from "../../../control-plane/latency/compare/compare.ts";
import { readSavedRun } from "../../../control-plane/latency/compare/saved-run.node.ts";
import { checkSignature, takeSignature } from "../../../edge/action/signed-url.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import type { Recorded, RecordedFormats } from "../compare.ts";
import { FORMATS } from "../formats.ts";
import { readRecord, recordsIn } from "../recorded.node.ts";
import { samples } from "../samples.ts";
import { type StoredRecord, unreadable } from "./stored.ts";

const present: RecordedFormats = FORMATS;

test("every release with a state folder has a record of what it stored", () => {
  expect(recordsIn("stored")).toEqual(recordsIn("state"));
});

test.each<[string, Recorded, string[]]>([
  ["a new optional member, a new word and a member less", { "more?": "text", word: { yes: "", no: "" } }, []],
  ["another type", { "id?": ["number"], word: { yes: "" } }, ['a id 0 was stored as "text"']],
  ["a word less", { word: { no: "" } }, ['a word yes was stored as ""']],
  [
    "a member that becomes required",
    { id: ["text"], word: { yes: "" } },
    ["a id is required, but was not always stored"],
  ],
])("a format with %s is checked against what was stored", (_, now, found) => {
  expect(unreadable("a", { "id?": ["text"], word: { yes: "" } }, now)).toEqual(found);
});

describe.each(recordsIn("stored"))("release %s", (release) => {
  const { formats, latency, signed } = readRecord<StoredRecord>("stored", release);

  function isAccepted(link: string): boolean {
    const normal = normalizeUrl(link);
    if (normal.kind === "invalid") return false;
    const { url, parameters } = takeSignature(normal.url, new HeadersList());
    const { url: sentUrl } = takeSignature(link, new HeadersList());
    const hosts = new Set([new URL(link).host]);
    const checked = checkSignature(parameters, { url, sentUrl, hosts, address: undefined, now: epochMillis(0) });
    const sign = (text: string): string => createHmac("sha256", signed.secret).update(text).digest("base64url");
    return checked.kind === "verify" && checked.texts.map(sign).includes(checked.signature);
  }

  test("stored only records that fit the present formats", () => {
    expect(Object.entries(formats).flatMap(([name, format]) => unreadable(name, format, present[name]))).toEqual([]);
  });

  test.each(["least", "most"] as const)(
    "logged events that hubs accept, with the %s that they may contain",
    (extent) => {
      expect(messages.exchange.shape.events.safeParse(samples(formats, "event", extent)).error).toBeUndefined();
    },
  );

  test("saved a latency run that can be compared", async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, "run.json"), latency);
    const [place] = JSON.parse(latency).places;
    const later = { places: [{ name: place.name, series: { warm: { times: [7] } } }] };
    const { changes } = compareRuns(await readSavedRun(join(folder, "run.json")), later, [50]);
    const before = expect.closeTo(place.series.warm.timeToFirstByte.p50, 0);
    expect(changes).toMatchObject([{ before, after: 7, verdict: "unclear" }]);
  });

  test.each(signed.urls)("signed a URL that is accepted, and only for its path: %s", (link) => {
    expect([isAccepted(link), isAccepted(link.replace(/\d\//, "$&x"))]).toEqual([true, false]);
  });
});
