// How long a trial is awaited, on a clock that only the pauses move.

import { expect, test } from "vitest";
import { awaitTrial } from "../../../../control-plane/deploy/arrival/trial-readiness.ts";
import { connectionError } from "../../../../control-plane/site/connection-errors.ts";

const [SITE, CONTROL] = ["https://a-trial.team.workers.dev", "https://a-trial-control.team.workers.dev"];
const ORIGIN = "https://www.example.com";
const OWN = { "meridian-request-id": "1" };
const respond = (status, headers = {}, body = "") => ({ status, headers, body, setCookies: [], isWhole: true });
const fail = (code) => ({ code, ...connectionError(code, ""), error: connectionError(code, "") });
const NO_CERTIFICATE = fail("ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE");
const [NO_ROUTE, NO_SCRIPT] = [respond(404), respond(500, {}, "error code: 1104")];
const SILENT = respond(409, { "meridian-deployment": "regions-silent" });
const HIT = { kind: "ready", hit: [expect.stringContaining("is a hit")] };

/** Checks a sound trial, except where `instead` returns a response. A request's `kind` is version, page or hit. */
async function check(instead) {
  let [now, count] = [0, 0];
  const lines = [];
  const send = async (url, kind) =>
    instead({ url, kind, seconds: now / 1000, turn: count++ }) ??
    respond(
      200,
      kind === "version" ? { "meridian-deployment": "same" } : { ...OWN, "cache-status": "meridian-edge;hit" },
    );
  const result = await awaitTrial(
    { site: SITE, control: CONTROL, version: "1", originOf: (page) => (page === `${SITE}/en/` ? ORIGIN : undefined) },
    {
      fetchHost: (url, headers) => send(url, "meridian-deployment" in headers ? "version" : "page"),
      visit: ({ href }) => send(href, "hit"),
      now: () => now,
      async pause(time) {
        now += time;
        if (now > 3_600_000) throw new Error("the check does not end");
      },
      progress: (line) => lines.push(line),
    },
  );
  return { result, lines, seconds: now / 1000 };
}

test("a trial that works at once passes within seconds, without a line of progress", async () => {
  expect(await check(() => undefined)).toEqual({ result: HIT, lines: [], seconds: 4 });
});

const SYMPTOMS = [
  [
    "404 and error 1104 between right responses",
    ({ turn }) => [undefined, NO_SCRIPT, NO_ROUTE][turn % 3],
    /with (404|500)/,
  ],
  ["an error in only every seventh response", ({ turn }) => (turn % 7 === 6 ? NO_SCRIPT : undefined), /with 500/],
  ["objects that throw", ({ kind }) => (kind === "version" ? SILENT : undefined), /Durable Objects do not respond/],
  ["a missing certificate", () => NO_CERTIFICATE, /certificate is not ready/],
  ["a missing name", () => fail("ENOTFOUND"), /cannot be found/],
  ["a missing control host", ({ url }) => (url.startsWith(CONTROL) ? NO_ROUTE : undefined), /-control\..*with 404/],
  ["an earlier trial's responses", () => respond(409, { "meridian-deployment": "other" }), /another version/],
  ["errors only during the search for a hit", ({ kind }) => (kind === "hit" ? NO_SCRIPT : undefined), /with 500/],
];

test.each(SYMPTOMS)("a trial passes after almost five minutes of %s", async (_, symptom, cause) => {
  const { result, lines, seconds } = await check((request) => (request.seconds < 295 ? symptom(request) : undefined));
  expect(result).toEqual(HIT);
  expect(seconds).toBeGreaterThanOrEqual(295);
  expect(lines[0]).toMatch(cause);
  expect(lines.length).toBeGreaterThan(10);
  // A line every 20 seconds, and one for each further cause.
  const causes = new Set(lines.map((line) => line.replace(/^.*? for /, "").split(/\.(?: |$)/)[0]));
  expect(lines.length).toBeLessThanOrEqual(15 + causes.size - 1);
});

test.each(SYMPTOMS)("a trial fails after five minutes of %s, and names no zone", async (_, symptom, cause) => {
  const { result, lines, seconds } = await check(symptom);
  expect(result).toEqual({ kind: "timeout", cause: expect.stringMatching(cause) });
  expect(seconds).toBeGreaterThanOrEqual(300);
  expect(seconds).toBeLessThan(310);
  expect([result.cause, ...lines].join()).not.toMatch(/zone|dashboard|DNS record/i);
});

const NO_ORIGIN = respond(502, { ...OWN, "proxy-status": "meridian;error=connection_refused" });

