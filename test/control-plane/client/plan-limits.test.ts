// What the tools say and repeat when Cloudflare responds with its page for a limit of the plan.

import { expect, test } from "vitest";
import { limitOfError, limitOfResponse } from "../../../config/runtime/platform/plan-limits.ts";
import { describeTargetError } from "../../../control-plane/cli/text/target-error.node.ts";
import { MeridianClient } from "../../../control-plane/client/client.web.ts";
import { CLIENT_LIMITS } from "../../../control-plane/client/limits.ts";
import { reportHit } from "../../../control-plane/deploy/arrival/first-hit.ts";
import { inspectTarget } from "../../../control-plane/latency/target.node.ts";
import { fetchResponse } from "../../../control-plane/site/fetch-response.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { type ExceededLimit, limitResponse } from "../../package/cloudflare/plan-limits.ts";

/** A server that responds to every request with the page for a limit. */
async function serveLimit(limit: ExceededLimit): Promise<{ readonly url: string; readonly requests: () => number }> {
  let requests = 0;
  const server = await serve(async (request, response) => {
    requests += 1;
    const page = limitResponse(limit, request.headers.accept ?? "") ?? expect.unreachable();
    response.writeHead(page.status, Object.fromEntries(page.headers)).end(await page.text());
  });
  return { url: server.url, requests: () => requests };
}

const [DAILY, PROCESSOR] = [/error 1027.*00:00 UTC/, /error 1102.*Workers Paid/];

test.each([
  ["worker requests", 1, DAILY],
  ["processor time", CLIENT_LIMITS.clientAttempts, PROCESSOR],
] as const)(
  "the client explains exceeded %s after %i attempts",
  { timeout: 30_000 },
  async (limit, attempts, words) => {
    const { url, requests } = await serveLimit(limit);
    await expect(new MeridianClient({ api: url, token: "t" }).purge({ tags: ["a"] })).rejects.toThrow(words);
    expect(requests()).toBe(attempts);
  },
);

test.each([
  ["worker requests", DAILY, 1],
  ["processor time", PROCESSOR, 4],
] as const)("the first hit and latency explain exceeded %s", async (limit, words, tries) => {
  const { url, requests } = await serveLimit(limit);
  const lines = await reportHit(url, {
    visit: (_, headers) => fetchResponse({ server: url, path: "/", headers }),
    pause: async () => undefined,
  });
  expect([lines, requests()]).toEqual([[expect.stringMatching(words)], tries]);
  const target = await inspectTarget(url, "/");
  expect(target.kind === "unusable" && describeTargetError(new URL(url), target.failure).detail).toMatch(words);
});

test.each([
  ["a page about the error", { status: 200, body: "<h1>Error 1102</h1>" }],
  ["a rate limit of the zone", { status: 429, body: "error code: 1015" }],
  ["an origin's own limit", { status: 429, body: "error code: 1027", headers: { "meridian-request-id": "1" } }],
])("%s is no limit of this account", (_, response) => expect(limitOfResponse(response)).toBeUndefined());

test.each([
  ["Exceeded allowed volume of requests in Durable Objects free tier.", "object-requests"],
  ["Exceeded allowed rows read in Durable Objects free tier.", "rows-read"],
  ["Exceeded allowed rows written in Durable Objects free tier.", "rows-written"],
  ["Durable Object is overloaded.", undefined],
])("the exception '%s' names the limit %s", (text, limit) => expect(limitOfError(new Error(text))).toBe(limit));
