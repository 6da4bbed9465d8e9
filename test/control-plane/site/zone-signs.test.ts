// `init`, and the check of origins that `doctor` and `deploy` share, against a server behind a stand-in for its zone.
// The stand-in follows Cloudflare's documents "Edge and Browser Cache TTL", "Email Address Obfuscation" and "Detect a
// Challenge Page response".

import { expect, test } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { register } from "../../../control-plane/cli/commands/init.node.ts";
import { checkOrigins } from "../../../control-plane/doctor/origin-checks.ts";
import { originInfo } from "../../../control-plane/doctor/origin-info.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { runCommand } from "../cli/run-command.ts";

interface Zone {
  /** `Cache-Control` of files, as it leaves the zone. */
  readonly files?: string;
  readonly footer?: string;
  readonly challenges?: true;
}

async function siteBehind({ files = "max-age=60", footer = "", challenges }: Zone): Promise<string> {
  const server = await serve(({ url }, response) => {
    const page = { "cf-ray": "1-FRA", "content-type": "text/html" };
    if (challenges) response.writeHead(403, { ...page, "cf-mitigated": "challenge" }).end("Just a moment...");
    else if (url === "/") {
      response.writeHead(200, { ...page, "cf-cache-status": "DYNAMIC", "cache-control": "max-age=60" });
      response.end(`<link rel="stylesheet" href="/site.css">${footer}`);
    } else {
      const cached = { "cf-cache-status": "HIT", age: "9", "cache-control": files };
      response.writeHead(200, { ...page, ...cached, "content-type": "text/css" }).end("p{}");
    }
  });
  return server.url;
}

const init = async (zone: Zone, ...flags: readonly string[]) =>
  runCommand(register, ["init", await siteBehind(zone), "--print", ...flags]);

async function doctor(zone: Zone): Promise<string> {
  const results = checkOrigins(await originInfo({ shop: originSchema.parse({ url: await siteBehind(zone) }) }));
  return results.map(({ severity, detail, advice }) => `${severity}: ${detail}. ${advice}`).join("\n");
}

test.each(["max-age=14400", "public, max-age=14400"])("the zone's %s is not taken for the server's", async (files) => {
  const { out, err } = await init({ files }, "--cache-pages");
  expect(err).toMatch(/^Zone: +Cloudflare responds/m);
  expect(err).toMatch(/^Unknown: +\/site.css \(Cloudflare hides/m);
  expect(err).toMatch(/warning: \/site.css: .*Browser Cache TTL.*Respect Existing Headers/);
  expect(err).not.toContain("stay cached for up to 4 hours");
  expect(out).toContain("fileSeconds: 300");
  expect(await doctor({ files })).toMatch(/warning: .*Browser Cache TTL.*Respect Existing Headers/);
});

test("another lifetime from the zone's cache may be the zone's too, so files get their route", async () => {
  const { out, err } = await init({ files: "max-age=3600" }, "--cache-pages");
  expect(err).toMatch(/^Cached: +\/site.css \(.*Cloudflare may have raised that/m);
  expect(err).not.toContain("warning:");
  expect(out).toContain("fileSeconds: 300");
});

test("init does not advise the server's address, which deploy would refuse", async () => {
  const { out } = await init({});
  expect(out).toContain("Cloudflare responds for this name");
  expect(out).not.toContain("Another cache");
});

test("an obfuscated address is reported, with what it costs and what helps", async () => {
  const footer = '<a href="/cdn-cgi/l/email-protection#5a3b1a38">[email&#160;protected]</a>';
  const said = /warning: .*Email Obfuscation.*unknown cookies.*ignoreCookies.*email_off/;
  expect((await init({ footer })).err).toMatch(said);
  expect(await doctor({ footer })).toMatch(said);
  expect(await doctor({})).not.toMatch(/Obfuscation|Browser Cache TTL/);
});

test("a challenge is named, and neither another host nor a working origin is claimed", async () => {
  const { exit, err } = await init({ challenges: true });
  expect([exit, err]).toEqual([1, expect.stringMatching(/challenge.*Bot Fight Mode cannot be skipped/)]);
  expect(err).not.toContain("--host");
  expect(await doctor({ challenges: true })).toMatch(/^warning: .*challenge.*Bot Fight Mode[^\n]*$/);
});
