// The ways in which people write a country.

import { expect, test } from "vitest";
import { countryCodes } from "../../../config/runtime/geo/country-places.ts";
import { countryNamed } from "../../../control-plane/input/place-names.ts";

test.each([
  ["japan", "JP"],
  ["JP", "JP"],
  ["JPN", "JP"],
  ["AUT", "AT"],
  ["and", undefined],
  ["usa", "US"],
  ["UK", "GB"],
  ["USA", "US"],
  ["35.7,139.7", undefined],
  ["", undefined],
])("%j names the country %j", (text, code) => expect(countryNamed(text)).toBe(code));

test("every country's three-letter code names it", async () => {
  const { default: iso } = await import("i18n-iso-countries");
  const codes = countryCodes().filter((code) => code !== "XK");
  expect(codes.map((code) => countryNamed(iso.alpha2ToAlpha3(code) ?? ""))).toEqual(codes);
});
