// A team's `fetchOrigin` inside an origin's client: timeouts, buckets and unused responses. What needs workerd's own
// responses is in test/scenario/own-code.test.ts.

import { afterEach, expect, test, vi } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { mergeNotModified } from "../../../edge/http/validate.ts";
import { throughHook } from "../../../edge/own-code/fetch-origin.worker.ts";
import { createOriginClient } from "../../../origin/transport/fetch.worker.ts";
import { useOwnCode } from "../../../origin/transport/own-code.worker.ts";

const BUCKET = { s3: { region: "eu-central-1", accessKeyId: "KEY", secretAccessKey: "KEY" } };
const never = () => new Promise(() => undefined);
/** The client's timers. Tests of timeouts replace them with vitest's, so none waits for real time. */
const after = (delay, act) => clearTimeout.bind(undefined, setTimeout(act, delay));

function behind(hook, respond = () => new Response("tea"), settings = {}) {
  useOwnCode({ handlers: ["fetchOrigin"], aroundOrigin: (attempt) => throughHook(hook, attempt) });
  const sent = [];
  const fetch = async (url, { headers, signal }) => sent.push({ url, headers, signal }) && respond(url, headers);
  const origin = originSchema.parse({
    url: "https://origin.test",
    headerTimeoutSeconds: 5,
    breakerFailures: 2,
    ...settings,
  });
  const client = createOriginClient({ ORIGIN_SITE: { fetch }, KEY: "key" }, "site", origin, {
    after,
    count: () => undefined,
  });
  return { client, sent, get: (path, headers = []) => client.request({ method: "GET", path, headers }) };
}

afterEach(() => vi.useRealTimers());

test.for([
  ["before next", never, undefined, "hook-timeout", "closed"],
  ["after next", (request, next) => next(request).then(never), undefined, "hook-timeout", "closed"],
  [
    "for most of the time",
    (request, next) => new Promise((done) => after(4_900, done)).then(() => next(request)),
    never,
    "hook-timeout",
    "closed",
  ],
  ["because the origin does", (request, next) => next(request), never, "http_response_timeout", "open"],
])("a hook that hangs %s", async ([, hook, respond, error, breaker]) => {
  vi.useFakeTimers();
  const { client, get } = behind(hook, respond);
  const outcomes = Promise.all(["/a/1", "/b/2", "/c/3", "/d/4"].map((path) => get(path)));
  await vi.advanceTimersByTimeAsync(5_001);
  expect((await outcomes).map((outcome) => outcome.error)).toEqual(Array(4).fill(error));
  expect(client.state).toMatchObject({ breaker, running: 0 });
});

test("a bucket's signature covers the hook's headers, and neither the hook nor a visitor has a part in it", async () => {
  let seen = [];
  const hook = (request, next) => {
    seen = [...request.headers.keys()];
    request.headers.set("x-amz-request-payer", "requester");
    return next(request);
  };
  const { get, sent } = behind(hook, undefined, BUCKET);
  await get("/a", [["x-amz-visitor", "1"]]);
  expect(seen).toEqual(["user-agent"]);
  expect(sent[0].headers.authorization).toContain("x-amz-date;x-amz-request-payer,");
});

test("a changed path cannot list a bucket, and a visitor's cannot leave it", async () => {
  const listing = behind(
    (request, next) => next(new Request(new URL("/?list-type=2", request.url))),
    undefined,
    BUCKET,
  );
  await listing.get("/a");
  expect(listing.sent.map(({ url }) => url)).toEqual(["https://origin.test/index.html"]);
  const { get, sent } = behind((request, next) => next(request), undefined, BUCKET);
  expect([(await get("/media/%2e%2e/other/a")).status, sent]).toEqual([404, []]);
});

test("a response that the hook does not use is cancelled", async () => {
  const cancelled = [];
  const respond = (url) => new Response(new ReadableStream({ type: "bytes", cancel: () => void cancelled.push(url) }));
  const { get } = behind(
    async (request, next) => (await next(request)) && next(new Request(`${request.url}.html`)),
    respond,
  );
  await get("/a");
  expect(cancelled).toEqual(["https://origin.test/a"]);
});

test("a hook that requests a range of its own gets the 206", async () => {
  const hook = async (request, next) => {
    const { status } = await next(new Request(request, { headers: { range: "bytes=-3" } }));
    return new Response(null, { headers: { "x-status": `${status}` } });
  };
  const { headers } = await behind(hook, () => new Response("end", { status: 206 })).get("/a.zip", [
    ["range", "bytes=0-9"],
  ]);
  expect(headers).toContainEqual(["x-status", "206"]);
});

test("a body that the hook leaves half read is aborted", async () => {
  const { get, sent } = behind(async (request, next) => (await next(request)).body.getReader() && new Response(null));
  await get("/a");
  expect(sent[0].signal.aborted).toBe(true);
});

test("neither an exception during a health check nor another server's 521 counts against the origin", async () => {
  expect(await behind(async (request, next) => (await next(request)).json()).client.isAlive()).toBe(true);
  expect(await behind(() => new Response(null, { status: 521 })).get("/a")).toMatchObject({
    kind: "response",
    status: 502,
  });
});

test("several ranges do not hide a page's media type from the hook", async () => {
  const parts = { status: 206, headers: { "content-type": "multipart/byteranges; boundary=a" } };
  const { get } = behind(
    (request, next) => next(request),
    (_url, { range }) => new Response("tea", range && parts),
  );
  expect((await get("/a", [["range", "bytes=0-0,1-"]])).status).toBe(200);
});

test("what one 304 has changed still holds after the next", async () => {
  const responses = [
    { headers: { etag: '"1"', "cache-control": "max-age=3600" } },
    { status: 304, headers: { "cache-control": "max-age=5" } },
    { status: 304 },
  ];
  const { client } = behind(
    (request, next) => next(request),
    () => new Response(null, responses.shift()),
  );
  const revalidate = async (stored) =>
    HeadersList.from(
      (await client.request({ method: "GET", path: "/", headers: [["if-none-match", '"1"']], stored })).headers,
    );
  let stored = await revalidate();
  while (responses.length > 0) stored = mergeNotModified({ headers: stored }, { headers: await revalidate(stored) });
  expect(stored.get("cache-control")).toBe("max-age=5");
});

test.for([
  ["QUERY", "loses", undefined],
  ["PUT", "keeps", "*"],
])("a %s %s its conditions", async ([method, , condition]) => {
  const { client, sent } = behind((request, next) => next(request));
  await client.request({ method, path: "/a", headers: [["if-none-match", "*"]] });
  expect(sent.map(({ headers }) => headers["if-none-match"])).toEqual([condition]);
});
