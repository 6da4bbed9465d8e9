// Requests to private buckets have the signature that their service computes (AWS Signature Version 4, "Create a signed
// request").

import { expect, test } from "vitest";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { after } from "../../config/runtime/node/timers.worker.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { originSender } from "../../origin/fetch.worker.ts";

const ORIGIN = originSchema.parse({
  url: "https://media.s3.eu-central-1.amazonaws.com",
  s3: { region: "eu-central-1", accessKeyId: "KEY_ID", secretAccessKey: "KEY" },
});

async function sent(method: string, path: string, fields: readonly (readonly [string, string])[] = []) {
  let got = new Headers();
  let url = "";
  const fetch = async (fetched: string, init: RequestInit) => {
    url = fetched;
    got = new Headers(init.headers as HeadersInit);
    return new Response("x");
  };
  const environment = { ORIGIN_MEDIA: { fetch }, KEY_ID: "AKIDEXAMPLE", KEY: "secret" } as unknown as Environment;
  await originSender(environment, "media", ORIGIN, after)({ method, path, fields, clientHost: "site.test" }).reply;
  return { fields: got, url };
}

const bytesOf = (text: string) => new TextEncoder().encode(text) as Uint8Array<ArrayBuffer>;
const hexOf = (digest: ArrayBuffer): string =>
  [...new Uint8Array(digest)].map((byte) => byte.toString(16).padStart(2, "0")).join("");

async function hmac(key: ArrayBuffer | Uint8Array<ArrayBuffer>, text: string): Promise<ArrayBuffer> {
  const imported = await crypto.subtle.importKey("raw", key, { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
  return crypto.subtle.sign("HMAC", imported, bytesOf(text));
}

/** The signature as the service computes it from what it received. */
async function expected(path: string, fields: Headers): Promise<string> {
  const time = fields.get("x-amz-date") ?? "";
  const payload = fields.get("x-amz-content-sha256");
  const signed = "host;x-amz-content-sha256;x-amz-date";
  const lines = [`host:${new URL(ORIGIN.url).host}`, `x-amz-content-sha256:${payload}`, `x-amz-date:${time}`, ""];
  const request = ["GET", path, "", ...lines, signed, payload].join("\n");
  const scope = `${time.slice(0, 8)}/eu-central-1/s3/aws4_request`;
  const digest = hexOf(await crypto.subtle.digest("SHA-256", bytesOf(request)));
  let key = await hmac(bytesOf("AWS4secret"), time.slice(0, 8));
  for (const part of ["eu-central-1", "s3", "aws4_request"]) key = await hmac(key, part);
  const signature = hexOf(await hmac(key, ["AWS4-HMAC-SHA256", time, scope, digest].join("\n")));
  return `AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/${scope}, SignedHeaders=${signed}, Signature=${signature}`;
}

test.each(["/a.jpg", "/folder/a%20b.jpg"])("a request for %s is signed", async (path) => {
  const { fields } = await sent("GET", path, [["accept-encoding", "gzip"]]);
  expect(fields.get("authorization")).toBe(await expected(path, fields));
});

test("a plus sign is part of the name, although S3 reads it as a space unless it is encoded", async () => {
  const { fields, url } = await sent("GET", "/c++/a+b%20c%2B.jpg");
  expect(url).toBe(`${ORIGIN.url}/c%2B%2B/a%2Bb%20c%2B.jpg`);
  expect(fields.get("authorization")).toBe(await expected("/c%2B%2B/a%2Bb%20c%2B.jpg", fields));
});

test("only reading is signed: a site's clients must not write to its bucket", async () => {
  for (const method of ["PUT", "POST", "DELETE"]) {
    expect((await sent(method, "/a.jpg")).fields.has("authorization")).toBe(false);
  }
});

test.each([
  ["/?list-type=2", "/index.html"],
  ["/", "/index.html"],
  ["/a.jpg?versionId=1", "/a.jpg"],
  ["/a.jpg?response-content-type=text/html", "/a.jpg"],
  ["/folder/?policy", "/folder/index.html"],
])("a client cannot use the signature for other operations: %s reads %s", async (path, object) => {
  const { fields, url } = await sent("GET", path);
  expect(url).toBe(`${ORIGIN.url}${object}`);
  expect(fields.get("authorization")).toBe(await expected(object, fields));
});
