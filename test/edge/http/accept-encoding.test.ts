// RFC 9110 section 12.5.3: clients that accept the same encodings share a form, and that form never reverses a
// preference.

import * as fc from "fast-check";
import { describe, expect, it, test } from "vitest";
import {
  ACCEPTED_FORMS,
  acceptedForm,
  chosenEncoding,
  clientAcceptEncoding,
  ENCODINGS,
} from "../../../edge/http/accept-encoding.ts";
import { normalizeSelecting } from "../../../edge/http/vary.ts";

describe("Accept-Encoding is reduced to six forms", () => {
  test.each<[string, string, string | undefined]>([
    ["gzip, deflate, br, zstd", "br, gzip", "br"],
    ["gzip, deflate, br", "br, gzip", "br"],
    ["gzip, deflate", "gzip", "gzip"],
    ["br;q=1.0, gzip;q=0.8, *;q=0.1", "br, gzip", "br"],
    ["GZIP", "gzip", "gzip"],
    ["x-gzip", "gzip", "gzip"],
    ["br", "br", "br"],
    ["br;q=0, gzip", "gzip", "gzip"],
    ["br; q=0.000 , gzip", "gzip", "gzip"],
    ["br;q=0.001", "br", "br"],
    ["gzip;Q=0", "", undefined],
    ["*", "br, gzip", "br"],
    ["*;q=0", "", undefined],
    ["*, br;q=0", "gzip, zstd", "zstd"],
    ["gzip, *;q=0", "gzip", "gzip"],
    ["identity", "", undefined],
    ["deflate, zstd", "zstd", "zstd"],
    ["zstd, gzip", "gzip, zstd", "zstd"],
    ["brotli, gzipped", "", undefined],
    ["", "", undefined],
    // The client's preference decides if Meridian has none.
    ["gzip, br;q=0.9", "gzip", "gzip"],
    ["zstd, br;q=0.5, gzip;q=0.5", "gzip, zstd", "zstd"],
    ["gzip;q=0.8, zstd;q=0.5", "gzip", "gzip"],
    ["identity, gzip;q=0.5", "", undefined],
    ["gzip;q=0.5, identity;q=0.5", "gzip", "gzip"],
    ["br;q=high, gzip", "gzip", "gzip"],
    ["gzip;q=.0", "", undefined],
    // A client that accepts no encoding gets the stored one. A client that accepts only one encoding gets it if it is
    // available.
    ["identity;q=0", "", undefined],
    ["*;q=0, identity;q=0", "", undefined],
    ["gzip, identity;q=0", "gzip", "gzip"],
  ])("%j is %j, and text comes as %s", (value, form, encoding) => {
    expect([acceptedForm(value), chosenEncoding(acceptedForm(value))]).toEqual([form, encoding]);
    expect(normalizeSelecting("accept-encoding", value)).toBe(form);
  });

  const weight = fc.constantFrom("", ";q=1", ";q=0.5", "; q=0.25", ";q=0", ";Q=0.000");
  const member = fc.tuple(fc.constantFrom("br", "gzip", "zstd", "identity", "deflate", "*", "BR"), weight);
  const value = fc.array(member, { maxLength: 6 }).map((members) => members.map((parts) => parts.join("")).join(", "));

  it("is always one of them, and reducing it again changes nothing", async () => {
    await fc.assert(
      fc.property(fc.oneof(value, fc.string()), (text) => {
        const form = acceptedForm(text);
        expect(ACCEPTED_FORMS).toContain(form);
        expect(acceptedForm(form)).toBe(form);
      }),
    );
  });

  it("never includes an encoding that the client refuses, or likes less than another of ours", async () => {
    const listed = fc.uniqueArray(fc.tuple(fc.constantFrom(...ENCODINGS), fc.integer({ min: 0, max: 10 })), {
      selector: ([encoding]) => encoding,
    });
    await fc.assert(
      fc.property(listed, (weights) => {
        const encoding = chosenEncoding(acceptedForm(weights.map(([name, q]) => `${name};q=${q / 10}`).join(", ")));
        const max = Math.max(0, ...weights.map(([, q]) => q));
        expect(new Map<string, number>(weights).get(encoding ?? "") ?? 0).toBe(max);
      }),
    );
  });
});

test.each<[string, string | undefined, string | undefined, string | undefined]>([
  ["the platform has replaced it", "br, gzip", "identity", "identity"],
  ["the platform has written another list", "br, gzip, zstd", "gzip", "gzip"],
  ["the client sent the platform's value", "br, gzip", "br, gzip", "br, gzip"],
  ["the client sent none", "br, gzip", undefined, undefined],
  ["the client sent none, in the other spellings", "gzip, br", "", undefined],
  ["the platform has left it alone", "gzip, deflate, br", undefined, "gzip, deflate, br"],
  ["a Worker in front has narrowed it", "identity", "gzip, br", "identity"],
  ["a Worker in front has removed it", undefined, "gzip, br", undefined],
])("the client's own value is used behind the platform: %s", (_, header, original, expected) => {
  expect(clientAcceptEncoding(header, original)).toBe(expected);
});
