// Which URLs the list of the latest errors shows when there are more than it has rows for.

import { expect, test } from "vitest";
import type { UrlRow } from "../../../control-plane/dashboard/model.ts";
import { latestErrorsOf } from "../../../control-plane/dashboard/site.ts";

function failed(url: string, status: number, count: number, second: number): UrlRow {
  const latest = { at: new Date(1_000 * second).toISOString(), status };
  const errors =
    status >= 500
      ? { errors: count, latestError: latest }
      : { errors: 0, clientErrors: count, latestClientError: latest };
  return { url, content: "page", status, requests: count, hits: 0, meanMillis: 1, ...errors };
}

const many = (status: number, count: number, second: number): UrlRow[] =>
  Array.from({ length: 12 }, (_, index) => failed(`/${status}/${index}`, status, count, second));

test("neither an old outage nor a scanner hides a new error or a broken link, and the rest is counted", () => {
  const urls = [...many(502, 90, 1), ...many(404, 1, 9), failed("/link", 404, 4, 2), failed("/checkout", 500, 1, 5)];
  const { rows, more } = latestErrorsOf({ urls });
  expect([rows[0]?.url, rows[7]?.url, rows.length, more]).toEqual(["/checkout", "/link", 10, 16]);
});

test.each([404, 502])("errors with %i alone fill all rows", (status) => {
  expect(latestErrorsOf({ urls: many(status, 1, 1) })).toMatchObject({ rows: { length: 10 }, more: 2 });
});
