// Error pages: the errors that they replace, the clients that still get the problem document, and the headers that
// stay.

import { describe, expect, test } from "vitest";
import { actionsSchema } from "../../../config/schema/action-schema.ts";
import { errorPages, pageFor } from "../../../edge/action/error-page.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";

const PAGES = errorPages(
  actionsSchema.parse({
    errorPages: [
      { statuses: [404], body: "no such page ({{request-id}})" },
      { statuses: ["5xx", 429], body: "sorry: {{status}} {{status}}", contentType: "text/plain" },
    ],
  }).errorPages ?? [],
);
const page = (status: number, accept?: string, headers = new HeadersList()) =>
  pageFor(PAGES, HeadersList.from(accept === undefined ? [] : [["accept", accept]]), {
    status,
    headers,
    requestId: "abc",
  });

test.each([
  [404, "no such page (abc)"],
  [429, "sorry: 429 429"],
  [500, "sorry: 500 500"],
  [599, "sorry: 599 599"],
  [403, undefined],
  [399, undefined],
  [200, undefined],
])("the page for %i is %j", (status, expected) => {
  expect(page(status)).toBe(expected);
});

test("a page for the exact status takes precedence over one for its class", () => {
  const pages = errorPages([
    { statuses: ["4xx"], contentType: "text/html", body: "class" },
    { statuses: [404], contentType: "text/html", body: "exact" },
  ]);
  const of = (status: number) =>
    pageFor(pages, new HeadersList(), { status, headers: new HeadersList(), requestId: "" });
  expect([of(404), of(410)]).toEqual(["exact", "class"]);
});

describe("a client that requests", () => {
  test.each([
    ["text/html,application/xhtml+xml,*/*;q=0.8", "page"],
    ["*/*", "page"],
    [undefined, "page"],
    ["application/json", "problem"],
    ["application/problem+json", "problem"],
    ["application/vnd.api+json; q=0.9, */*;q=0.1", "problem"],
    ["APPLICATION/JSON", "problem"],
    ["application/json, text/html", "page"],
  ])("%s gets the %s", (accept, expected) => {
    const headers = new HeadersList();
    expect(page(404, accept, headers) === undefined ? "problem" : "page").toBe(expected);
    expect(headers.get("vary")).toBe("Accept");
  });
});

test("headers that explain the error stay, and those that describe the old body are removed", () => {
  const headers = HeadersList.from([
    ["content-type", "application/problem+json"],
    ["content-length", "100"],
    ["content-encoding", "br"],
    ["etag", '"a"'],
    ["last-modified", "x"],
    ["accept-ranges", "bytes"],
    ["cache-control", "no-store"],
    ["retry-after", "5"],
    ["proxy-status", "meridian;error=connection_refused"],
    ["cache-status", "meridian-shard;fwd=miss"],
    ["meridian-request-id", "abc"],
  ]);
  page(502, undefined, headers);
  expect(Object.fromEntries(headers)).toEqual({
    "content-type": "text/plain",
    "cache-control": "no-store",
    "retry-after": "5",
    "proxy-status": "meridian;error=connection_refused",
    "cache-status": "meridian-shard;fwd=miss",
    "meridian-request-id": "abc",
    vary: "Accept",
  });
});
