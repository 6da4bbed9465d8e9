// Requests to private buckets have the signature that their service computes (AWS Signature Version 4, "Create a signed
// request").

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { USER_AGENT } from "../../../config/runtime/http/user-agent.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import type { Origin } from "../../../config/schema/schema.ts";
import { sentSecrets } from "../../../config/schema/secrets.ts";
import { originSender } from "../../../origin/transport/fetch.worker.ts";

const ORIGIN = originSchema.parse({
  url: "https://media.s3.eu-central-1.amazonaws.com",
  s3: { region: "eu-central-1", accessKeyId: "KEY_ID", secretAccessKey: "KEY" },
});

type Lines = readonly (readonly [string, string])[];

interface Given {
  readonly configured?: Lines;
  readonly origin?: Origin;
  readonly response?: Response;
}

async function sent(method: string, path: string, headers: Lines = [], given: Given = {}) {
  const { configured, origin = ORIGIN, response = new Response("x") } = given;
  let got = new Headers();
  let url = "";
  const fetch = async (fetched: string, init: RequestInit) => {
    url = fetched;
    got = new Headers(init.headers as HeadersInit);
    return response;
  };
  const secrets = { KEY_ID: "AKIDEXAMPLE", KEY: "secret", TOKEN: "made+up/token=\n" };
  const environment = { ORIGIN_MEDIA: { fetch }, ...secrets } as unknown as Environment;
  const send = originSender(environment, "media", origin, after);
  const reply = await send({ method, path, headers, configured, clientHost: "site.test" }).reply;
  return { headers: got, url, reply };
}

const bytesOf = (text: string) => new TextEncoder().encode(text) as Uint8Array<ArrayBuffer>;
const hexOf = (digest: ArrayBuffer): string =>
  [...new Uint8Array(digest)].map((byte) => byte.toString(16).padStart(2, "0")).join("");

