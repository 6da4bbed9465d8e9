// A team's `fetchOrigin` inside an origin's client: timeouts, buckets and unused responses. What needs workerd's own
// responses is in test/scenario/own-code.test.ts.

import { afterEach, expect, test, vi } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { throughHook } from "../../../edge/own-code/fetch-origin.worker.ts";
import { createOriginClient } from "../../../origin/fetch.worker.ts";
import { useOwnCode } from "../../../origin/own-code.worker.ts";

const BUCKET = { s3: { region: "eu-central-1", accessKeyId: "KEY", secretAccessKey: "KEY" } };
const never = () => new Promise(() => undefined);
const after = (delay, act) => clearTimeout.bind(undefined, setTimeout(act, delay));

function behind(hook, answer = () => new Response("tea"), settings = {}) {
  useOwnCode({ handlers: ["fetchOrigin"], aroundOrigin: (attempt) => throughHook(hook, attempt) });
  const sent = [];
  const fetch = async (url, { headers }) => sent.push({ url, headers }) && answer(url);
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
  return { client, sent, get: (path, fields = []) => client.request({ method: "GET", path, fields }) };
}

afterEach(() => vi.useRealTimers());

test.for([
  ["before next", never, undefined, "hook-timeout", "closed"],
  ["after next", (request, next) => next(request).then(never), undefined, "hook-timeout", "closed"],
  ["because the origin does", (request, next) => next(request), never, "http_response_timeout", "open"],
])("a hook that hangs %s", async ([, hook, answer, error, breaker]) => {
  vi.useFakeTimers();
  const { client, get } = behind(hook, answer);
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
  const answer = (url) => new Response(new ReadableStream({ type: "bytes", cancel: () => void cancelled.push(url) }));
  const { get } = behind(
    async (request, next) => (await next(request)) && next(new Request(`${request.url}.html`)),
    answer,
  );
  await get("/a");
  expect(cancelled).toEqual(["https://origin.test/a"]);
});

test("a hook that asks for a range of its own gets the 206", async () => {
  const hook = async (request, next) => {
    const { status } = await next(new Request(request, { headers: { range: "bytes=-3" } }));
    return new Response(null, { headers: { "x-status": `${status}` } });
  };
  const { fields } = await behind(hook, () => new Response("end", { status: 206 })).get("/a.zip", [
    ["range", "bytes=0-9"],
  ]);
  expect(fields).toContainEqual(["x-status", "206"]);
});
