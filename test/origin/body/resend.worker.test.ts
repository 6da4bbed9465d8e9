// Short uploads that are buffered for another origin.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { resendable } from "../../../origin/body/resend.worker.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test("the second attempt gets what the first one has read, and what it was still waiting for", async () => {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const client = writable.getWriter();
  const open = resendable(readable, "6");
  const first = open?.().getReader();
  await Promise.all([client.write(bytes("ab")), first?.read()]);
  await Promise.all([first?.read(), first?.cancel()]);
  const second = new Response(open?.()).text();
  for (const piece of ["cd", "ef"]) await client.write(bytes(piece));
  await client.close();
  expect(await second).toBe("abcdef");
});

test.each([undefined, "", "-1", `${LIMITS.uploadHeadBytes + 1}`])(
  "an upload of length %o is not buffered",
  (length) => {
    const source = new ReadableStream<Uint8Array>();
    expect([resendable(source, length), source.locked]).toEqual([undefined, false]);
  },
);