async function hmac(key: ArrayBuffer | Uint8Array<ArrayBuffer>, text: string): Promise<ArrayBuffer> {
  const imported = await crypto.subtle.importKey("raw", key, { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
  return crypto.subtle.sign("HMAC", imported, bytesOf(text));
}

/** The signature as the service computes it from what it received. */
async function expected(path: string, headers: Headers): Promise<string> {
  const time = headers.get("x-amz-date") ?? "";
  const payload = headers.get("x-amz-content-sha256");
  // Amazon demands that each of its own headers is signed.
  const amazons = [...headers].filter(([name]) => name.startsWith("x-amz-"));
  const signed = ["host", ...amazons.map(([name]) => name)].join(";");
  const lines = [`host:${new URL(ORIGIN.url).host}`, ...amazons.map((line) => line.join(":")), ""];
  const request = ["GET", path, "", ...lines, signed, payload].join("\n");
  const scope = `${time.slice(0, 8)}/eu-central-1/s3/aws4_request`;
  const digest = hexOf(await crypto.subtle.digest("SHA-256", bytesOf(request)));
  let key = await hmac(bytesOf("AWS4secret"), time.slice(0, 8));
  for (const part of ["eu-central-1", "s3", "aws4_request"]) key = await hmac(key, part);
  const signature = hexOf(await hmac(key, ["AWS4-HMAC-SHA256", time, scope, digest].join("\n")));
  return `AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/${scope}, SignedHeaders=${signed}, Signature=${signature}`;
}

test.each(["/a.jpg", "/folder/a%20b.jpg"])("a request for %s is signed", async (path) => {
  const { headers } = await sent("GET", path, [["accept-encoding", "gzip"]]);
  expect(headers.get("authorization")).toBe(await expected(path, headers));
});

test("a plus sign is part of the name, although S3 reads it as a space unless it is encoded", async () => {
  const { headers, url } = await sent("GET", "/c++/a+b%20c%2B.jpg");
  expect(url).toBe(`${ORIGIN.url}/c%2B%2B/a%2Bb%20c%2B.jpg`);
  expect(headers.get("authorization")).toBe(await expected("/c%2B%2B/a%2Bb%20c%2B.jpg", headers));
});

test("only reading is sent: a site's clients must not write to its bucket", async () => {
  for (const method of ["PUT", "POST", "DELETE"]) {
    expect(await sent(method, "/a.jpg")).toMatchObject({ url: "", reply: { status: 405 } });
  }
});

test.each([
  ["/?list-type=2", "/index.html"],
  ["/", "/index.html"],
  ["/a.jpg?versionId=1", "/a.jpg"],
  ["/a.jpg?response-content-type=text/html", "/a.jpg"],
  ["/folder/?policy", "/folder/index.html"],
  ["/%5C", "/%5Cindex.html"],
])("a client cannot use the signature for other operations: %s reads %s", async (path, object) => {
  const { headers, url } = await sent("GET", path);
  expect(url).toBe(`${ORIGIN.url}${object}`);
  expect(headers.get("authorization")).toBe(await expected(object, headers));
});

const OF_PLATFORM = { "cache-control": "min-fresh=0", pragma: "0" };

test("a preflight has its CORS headers, and nothing else of a visitor or a proxy", async () => {
  const cors = { origin: "https://a.test", "access-control-request-method": "GET" };
  const others = ["authorization", "cookie", "user-agent", "via", "x-forwarded-host", "x-amz-date", "cache-control"];
  const { headers } = await sent("OPTIONS", "/a", [
    ...Object.entries(cors),
    ...others.map((name) => [name, "x"] as const),
  ]);
  expect(Object.fromEntries(headers)).toEqual({ ...cors, "user-agent": USER_AGENT });
});

test("the owner's headers are sent without a visitor's values, and Amazon's among them are signed", async () => {
  const configured = Object.entries({ referer: "owner", "user-agent": "owner", "x-amz-request-payer": "requester" });
  const visitors = Object.entries({ range: "bytes=1-", referer: "visitor", "x-amz-checksum-mode": "ENABLED" });
  const { headers } = await sent("GET", "/a", [...visitors, ...configured], { configured });
  expect(Object.fromEntries(headers)).toEqual({
    ...Object.fromEntries(configured),
    ...OF_PLATFORM,
    range: "bytes=1-",
    authorization: await expected("/a", headers),
    "x-amz-content-sha256": "UNSIGNED-PAYLOAD",
    "x-amz-date": expect.any(String),
  });
});

test.each([
  "/..%2Fother/a",
  "/a/..%2f..%2fother/a",
  "/%2e%2E%2Fother/a",
  "/.%2e/other/a",
  "/..%5Cother%5Ca",
  "/%252e%252e%252Fother/a",
  "/..;/other/a",
  "/%FF%2F..%2F..%2Fother/a",
  "/%25%32%65%25%32%65%2Fother/a",
  "/..%C0%AFother/a",
  "/..%u002Fother/a",
  "/%EF%BC%8E%EF%BC%8E/other/a",
  "/.%09./other/a",
  "/..%20/other/a",
  "/..%00a",
  "/..%3Fa",
  "/a%2F..",
  "/.%2F",
  "/media/../other/a",
])("%s could leave the bucket, and is not sent", async (path) => {
  expect(await sent("GET", path)).toMatchObject({ url: "", reply: { status: 404 } });
});

test.each(["/.well-known/a", "/a..b/..c/d..", "/.../a", "/.%20a"])("%s is an object's name", async (path) => {
  expect((await sent("GET", path)).url).toBe(ORIGIN.url + path);
});

const TEMPORARY = originSchema.parse({ ...ORIGIN, s3: { ...ORIGIN.s3, sessionToken: "TOKEN" } });

test("a session token is signed, and is among the secrets that a run or a deployment needs", async () => {
  const { headers } = await sent("GET", "/a", [], { origin: TEMPORARY });
  expect(headers.get("x-amz-security-token")).toBe("made+up/token=");
  expect(headers.get("authorization")).toBe(await expected("/a", headers));
  expect(sentSecrets({ origins: { media: TEMPORARY } }).map(({ secret }) => secret)).toContain("TOKEN");
});

test("an error that quotes the session token keeps only its code", async () => {
  const text = "<Error><Code>ExpiredToken</Code><Token-0>made+up/token=</Token-0></Error>";
  const { reply } = await sent("GET", "/a", [], { origin: TEMPORARY, response: new Response(text, { status: 400 }) });
  expect(reply).toMatchObject({ status: 400 });
  const bytes = reply.kind === "reply" ? await reply.body?.read() : undefined;
  expect(new TextDecoder().decode(bytes)).toBe("<Error><Code>ExpiredToken</Code></Error>");
});

const moved = (bucketRegion?: string) => ({ kind: "error", error: "bucket-redirect", bucketRegion });

test.each([
  [301, { "x-amz-bucket-region": "eu-west-1" }, moved("eu-west-1")],
  [307, { location: "https://media.s3-us-west-2.amazonaws.com/a" }, moved("us-west-2")],
  [302, { location: "https://elsewhere.example/a" }, moved()],
  [400, { "x-amz-bucket-region": "eu-west-1" }, moved("eu-west-1")],
  [400, { "x-amz-bucket-region": "eu-central-1" }, { status: 400 }],
  [302, { location: "https://files.example/a?X-Amz-Signature=1" }, { status: 302 }],
  [304, {}, { status: 304 }],
])("a bucket's %i with %j is %j", async (status, headers, outcome) => {
  const { reply } = await sent("GET", "/a", [], { response: new Response(null, { status, headers }) });
  expect(reply).toMatchObject(outcome);
});
