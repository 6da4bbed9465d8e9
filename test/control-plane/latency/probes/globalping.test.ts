// Measuring by Globalping, against a fake of its API. Its responses follow the OpenAPI document, and its refusals the
// server's source (jsdelivr/globalping: the schemas of measurements, and the middleware that validates).
// No test contacts the real one.

import { isIP } from "node:net";
import { expect, it } from "vitest";
import * as z from "zod";
import { millis } from "../../../../config/runtime/units.ts";
import { measureByGlobalping } from "../../../../control-plane/latency/probes/globalping.node.ts";
import { serve } from "../../../fixtures/scoped.node.ts";

interface ApiRequest {
  readonly method: string;
  readonly url: string;
  readonly body: unknown;
}
type ApiReply = readonly [status: number, body: unknown, headers?: Readonly<Record<string, string>>];

/** The server's strings are never empty, its objects have no unknown keys, and a host name has no final dot. */
const word = z.string().min(1, "is not allowed to be empty");
const accepted = z.strictObject({
  type: z.literal("http"),
  target: word.refine(
    (host) => isIP(host) !== 0 || /^([\w-]{1,63}\.)+([a-z]{2,}|xn[a-z\d-]{2,})$/.test(host),
    "Provided target is not a valid domain name",
  ),
  locations: z.union([
    word.max(128),
    z
      .array(z.strictObject({ country: word.regex(/^[A-Z]{2}$/), limit: z.number().min(1) }))
      .refine((places) => places.reduce((sum, { limit }) => sum + limit, 0) <= 50),
  ]),
  measurementOptions: z.strictObject({
    protocol: z.enum(["HTTP", "HTTPS", "HTTP2"]),
    port: z.int().min(0).max(65_535),
    request: z.strictObject({ method: z.enum(["GET", "HEAD"]), path: word, query: word.optional() }),
  }),
});

function refusalOf(body: unknown): ApiReply | undefined {
  const errors = accepted.safeParse(body).error?.issues.map(({ path, message }) => [path.join("."), message]);
  if (errors === undefined) return undefined;
  return [
    400,
    { error: { type: "validation_error", message: "Validation Failed", params: Object.fromEntries(errors) } },
  ];
}

/** Starts a fake API that refuses invalid measurements, and else sends these responses, the last one repeatedly. */
async function fakeApi(...responses: ApiReply[]): Promise<{ api: string; requests: ApiRequest[] }> {
  const requests: ApiRequest[] = [];
  const server = await serve(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk);
    const text = Buffer.concat(chunks).toString();
    requests.push({
      method: request.method ?? "",
      url: request.url ?? "",
      body: text === "" ? undefined : JSON.parse(text),
    });
    const refusal = request.method === "POST" ? refusalOf(JSON.parse(text)) : undefined;
    const [status, body, headers] = refusal ?? (responses[Math.min(requests.length, responses.length) - 1] as ApiReply);
    response.writeHead(status, { "content-type": "application/json", ...headers }).end(JSON.stringify(body));
  });
  return { api: server.url, requests };
}

const created = (id: string): ApiReply => [202, { id, probesCount: 3 }, { location: `/v1/measurements/${id}` }];
const probe = (country: string, latitude: number, longitude: number) => ({
  continent: "AS",
  region: "Eastern Asia",
  country,
  state: null,
  city: "A city",
  asn: 64500,
  network: "A network",
  latitude,
  longitude,
  tags: ["eyeball-network"],
  resolvers: ["private"],
});
const finishedResult = (firstByte: number) => ({
  status: "finished",
  rawOutput: "HTTP/1.1 200\n...",
  rawHeaders: "...",
  rawBody: "a page",
  truncated: false,
  headers: { "meridian-region": "apac", "cache-status": "meridian-shard; hit; ttl=60", "set-cookie": ["a=1", "b=2"] },
  statusCode: 200,
  statusCodeName: "OK",
  resolvedAddress: "192.0.2.1",
  timings: { total: firstByte + 42, dns: 5, tcp: 12, tls: 20, firstByte, download: 5 },
  tls: null,
});
const measurementOf = (status: string, results: unknown[]): ApiReply => [
  200,
  { id: "second", type: "http", target: "cdn.example", status, probesCount: results.length, results },
];

