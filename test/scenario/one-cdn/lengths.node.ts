// A length that the sender announced reaches the receiver, whichever way the message takes through the CDN. Clients
// need it to show progress and to resume, and some origins refuse uploads without it.

import { buffer } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { serve } from "../../fixtures/scoped.node.ts";
import { addSite, cdn } from "./cdn.node.ts";

const CONTENT = Buffer.alloc(300_000, "content ");
const LENGTH = `${CONTENT.length}`;

const origin = await serve(async (request, response) => {
  const { url = "", headers } = request;
  const upload = await buffer(request);
  const body = url.endsWith("/empty") ? Buffer.alloc(0) : CONTENT;
  response.writeHead(url.startsWith("/error/") ? 403 : 200, {
    "cache-control": url.startsWith("/private/") ? "private" : "max-age=600",
    "content-length": body.length,
    "x-upload": `${upload.length} of ${headers["content-length"]}`,
  });
  if (url.endsWith("/truncated")) response.write(body.subarray(1), () => response.socket?.end());
  else response.end(body);
});

addSite("lengths", { url: origin.url, shield: "enam" }, [
  { name: "bypass", match: { paths: ["/bypass/*"] }, mode: "bypass" },
  { name: "bound", match: { paths: ["/bound/*"] }, mode: "bypass", residency: ["enam"] },
  { name: "lengths", match: { paths: ["/stored/*", "/own/*", "/private/*", "/error/*"] } },
]);

describe.each<[string, string, Record<string, string>]>([
  ["on a cached route", "/stored", {}],
  ["on a bypass route", "/bypass", {}],
  ["under residency", "/bound", {}],
  ["with credentials", "/own", { authorization: "Bearer a" }],
  ["if it is private", "/private", {}],
  ["if it is an error", "/error", {}],
])("%s", (_passage, folder, headers) => {
  const send = (name: string, init: RequestInit = {}): Promise<Response> =>
    fetch(`${cdn.cluster.frontDoor}${folder}/${name}`, { ...init, headers: { ...headers, "meridian-from": "DE" } });

  test("a response keeps its length, the first time and later, for GET and HEAD", async () => {
    for (const method of ["HEAD", "GET", "GET", "GET", "GET", "HEAD"]) {
      const response = await send("file", { method });
      expect(response.headers.get("content-length"), method).toBe(LENGTH);
      expect((await response.bytes()).length).toBe(method === "GET" ? CONTENT.length : 0);
    }
    expect((await send("empty")).headers.get("content-length")).toBe("0");
  });

  test.each([0, 10, CONTENT.length])("an upload of %i bytes and its response keep their lengths", async (size) => {
    const response = await send("upload", { method: "PUT", body: CONTENT.subarray(0, size) });
    expect(response.headers.get("x-upload")).toBe(`${size} of ${size}`);
    expect(response.headers.get("content-length")).toBe(LENGTH);
    expect(CONTENT.equals(await response.bytes())).toBe(true);
  });

  test("a response that ends before its length is an error for its client", async () => {
    await expect(send("truncated").then((response) => response.bytes())).rejects.toThrow();
  });
});
