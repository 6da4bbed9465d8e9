// The normal form of hosts, and the configuration's aliases.

import { describe, expect, test } from "vitest";
import { joinAliases, sitesOfHost, sitesOfUrl, withoutAlias } from "../../../../config/runtime/url/host-aliases.ts";
import { hostNameOf, normalHost } from "../../../../config/runtime/url/normal-host.ts";

describe("a host is normalized", () => {
  test.each([
    ["Control.Example.COM", "control.example.com"],
    ["control.example.com.", "control.example.com"],
    ["h.example:443", "h.example"],
    ["h.example:80", "h.example"],
    ["H.example:8443", "h.example:8443"],
    ["Bücher.example", "xn--bcher-kva.example"],
    ["[2001:DB8::0:1]:8080", "[2001:db8::1]:8080"],
    ["constructor", "constructor"],
    ["__proto__", "__proto__"],
  ])("%s as %s", (text, host) => {
    expect(normalHost(text)).toMatchObject({ kind: "host", host });
    expect(normalHost(host)).toMatchObject({ kind: "host", host });
  });

  test.each(["", "https://h", "h/a", "u@h", "h?x", "a b", "::1", "a..b", "h:port", "*.h"])("%j is invalid", (text) => {
    expect(normalHost(text).kind).toBe("invalid");
  });
});

test.each([
  "https://control.example.com/v1/purges",
  "https://CONTROL.example.com./",
  "http://control.example.com:8443/",
  "https://control.example.com%2e/",
  "https://ｃontrol.example.com/",
])("%s names the host control.example.com", (url) => {
  expect(hostNameOf(url)).toBe("control.example.com");
});

describe("aliases", () => {
  const aliases = { "www.h.example": "h.example", "localhost:8787": "127.0.0.1:8787", "h.example:8080": "h.example" };

  test.each(["constructor", "__proto__", "toString", "hasOwnProperty", "valueOf"])("%s is not an alias", (host) => {
    expect(withoutAlias(aliases, `http://${host}/a`)).toBe(`http://${host}/a`);
    expect(sitesOfHost(aliases, host)).toEqual([host]);
    expect(sitesOfUrl(aliases, `//${host}/a`)).toEqual([`//${host}/a`]);
  });

  test("a purge of a host covers the sites that it is an alias of, on any port", () => {
    expect(sitesOfHost(aliases, "www.h.example")).toEqual(["h.example"]);
    expect(sitesOfHost(aliases, "localhost")).toEqual(["localhost", "127.0.0.1"]);
    expect(sitesOfHost(aliases, "*.h.example")).toEqual(["*.h.example"]);
  });

  test("a URL of both schemes with a scheme's own port is purged under each, as its alias", () => {
    expect(sitesOfUrl(aliases, "//www.h.example:443/a?b")).toEqual([
      "https://h.example/a?b",
      "http://h.example:443/a?b",
    ]);
  });

  test.each([
    ["www.h.example:8443", "h.example:8443"],
    ["www.h.example:8080", "h.example"],
    ["h.example:8443", "h.example:8443"],
    ["localhost:3000", "localhost:3000"],
    ["constructor:8443", "constructor:8443"],
  ])("requests and purges for %s apply to %s", (host, site) => {
    expect(withoutAlias(aliases, `https://${host}/a`)).toBe(`https://${site}/a`);
    expect(sitesOfUrl(aliases, `//${host}/a`)).toEqual([`//${site}/a`]);
  });

  test("a listed port wins over an alias without one, on either side", () => {
    const listed = { "a.example": "b.example:8080", "a.example:1": "c.example", "d.example": "a.example:2" };
    const sites = [1, 2, 3].map((port) => withoutAlias(listed, `//a.example:${port}/`));
    expect(sites).toEqual(["//c.example/", "//a.example:2/", "//b.example:3/"]);
  });

  test("joined lists of aliases contain no chains", () => {
    expect(joinAliases({ "localhost:1": "127.0.0.1:1" }, { "127.0.0.1:1": "shop.example" })).toEqual({
      "localhost:1": "shop.example",
      "127.0.0.1:1": "shop.example",
    });
    expect(joinAliases({ "localhost:1": "127.0.0.1:1" }, { "shop.example": "localhost:1" })).toEqual({
      "localhost:1": "127.0.0.1:1",
      "shop.example": "127.0.0.1:1",
    });
  });
});
