// Where a request ends, and which bytes are none.

import { expect, test } from "vitest";
import { RELAY_HEAD_BYTES, readHead } from "../../../control-plane/relay/request-head.ts";

test.each([
  "BAN / HTTP/1.1\r\nHost: a\r\n\r\n",
  "\r\nBAN / HTTP/1.0\nHost: a\n\n",
  "BAN / HTTP/1.1\r\nContent-Length: 0\r\n\r\n",
  "BAN / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
])("%j is read once its last byte has arrived, and not beyond it", (request) => {
  for (let length = 0; length < request.length; length += 1) {
    expect(readHead(request.slice(0, length)).kind).toBe("incomplete");
  }
  expect(readHead(`${request}BAN`)).toMatchObject({ head: { method: "BAN" }, length: request.length });
});

test("repeated headers are joined, so that no tag is lost", () => {
  expect(readHead("PURGE / HTTP/1.1\r\nxkey: a\r\nXKey:b \r\n\r\n")).toMatchObject({
    head: { headers: new Map([["xkey", "a,b"]]) },
  });
});

test.each([
  "POST / HTTP/1.1\r\nContent-Length: 20\r\n\r\nPURGE / HTTP/1.1\r\n\r\n",
  "PURGE / HTTP/1.1\r\nContent-Length: 0\r\nContent-Length: 5\r\n\r\n",
  "PURGE / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n",
  "PURGE /a b HTTP/1.1\r\n\r\n",
  "PURGE / HTTP/1.1\r\nxkey: a\r\n b\r\n\r\n",
  "PRI * HTTP/2.0\r\n\r\n",
  "\x16\x03\x01",
])("%j is unreadable", (request) => {
  expect(readHead(request)).toMatchObject({ kind: "unreadable", status: 400 });
});

test("a head may have 64 KiB", () => {
  const ofLength = (length: number): string => `${"BAN / HTTP/1.1\r\nxkey: ".padEnd(length - 4, "a")}\r\n\r\n`;
  expect(readHead(ofLength(RELAY_HEAD_BYTES)).kind).toBe("head");
  expect(readHead(ofLength(RELAY_HEAD_BYTES + 1))).toMatchObject({ status: 431 });
});