let now = 0;
const measure = (api: string, url = "https://cdn.example/a.css?v=2") =>
  measureByGlobalping({
    api,
    url: new URL(url),
    places: [
      { name: "Japan", from: "JP" },
      { name: "Germany", from: "DE" },
    ],
    probesPerPlace: 2,
    clock: {
      now: () => millis(now),
      until: async (at) => {
        now = at;
      },
    },
  });

it("fills the caches with a first measurement, and reports a second one with the same probes", async () => {
  const { api, requests } = await fakeApi(
    created("first"),
    measurementOf("in-progress", []),
    measurementOf("finished", []),
    created("second"),
    measurementOf("finished", [
      { probe: probe("DE", 52.5, 13.4), result: finishedResult(30) },
      { probe: probe("JP", 35.7, 139.7), result: finishedResult(9) },
      { probe: probe("JP", 34.7, 135.5), result: { status: "offline", rawOutput: "" } },
    ]),
  );
  const measured = await measure(api);
  const request = {
    type: "http",
    target: "cdn.example",
    measurementOptions: { protocol: "HTTPS", port: 443, request: { method: "GET", path: "/a.css", query: "v=2" } },
  };
  expect(requests.map(({ method, url }) => `${method} ${url}`)).toEqual([
    "POST /v1/measurements",
    "GET /v1/measurements/first",
    "GET /v1/measurements/first",
    "POST /v1/measurements",
    "GET /v1/measurements/second",
  ]);
  expect(requests[0]?.body).toEqual({
    ...request,
    locations: [
      { country: "JP", limit: 2 },
      { country: "DE", limit: 2 },
    ],
  });
  expect(requests[3]?.body).toEqual({ ...request, locations: "first" });
  expect(measured).toMatchObject({
    kind: "measured",
    report: {
      clients: "globalping",
      places: [
        {
          name: "Japan",
          region: "apac",
          place: { latitude: 35.7, longitude: 139.7 },
          series: { warm: { count: 1, errors: 1, times: [9], outcomes: { hit: 1 }, timeToLastByteP50: 14 } },
        },
        { name: "Germany", series: { warm: { count: 1, errors: 0, times: [30] } } },
      ],
    },
  });
});

it.each([
  "https://cdn.example",
  "https://cdn.example/a?",
  "https://cdn.example./a#part",
  "http://bücher.example:8080/ä b?ö",
  "https://[2001:db8::1]/",
])("sends a measurement that the server accepts for %s", async (url) => {
  const finished = measurementOf("finished", []);
  const { api } = await fakeApi(created("first"), finished, created("second"), finished);
  expect(await measure(api, url)).toMatchObject({ kind: "measured" });
});

it("shows which field the server refuses, and why", async () => {
  const { api } = await fakeApi();
  expect(await measure(api, "https://intranet/")).toEqual({
    kind: "refused",
    detail: "Globalping refuses to measure: Validation Failed (target: Provided target is not a valid domain name)",
  });
});

it.each<[string, ApiReply[], string]>([
  [
    "its limit is reached",
    [
      [
        429,
        { error: { type: "rate_limit_exceeded", message: "API rate limit exceeded." } },
        { "x-ratelimit-reset": "1500" },
      ],
    ],
    "API rate limit exceeded. Its limit is reset in 25 min.",
  ],
  [
    "the page needs an account",
    [[401, { error: { type: "unauthorized", message: "Authentication is required." } }]],
    "Authentication is required. Set GLOBALPING_TOKEN",
  ],
  [
    "no probe is there",
    [[422, { error: { type: "no_probes_found", message: "No suitable probes found." } }]],
    "No suitable",
  ],
  ["the response is not the API's", [[200, { hello: 1 }]], "a response that is not understood (200)"],
  [
    "it never finishes",
    [created("slow"), measurementOf("in-progress", [])],
    "has not finished measurement slow in time",
  ],
])("says so if %s", async (_name, responses, words) => {
  const { api } = await fakeApi(...responses);
  expect(await measure(api)).toMatchObject({ kind: "refused", detail: expect.stringContaining(words) });
});

it("polls for results at most twice a second, and no longer than a minute", async () => {
  const { api, requests } = await fakeApi(created("slow"), measurementOf("in-progress", []));
  await measure(api);
  expect(requests.length - 1).toBe(120);
});
