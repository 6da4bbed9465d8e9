// The real address databases: known addresses are found, and addresses for which a file would return a wrong record are
// not looked up.

import { readFileSync } from "node:fs";
import { Reader, type Response } from "maxmind";
import { beforeAll, describe, expect, test } from "vitest";
import { openDatabase } from "../../../../edge/route/geo/database.worker.ts";

const load = (name: string): Buffer =>
  readFileSync(new URL(import.meta.resolve(`@ip-location-db/geo-whois-asn-country-mmdb/${name}.mmdb`)));
const toArrayBuffer = (file: Buffer): ArrayBuffer =>
  file.buffer.slice(file.byteOffset, file.byteOffset + file.byteLength) as ArrayBuffer;

describe("the bundled file", () => {
  let recordOf: ReturnType<typeof openDatabase>;
  let raw: Reader<Response>;
  beforeAll(() => {
    const file = load("geo-whois-asn-country");
    recordOf = openDatabase(toArrayBuffer(file));
    raw = new Reader(file);
  });

  test.each([
    ["133.11.0.1", "JP"],
    ["8.8.8.8", "US"],
    ["2001:4860:4860::8888", "US"],
    ["193.0.6.139", "NL"],
    ["200.160.0.8", "BR"],
    ["196.216.2.1", "ZA"],
    // The same addresses in other notations of IPv6.
    ["::ffff:133.11.0.1", "JP"],
    ["2002:850b:1::1", "JP"],
    ["64:ff9b::133.11.0.1", "JP"],
  ])("%s is in %s", (address, country) => {
    expect(recordOf(address)?.country).toBe(country);
  });

  test.each(["192.168.1.1", "10.0.0.1", "127.0.0.1", "::1", "fe80::1", "fd00::1", "100.64.0.1", "224.0.0.1"])(
    "%s is nowhere, whatever the file has of it",
    (address) => {
      expect(recordOf(address)?.country).toBeUndefined();
    },
  );

  test.each(["1.2.3", "1.2.3.4.5", "8.8.8.8:53", "[2001:4860:4860::8888]", "", "localhost"])(
    "%j is no address",
    (text) => {
      expect(recordOf(text)?.country).toBeUndefined();
    },
  );

  test("the library itself returns wrong results for incomplete and private addresses", () => {
    expect(raw.get("1.2.3")).not.toBeNull();
    expect(raw.get("192.168.1.1")).not.toBeNull();
    expect(raw.get("::ffff:133.11.0.1")).toBeNull();
  });

  test("a country database has no points", () => {
    expect(
      openDatabase(toArrayBuffer(load("geo-whois-asn-country-ipv6")))("2001:4860:4860::8888")?.point,
    ).toBeUndefined();
  });
});

describe("an IPv4-only database", () => {
  const file = load("geo-whois-asn-country-ipv4");
  const recordOf = openDatabase(toArrayBuffer(file));

  test("returns nothing for an IPv6 address, where the library would return some IPv4 network's country", () => {
    expect(new Reader<Response>(file).get("2001:200::1")).toEqual({ country_code: "US" });
    expect(recordOf("2001:200::1")?.country).toBeUndefined();
  });

  test("finds IPv4 addresses, including those inside IPv6 ones", () => {
    expect(recordOf("133.11.0.1")?.country).toBe("JP");
    expect(recordOf("::ffff:133.11.0.1")?.country).toBe("JP");
    expect(recordOf("2002:850b:1::1")?.country).toBe("JP");
  });
});

test("a file in another format is refused when it is opened", () => {
  expect(() => openDatabase(new ArrayBuffer(64))).toThrow();
});
