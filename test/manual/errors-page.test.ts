// Every error that a visitor can get is explained, with its true status, on the page of errors.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { errorsIn, originErrors } from "./error-codes.ts";
import { ERROR_SECTIONS, ERRORS_PAGE, errorsPage, TROUBLESHOOTING_PAGE, troubleshootingPage } from "./errors-page.ts";

describe("the guide's table of causes", () => {
  const page = readFileSync(ROOT + TROUBLESHOOTING_PAGE, "utf8");
  const rowOf = (cause: string) => page.split("\n").find((line) => line.startsWith(`| \`detail=${cause}\``));

  test("has the texts of the code (`npm run pages` writes it)", () => {
    expect(troubleshootingPage(page.replace(rowOf("scout") ?? "", "| outdated |"))).toBe(page);
  });

  test.each([
    ["no-freshness", /no-cache, no TTL of a route helps.*Meridian-CDN-Cache-Control/],
    ["form-token", /\(\.\.\/reference\/own-code\.md\)/],
    ["fragment", /`<!doctype html>`/],
    ["header-token", /actions\.response\.remove/],
  ])("gives the remedy for %s", (cause, remedy) => expect(rowOf(cause)).toMatch(remedy));

  test("does not offer edgeSeconds, which shares form tokens", () => expect(page).not.toContain("edgeSeconds"));
});

describe("the page of errors", () => {
  test("has the texts of the code (`npm run pages` writes it)", () => {
    expect(readFileSync(ROOT + ERRORS_PAGE, "utf8")).toBe(errorsPage());
  });

  test("links to the pages that its texts name", () => {
    expect(errorsPage()).not.toContain("docs/");
  });

  test("has each code and status of the source once, and no other (add it to config/runtime/explain/errors.ts)", () => {
    const sent = new Set([...errorsIn(readTree(".ts")), ...originErrors()]);
    const listed = Object.values(ERROR_SECTIONS).flatMap((texts) =>
      Object.entries(texts).map(([code, [status]]) => `${status} ${code}`),
    );
    expect(listed.sort()).toEqual([...sent].sort());
  });

  test.each([
    ['refused(418, "new", detail)', ["418 new"]],
    ['failure(\n  502,\n  "new",\n  "dns_error")', ["502 new"]],
    ['problem({ status: 400, code: "new", detail })', ["400 new"]],
    ['denied("new", detail)', ["403 new"]],
    ['// refused(418, "new", detail)', []],
  ])("is compared with %j in the source", (text, errors) => {
    expect(errorsIn([{ path: "edge/a.ts", text }])).toEqual(errors);
  });
});
