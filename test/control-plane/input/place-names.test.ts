// The ways in which people write a country.

import { expect, test } from "vitest";
import { countryNamed } from "../../../control-plane/input/place-names.ts";

test.each([
  ["japan", "JP"],
  ["JP", "JP"],
  ["and", undefined],
  ["usa", "US"],
  ["UK", "GB"],
  ["USA", "US"],
  ["35.7,139.7", undefined],
  ["", undefined],
])("%j names the country %j", (text, code) => expect(countryNamed(text)).toBe(code));

test.each(["FRA", "CAN", "PER"])("%s is a data centre's code, and names no country", (code) => {
  expect(countryNamed(code)).toBeUndefined();
});