test.each([
  ["an origin that refuses", "page", NO_ORIGIN, /does not reach the origin/],
  ["the origin's own 404", "page", respond(404, OWN), /first page responds with 404/],
  ["a daily limit", "version", respond(429, {}, "error code: 1027"), /00:00 UTC/],
  ["a challenge", "version", respond(403, { "cf-mitigated": "challenge" }), /challenge.*on workers\.dev/],
  ["a login of Access", "version", respond(302, { location: "https://a.cloudflareaccess.com/" }), /Access/],
])("%s fails a trial within seconds, because waiting cannot help", async (_, at, response, cause) => {
  const { result, seconds } = await check(({ kind }) => (kind === at ? response : undefined));
  expect([result, seconds]).toEqual([{ kind: "broken", cause: expect.stringMatching(cause) }, 4]);
});

test("one error of the trial's own does not fail it", async () => {
  const { result } = await check(({ kind, seconds }) => (kind === "page" && seconds === 0 ? NO_ORIGIN : undefined));
  expect(result).toEqual(HIT);
});

test("a page that is no hit passes, also if Cloudflare itself serves one of its files", async () => {
  const page = respond(200, { ...OWN, "content-type": "text/html" }, '<script src="/cdn-cgi/a.js"></script>');
  const { result } = await check(({ url, kind }) =>
    kind !== "hit" ? undefined : url.includes("/cdn-cgi/") ? respond(200) : page,
  );
  expect(result).toEqual({ kind: "ready", hit: expect.arrayContaining([expect.stringContaining("gave no hit")]) });
});

const LATE = fail("UND_ERR_HEADERS_TIMEOUT");
const cloudflareError = (number) => respond(500, {}, `error code: ${number}`);
/** The first page redirects to one of the origin, which gets this response. */
const atOrigin =
  (response) =>
  ({ url, kind }) => {
    if (kind !== "page") return undefined;
    return url.endsWith("/en/") ? response : respond(302, { ...OWN, location: "/en/" });
  };

test.each([
  [
    "a silent origin",
    atOrigin(LATE),
    `${SITE}/en/: the Worker runs, but this page does not arrive in time from the origin ${ORIGIN}. Check`,
  ],
  ["a silent page without an origin", ({ kind }) => (kind === "page" ? LATE : undefined), "in time. The log"],
  ["a silent network", () => LATE, "check this machine's network"],
  ["a missing name", () => fail("ENOTFOUND"), "A resolver may remember"],
  ["an exception", () => cloudflareError(1101), "(error 1101). The Worker has thrown an exception. The log"],
  ["a spending limit", () => cloudflareError(1103), "(error 1103). The account has reached its spending limit"],
  ["an unknown error", () => cloudflareError(1019), "(error 1019). Cloudflare's documentation"],
])(
  "%s is named at once and after five minutes, and Cloudflare's spreading is not blamed",
  async (_, symptom, words) => {
    const { result, lines } = await check(symptom);
    expect(lines[0]).toContain(words);
    expect(result).toEqual({ kind: "timeout", cause: expect.stringContaining(words) });
    expect(result.cause).not.toContain("may need longer");
  },
);

test.each([1042, 1104])("Cloudflare may need longer after five minutes of error %i", async (number) => {
  const { result } = await check(() => cloudflareError(number));
  expect(result.cause).toContain(`(error ${number}). Cloudflare may need longer`);
});

test("an error behind a redirect whose URL changes each time fails the trial within seconds", async () => {
  const { result, seconds } = await check(({ url, kind, turn }) => {
    if (kind !== "page") return undefined;
    return url.includes("/login") ? respond(500, OWN) : respond(302, { ...OWN, location: `/login?state=${turn}` });
  });
  expect([result.kind, seconds]).toEqual(["broken", 4]);
});

test("a silent page behind a redirect whose URL changes each time gets a line every 20 seconds", async () => {
  const { lines } = await check(({ url, kind, turn }) => {
    if (kind !== "page") return undefined;
    return url.includes("/login") ? LATE : respond(302, { ...OWN, location: `/login?state=${turn}` });
  });
  expect(lines[0]).toContain(`${SITE}/login: the Worker runs`);
  expect(lines).toHaveLength(15);
});

test("a new error's number does not wait for the next line of progress", async () => {
  const { lines } = await check(({ seconds }) => [NO_ROUTE, cloudflareError(1101)][seconds / 2]);
  expect(lines).toEqual([expect.stringMatching(/\(0 of.*404/), expect.stringMatching(/\(2 of.*error 1101/)]);
});

test("a trial passes if its origin wakes after a minute", async () => {
  const { result } = await check((request) => (request.seconds < 60 ? atOrigin(LATE)(request) : undefined));
  expect(result).toEqual(HIT);
});

test("an origin's own error page is reported with its origin, not as Cloudflare's error", async () => {
  const { result } = await check(atOrigin(respond(500, OWN, "error code: 1101")));
  expect(result.cause).toBe(`${SITE}: its first page responds with 500. The page's origin is ${ORIGIN}`);
});
