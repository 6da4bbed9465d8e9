// Times and paths, as people type them and as `logs` prints them.

import { expect, test } from "vitest";
import { readPathFilter, readPeriod, timeIn } from "../../../control-plane/client/past-filters.ts";

const NOW = Date.parse("2026-12-02T14:35:00Z");

test.each([
  ["1H", "2026-12-02T13:35:00.000Z"],
  ["2 days", "2026-11-30T14:35:00.000Z"],
  ["9:05", "2026-12-02T09:05:00.000Z"],
  ["14:36", "2026-12-01T14:36:00.000Z"],
  ["14:30:05.123", "2026-12-02T14:30:05.123Z"],
  ["15:30+01:00", "2026-12-02T14:30:00.000Z"],
  ["2026-12-01", "2026-12-01T00:00:00.000Z"],
  ["2026-12-01 14:30", "2026-12-01T14:30:00.000Z"],
  ["2026-12-01T14:30+01:00", "2026-12-01T13:30:00.000Z"],
])("%s is read as a start", (since, instant) => expect(readPeriod({ since }, "utc", NOW).since).toBe(instant));

test.each(["25:00", "2026-02-30", "Z", "12", "1.12.2026"])("%s is no time", (until) => {
  expect(readPeriod({ until }, "utc", NOW)).toBe("until");
});

test.each([
  ["14:30", "14:40", "2026-12-02T14:40:00.000Z"],
  ["23:00", "01:00", "2026-12-02T01:00:00.000Z"],
])("from %s, the end %s is the next such time", (since, until, instant) => {
  expect(readPeriod({ since, until }, "utc", NOW).until).toBe(instant);
});

test.each(["utc", "local"])("a time that is printed in the zone %s is read back", (zone) => {
  expect(readPeriod({ since: timeIn(zone, NOW) }, zone, 0).since).toBe(new Date(NOW).toISOString());
});

test.each([
  ["https://Shop.example/tea?size=2#top", "shop.example", "/tea?size=2"],
  ["shop.example/tea?…", "shop.example", "/tea?…"],
  ["localhost:8787/tea", "localhost:8787", "/tea"],
  ["/go/https://other.example/", undefined, "/go/https://other.example/"],
  ["192.0.2.7/tea", "192.0.2.7", "/tea"],
  ["[::1]/tea", "[::1]", "/tea"],
  ["php.example/tea", "php.example", "/tea"],
  ["index.php/shop", undefined, "/index.php/shop"],
  [".well-known/acme-challenge", undefined, "/.well-known/acme-challenge"],
  ["v1.2/users", undefined, "/v1.2/users"],
  ["Talk:Tea/archive", undefined, "/Talk:Tea/archive"],
  ["index.php?page=/a", undefined, "/index.php?page=/a"],
])("the filter %s has its host and path", (text, host, path) => expect(readPathFilter(text)).toEqual({ host, path }));
