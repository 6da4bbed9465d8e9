// The live tail: the latest requests first, and never more than the page can draw.

import { expect, it } from "vitest";
import { DASHBOARD_LIMITS } from "../../../control-plane/dashboard/limits.ts";
import {
  EMPTY_TAIL,
  filterProblem,
  filtersFrom,
  NO_FILTERS,
  type PageTailRequest,
  pageOf,
  withEvents,
  withFilters,
} from "../../../control-plane/dashboard/tail.ts";

const request = (requestId: string): PageTailRequest => ({
  kind: "request",
  region: "weur",
  at: new Date(0).toISOString(),
  requestId,
  method: "GET",
  host: "shop.example",
  path: "/",
  status: 200,
  outcome: "hit",
  route: "pages",
  tookMillis: 1,
});

it("shows the latest requests first, and drops the oldest", () => {
  const tail = withEvents(withEvents(EMPTY_TAIL, [request("a"), request("b")]), [request("c")]);
  expect(tail.requests.map(({ requestId }) => requestId)).toEqual(["c", "b", "a"]);
  const many = Array.from({ length: DASHBOARD_LIMITS.dashboardTailRequests }, (_, index) => request(String(index)));
  expect(withEvents(tail, many).requests.map(({ requestId }) => requestId)).not.toContain("c");
  expect(withEvents(tail, many).requests).toHaveLength(DASHBOARD_LIMITS.dashboardTailRequests);
});

it("orders the requests of several regions by time", () => {
  const madeAt = (time: number) => ({ ...request(String(time)), at: new Date(time).toISOString() });
  const tail = withEvents(withEvents(EMPTY_TAIL, [madeAt(1), madeAt(3)]), [madeAt(2)]);
  expect(tail.requests.map(({ requestId }) => requestId)).toEqual(["3", "2", "1"]);
});

it("reads filters as people type them, and refuses a pattern that would match nothing", () => {
  const typed = { status: " 404, 5XX", outcome: "Miss hit", host: "", path: "products/*", region: "WEUR," };
  const filters = filtersFrom((name) => typed[name] ?? "");
  expect(filters).toEqual({
    ...NO_FILTERS,
    status: "404,5xx",
    outcome: "miss,hit",
    host: "",
    path: "/products/",
    region: "weur",
  });
  expect(filterProblem(filters)).toBeUndefined();
  expect(filterProblem({ ...filters, path: "/*.css" })?.title).toContain("no pattern");
});

it("reads a pasted URL as its host and path", () => {
  const filters = filtersFrom((name) => (name === "path" ? " https://Shop.example/tea?size=2#top" : ""));
  expect(filters).toEqual({ ...NO_FILTERS, host: "shop.example", path: "/tea?size=2" });
});

it.each(["25:05", "2027-02-30T10:00Z", "yesterday"])("refuses %s as a time", (since) => {
  expect(filterProblem({ ...NO_FILTERS, since })?.title).toContain("Since and Until take 30m");
});

it("keeps the rows that match a narrower filter", () => {
  const tail = withEvents(EMPTY_TAIL, [request("a"), { ...request("b"), status: 502 }]);
  expect(withFilters(tail, { ...NO_FILTERS, status: "5xx" }).requests).toMatchObject([{ requestId: "b" }]);
});

it("names the regions that do not respond, until they do", () => {
  const listening = withEvents(EMPTY_TAIL, [{ kind: "listening", regions: ["weur"], silent: ["apac"] }]);
  expect(listening).toMatchObject({ stream: { kind: "listening" }, silent: ["apac"] });
  const updated = withEvents(listening, [
    { kind: "region", region: "apac", state: "answers" },
    { kind: "region", region: "weur", state: "silent" },
  ]);
  expect(updated.silent).toEqual(["weur"]);
});

it("counts the requests that were too many to show", () => {
  const omitted = { kind: "omitted", region: "weur", omitted: 170, shown: 30 } as const;
  expect(withEvents(EMPTY_TAIL, [omitted, omitted]).omitted).toBe(340);
});

it.each([
  ["distinct times", [9, 8, 7, 6, 5, 4, 3]],
  ["one millisecond on both sides of a page's end", [9, 8, 7, 7, 5, 5, 3]],
  ["exactly one page", [9, 8, 7]],
])("pages of three show each request once, with %s", (_, times) => {
  const stored = times.map((time, index) => ({ ...request(`${index}`), at: new Date(time).toISOString() }));
  const shown: PageTailRequest[] = [];
  for (let until: string | undefined = new Date(10).toISOString(); until !== undefined;) {
    const matches = stored.filter(({ at }) => at < until);
    const { page, olderThan } = pageOf({ requests: matches.slice(0, 3), hasMore: matches.length > 3 });
    shown.push(...page.requests);
    until = olderThan;
  }
  expect(shown).toEqual(stored);
});

it("goes on to older requests if one millisecond fills a page", () => {
  const requests = [request("a"), request("b")];
  expect(pageOf({ requests, hasMore: true })).toMatchObject({ page: { requests }, olderThan: requests[0].at });
});
