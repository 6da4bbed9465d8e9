// Stands in for the three origins in tests. It responds as S3's documentation says of GetObject, Requester Pays and
// website redirects. It checks the key's id and which headers are signed, but not the signature.

import { createHash } from "node:crypto";
import { createServer } from "node:http";

/** The private bucket's objects, and the website's redirects, by path. */
export const objects = new Map();
export const redirects = new Map();

const SIGNED = /^AWS4-HMAC-SHA256 Credential=test-key\/.*SignedHeaders=[^,]*x-amz-request-payer/;
const DENIED = "<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>";

export const server = createServer(({ url, headers }, response) => {
  const [path] = url.split("?");
  if (path === "/raw/main/registry.json") {
    return response.writeHead(200, { "Content-Type": "application/json" }).end('{"version":2}');
  }
  const send = (status, more, body = "") => {
    const usual = { Server: "AmazonS3", "x-amz-request-id": "1", "x-amz-id-2": "2" };
    response.writeHead(status, { ...usual, ...more, ...(body && { "Content-Length": body.length }) }).end(body);
  };
  if (redirects.has(path)) return send(301, { Location: redirects.get(path) });

  const body = objects.get(path);
  const pays = SIGNED.test(headers.authorization) && headers["x-amz-request-payer"] === "requester";
  if (!pays || body === undefined) return send(403, { "Content-Type": "application/xml" }, DENIED);

  const ETag = `"${createHash("md5").update(body).digest("hex")}"`;
  const version = { ETag, "Last-Modified": "Mon, 01 Jan 2024 00:00:00 GMT", "x-amz-request-charged": "requester" };
  if (headers["if-none-match"] === ETag) return send(304, version);

  const file = { ...version, "Content-Type": "binary/octet-stream", "Accept-Ranges": "bytes" };
  const range = /^bytes=(\d+)-(\d*)$/.exec(headers.range);
  if (range === null) return send(200, file, body);
  const [first, last] = [Number(range[1]), Math.min(range[2] || Infinity, body.length - 1)];
  send(206, { ...file, "Content-Range": `bytes ${first}-${last}/${body.length}` }, body.slice(first, last + 1));
});
