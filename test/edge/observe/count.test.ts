// Requests are added up before they become series: nothing may be lost or counted twice on the way.

import { expect, test } from "vitest";
import { Tally } from "../../../config/metrics/tally.ts";
import { millis } from "../../../config/units.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { type CountedResponse, RequestSums } from "../../../edge/observe/count.ts";

const HIT: CountedResponse = {
  route: "pages",
  status: 200,
  answered: { outcome: "hit", by: "edge" },
  bytes: 100,
  took: millis(2),
};

test("requests of every kind are counted once, with their bytes and times", () => {
  const tally = new Tally("test", "weur");
  const requests = new RequestSums(tally);
  for (const request of [HIT, { ...HIT, status: 206 }, HIT, { ...HIT, route: "images" }]) requests.add(request);
  requests.flush();
  requests.flush();
  const { counters, distributions } = tally.takeDeltas()?.deltas ?? {};
  expect(counters).toEqual({
    "meridian_requests_total|edge|hit|2xx|pages": 3,
    "meridian_requests_total|edge|hit|2xx|images": 1,
    "meridian_client_bytes_total|pages": 300,
    "meridian_client_bytes_total|images": 100,
    "meridian_body_bytes_total|pages|stored": 300,
    "meridian_body_bytes_total|images|stored": 100,
  });
  expect(distributions?.["meridian_time_to_first_byte_seconds|edge"]?.sum).toBeCloseTo(0.008);
});

test("more kinds of requests than are added up at once lose no count", () => {
  const tally = new Tally("test", "weur");
  const requests = new RequestSums(tally);
  const kinds = 2 * EDGE_LIMITS.requestGroups + 1;
  for (let status = 200; status < 200 + kinds; status += 1) requests.add({ ...HIT, status });
  requests.flush();
  const counted = Object.entries(tally.takeDeltas()?.deltas.counters ?? {});
  const total = counted
    .filter(([key]) => key.startsWith("meridian_requests_total"))
    .reduce((sum, [, by]) => sum + by, 0);
  expect(total).toBe(kinds);
});
