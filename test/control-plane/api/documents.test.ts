// The documents, the OpenAPI document and the mounted routes agree, each way: no document names a call that does not
// exist, every mounted call is described, and the lists of error codes are complete.

import { beforeAll, describe, expect, test } from "vitest";
import { referencePage } from "../../../control-plane/api/page/reference.ts";
import { CODES, PROBLEMS } from "../../../control-plane/api/problems.ts";
import { readTree } from "../../tidy/source-tree.ts";
import { Deployment } from "./deployment.ts";

const documents = readTree(".md");
const textOf = (path: string): string => documents.find((file) => file.path === path)?.text ?? "";

let world: Deployment;
let described: string[];
let openApi: Parameters<typeof referencePage>[0];
beforeAll(async () => {
  world = await Deployment.start();
  openApi = (await (await world.request("/v1/openapi.json")).json()) as typeof openApi;
  described = Object.entries(openApi.paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
});

/** Other CDNs' calls, which their own page describes. */
const isForeign = (route: string): boolean => /^\S+ \/(?:client|service|purge)\b/.test(route);

test("every mounted route is in the OpenAPI document, and every documented one is mounted", () => {
  expect(world.mounted.filter((route) => !isForeign(route)).sort()).toEqual([...described].sort());
});

/** Paths as documents write them: `/v1/purges/{id}`, `/v1/regions/weur/drain` or `/v1/explain?url=...`. */
const PATH = /(?<![\w.}])\/(?:v1\/[\w{}./-]*\w\}?|metrics\b(?!\/)|reference\b(?!\/))/g;
const pathsIn = (text: string): readonly string[] => [...text.matchAll(PATH)].map(([path]) => path);
const isDescribed = (path: string): boolean =>
  described.some((route) => {
    const pattern = (route.split(" ")[1] as string).replaceAll(/\{\w+\}/g, "[^/]+");
    return new RegExp(`^${pattern}$`).test(path);
  });

test("every call that a document names exists", () => {
  const named = documents.flatMap(({ path, text }) => pathsIn(text).map((call) => ({ path, call })));
  expect(named.length).toBeGreaterThan(20);
  expect(named.filter(({ call }) => !isDescribed(call))).toEqual([]);
  expect(isDescribed("/v1/purge"), "a wrong one is found").toBe(false);
});

test("other CDNs' calls are those that their page describes", () => {
  // `{zone}`, `{key}{.+}` and `*` stand for any text.
  const plain = (route: string): string => route.replaceAll(/(?:\{[^}]*\})+|\*/g, "...").replace(/\/$/, "");
  const page = textOf("docs/reference/migration.md");
  const named = [...page.matchAll(/`((?:GET|POST|DELETE|PURGE) \/[^`]+)`/g)].map(([, call = ""]) => plain(call));
  const mounted = world.mounted.filter(isForeign).map(plain);
  expect(new Set(mounted)).toEqual(new Set(named.filter(isForeign)));
});

describe("the error codes", () => {
  test("are all in the manual, each with its status", () => {
    const rows = textOf("docs/reference/api.md").matchAll(/^\| (\d{3}) \| (.+) \|$/gm);
    const listed = [...rows].flatMap(([, status, cell = ""]) =>
      // Explanations in parentheses may contain other names.
      [...cell.replaceAll(/\([^)]*\)/g, "").matchAll(/`([a-z-]+)`/g)].map(([, code]) => `${code} ${status}`),
    );
    const existing = CODES.map((code) => `${code} ${PROBLEMS[code].status}`);
    expect(existing.filter((one) => !listed.includes(one))).toEqual([]);
    expect(listed.filter((one) => CODES.some((code) => one.startsWith(`${code} `)) && !existing.includes(one))).toEqual(
      [],
    );
  });
});

describe("the reference page", () => {
  test("shows every route with an example, and every type, and all its links have a target", () => {
    const page = referencePage(openApi);
    for (const route of described) expect(page).toContain(`<h2>${route}</h2>`);
    const targets = new Set([...page.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id));
    const links = [...page.matchAll(/href="#([^"]+)"/g)].map(([, id]) => id);
    expect(links.length).toBeGreaterThan(described.length);
    expect(links.filter((link) => !targets.has(link))).toEqual([]);
    expect(Object.keys(openApi.components.schemas).filter((name) => !targets.has(name))).toEqual([]);
  });

  test("shows text of the document as text, not as markup", () => {
    const info = { title: "<script>", description: "a & `b<c`" };
    const page = referencePage({ info, paths: {}, components: { schemas: {} } });
    expect(page).not.toContain("<script");
    expect(page).toContain("a &amp; <code>b&lt;c</code>");
  });
});
