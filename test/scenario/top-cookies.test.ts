// Visitors' cookies on their way through a real CDN to the list of `meridian top`, and to the line that it advises.

import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { adviceLines } from "../../config/runtime/explain/advice.ts";
import { ENOUGH_COMPARISONS } from "../../control-plane/api/observe/costly-cookies.ts";
import type { TopsResponse } from "../../control-plane/api/observe/top.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

/** With the cookie `late`, the body of `/slow` ends only after this. */
const slowBody = Promise.withResolvers<void>();

/** The body of `/cut` fails after this. */
const cut = Promise.withResolvers<void>();

const origin = await serve(async ({ url = "", headers: { cookie = "" } }, response) => {
  if (url === "/cut") {
    response.writeHead(200, { "content-type": "text/html", "cache-control": "private" }).write("Hello");
    return void cut.promise.then(() => response.destroy());
  }
  if (url.startsWith("/private/")) {
    const ofSession = { "cache-control": "private", "set-cookie": "sessionid=secret" };
    response.writeHead(200, { "content-type": "text/html", "content-encoding": "gzip", ...ofSession });
    return void response.end(
      gzipSync(url.endsWith("/form") ? '<input type="hidden" name="_token" value="secret">' : "Tea"),
    );
  }
  const headers = url === "/welcome" ? { "set-cookie": "greeted=secret; Path=/" } : {};
  const vary = url === "/varying" ? { vary: "Cookie" } : {};
  response.writeHead(200, { "content-type": "text/html", "cache-control": "max-age=3600", ...headers, ...vary });
  response.write("Hello");
  if (url === "/slow" && cookie.includes("late=")) await slowBody.promise;
  response.end(cookie.includes("who=") ? " member" : "");
});

let cdn: Running;
beforeAll(async () => {
  cdn = await startCdn({
    input: {
      regions: { weur: {} },
      origins: { site: { url: origin.url } },
      routes: [{ name: "all", origin: "site", ignoreCookies: ["old"] }],
    },
  });
});
afterAll(() => cdn?.end());

const visit = (path: string, cookie: string) => cdn.visit(path, undefined, { headers: { cookie } });
const tops = async (): Promise<TopsResponse> => (await cdn.api("/v1/top")).json as TopsResponse;
const verdicts = async () => (await tops()).cookies?.map(({ name, verdict }) => [verdict, name]);
const advice = async () => adviceLines((await tops()).advice ?? []).join("\n");
const LONG_WAIT = { timeout: 20_000 };
/** The fixture's browsers also send analytics cookies, for which `Vary: Cookie` holds too. */
const TO_CONFIRM = '/* "_fbp", */ /* "_ga", */ /* "_ga_K7Q2M9XW4B", */ /* "basket", */';

test("cookies that miss without a comparison are named, and left for the owner to confirm", async () => {
  await cdn.prime("/varying");
  for (let count = 0; count < 8; count++) await visit("/varying", "basket=secret");
  await visit("/varying", "permutive-session=secret");
  await expect.poll(verdicts, LONG_WAIT).toEqual([
    ["not-compared", "basket"],
    ["login", "permutive-session"],
  ]);
  await expect.poll(advice, LONG_WAIT).toContain("the origin sends Vary: Cookie");
  expect(await advice()).toContain(`ignoreCookies: ["old", ${TO_CONFIRM}],`);
  expect(JSON.stringify(await tops())).not.toContain("secret");
}, 60_000);

test("a harmless cookie gets its line, unlike a login or one that the origin sets, and no value is shown", async () => {
  await cdn.visit("/welcome");
  for (let page = 0; page < ENOUGH_COMPARISONS; page++) {
    await cdn.prime(`/${page}`);
    await visit(`/${page}`, `banner=secret${page}`);
    await visit(`/${page}`, `greeted=secret${page}`);
    await visit(`/${page}`, `who=secret${page}`);
  }
  await expect.poll(verdicts, LONG_WAIT).toContainEqual(["differs", "who"]);
  await expect.poll(verdicts, LONG_WAIT).toContainEqual(["harmless", "greeted"]);
  await expect.poll(advice, LONG_WAIT).toContain(`ignoreCookies: ["old", "banner", ${TO_CONFIRM}],`);
  expect((await tops()).advice?.[0]?.steps[0]?.lines).toEqual(['bypassCookies: ["who"],']);
  expect(JSON.stringify(await tops())).not.toContain("secret");
}, 120_000);

test("a comparison counts although it ends after the last request was counted", async () => {
  await cdn.prime("/slow");
  const response = visit("/slow", "late=secret");
  const requests = async () => (await tops()).urls.find(({ name }) => name.endsWith("/slow"))?.requests;
  await expect.poll(requests, LONG_WAIT).toBe(2);
  slowBody.resolve();
  await response;
  await expect.poll(async () => (await tops()).cookies?.map(({ name }) => name), LONG_WAIT).toContain("late");
}, 60_000);

test("of two compressed pages that start a session, only the one without a token gets advice", async () => {
  for (const path of ["/private/form", "/private/text"])
    for (let count = 0; count < 6; count++)
      await cdn.visit(path, undefined, { headers: { "accept-encoding": "gzip" } });
  await expect.poll(advice, LONG_WAIT).toContain("/private/text");
  expect(await advice()).not.toContain("/private/form");
}, 60_000);

test("a page that the edge reads still streams, and fails if its origin does", async () => {
  const { body } = await fetch(`${cdn.cluster.frontDoor}/cut`, {
    headers: { cookie: "sessionid=1", "accept-encoding": "identity" },
  });
  const reader = body?.getReader();
  expect(new TextDecoder().decode((await reader?.read())?.value)).toBe("Hello");
  cut.resolve();
  await expect(reader?.read()).rejects.toThrow();
});
