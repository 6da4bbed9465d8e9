// A person gets a page for Meridian's own 403, 429 and 5xx, and every program keeps the problem document.

import { expect, test } from "vitest";
import { problem } from "../../../edge/http/problem.ts";
import { needsProblemPage, problemPage } from "../../../edge/serve/problem-page.worker.ts";

const HTML = { accept: "text/html,application/xhtml+xml,*/*;q=0.8" };
const NAVIGATION = { ...HTML, "sec-fetch-mode": "navigate" };
const requestWith = (headers: Record<string, string>, method = "GET") =>
  new Request("https://shop.example/", { method, headers });

function failure(more: object = {}): Response {
  const { status, headers, body } = problem({
    status: 502,
    code: "origin-down",
    detail: "<b>refused</b>",
    proxyError: "connection_refused",
    ...more,
  });
  return new Response(body, { status, headers: [...headers, ["meridian-request-id", "5f0c"]] as [string, string][] });
}

test.each([
  ["a navigation", requestWith(NAVIGATION), failure(), true],
  ["a navigation over plain HTTP", requestWith({ ...HTML, "upgrade-insecure-requests": "1" }), failure(), true],
  ["a test client with a browser's Accept", requestWith(HTML), failure(), false],
  ["a script's request", requestWith({ accept: "*/*", "sec-fetch-mode": "cors" }), failure(), false],
  ["HEAD", requestWith(NAVIGATION, "HEAD"), failure(), false],
  ["an origin's own problem document", requestWith(NAVIGATION), failure({ proxyError: undefined }), false],
])("%s", (_, request, response, isPage) => expect(needsProblemPage(request, response)).toBe(isPage));

test("the page keeps the status and headers, names the code and the request, and has the detail as text", async () => {
  const page = await problemPage(failure());
  expect([page.status, page.headers.get("cache-control")]).toEqual([502, "no-store"]);
  expect(page.headers.get("content-type")).toBe("text/html; charset=utf-8");
  expect(await page.text()).toMatch(/&#60;b&#62;refused.*origin-down.*5f0c/);
});

test("a body that a team's code has written stays", async () => {
  expect(await (await problemPage(new Response('{"own":1}', failure()))).text()).toBe('{"own":1}');
});

test.each([
  [403, "Access denied"],
  [429, "Too many requests"],
])("a person's page for %i says %j, and a script keeps the JSON", async (status, title) => {
  const refusal = failure({ status });
  expect([requestWith(NAVIGATION, "POST"), requestWith({})].map((one) => needsProblemPage(one, refusal))).toEqual([
    true,
    false,
  ]);
  expect(await (await problemPage(refusal)).text()).toContain(`<h1>${title}</h1>`);
});
