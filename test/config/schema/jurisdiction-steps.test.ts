// The steps for changing a region's jurisdiction, as the reference of the settings gives them.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { validate } from "../../../config/schema/validate.ts";

const ORIGIN = { url: "https://origin.example", place: "weur" };

const siteWith = (regions: object, residency: string[]): object => ({
  origins: { site: { ...ORIGIN, shield: "weur", replicas: ["copy"] }, copy: ORIGIN },
  regions: { enam: {}, apac: {}, ...regions },
  routes: [{ name: "all", origin: "site", residency, prefer: { DE: ["weur"] } }],
});

test.each([
  ["is new", {}, ["weur"]],
  ["is in the residency too", { eeur: {} }, ["weur", "eeur"]],
])("the step through a neighbour that %s passes validation", (_case, others, residency) => {
  const description = /^\| `jurisdiction` .*/m.exec(readFileSync("docs/reference/settings.md", "utf8"))?.[0] ?? "";
  const [, region, neighbour] = /name everywhere .* `(\w+)` by `(\w+)`/.exec(description) ?? [];
  const wanted = siteWith({ ...others, weur: { jurisdiction: "eu" } }, residency);
  const step = validate(JSON.parse(JSON.stringify(wanted).replaceAll(`"${region}"`, `"${neighbour}"`)));
  expect(step.kind === "valid" ? Object.keys(step.config.regions) : step.errors).toEqual(["enam", "apac", "eeur"]);
  expect(validate(wanted).kind).toBe("valid");
});
