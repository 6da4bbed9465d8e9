// Lists of places as users type them, and that each default place is a client of the region it stands for.

import { describe, expect, it } from "vitest";
import { countryCodes, countryPlace } from "../../../config/runtime/geo/country-places.ts";
import { greatCircle } from "../../../config/runtime/geo/distance.ts";
import { parseMeridianFrom } from "../../../config/runtime/geo/meridian-from.ts";
import { REGION_IDS, REGIONS } from "../../../config/runtime/geo/regions.ts";
import { regionNearest } from "../../../control-plane/init/place.ts";
import { LATENCY_LIMITS } from "../../../control-plane/latency/limits.ts";
import { clientPlace, PLACE_OF_REGION, parsePlaces, whyNoPlace } from "../../../control-plane/latency/places.ts";

describe("a list of places", () => {
  it.each([
    ["JP,de BR", ["JP", "DE", "BR"]],
    ["35.68,139.69", ["35.68,139.69"]],
    ["JP,35.68,139.69,DE;-33.87,151.21", ["JP", "35.68,139.69", "DE", "-33.87,151.21"]],
    ["203.0.113.7,JP,2001:db8::1", ["203.0.113.7", "JP", "2001:db8::1"]],
    ["47.61, -122.33", ["47.61,-122.33"]],
    ["47.61 , -122.33, 47.61,-122.33", ["47.61,-122.33"]],
    ["Japan, 52.52, 13.40, 203.0.113.7, 35.68, 139.69", ["JP", "52.52,13.40", "203.0.113.7", "35.68,139.69"]],
    ["JP,JP", ["JP"]],
    ["Germany,UK,usa,de", ["DE", "GB", "US"]],
    ["New Zealand Japan,south korea;Papua New Guinea", ["NZ", "JP", "KR", "PG"]],
    ["Cote d'Ivoire,Türkiye,Turkey,Bosnia and Herzegovina,Guinea-Bissau,Hong Kong", ["CI", "TR", "BA", "GW", "HK"]],
    ["CU BA,PE RU", ["CU", "BA", "PE", "RU"]],
    ["me Singapore", ["ME", "SG"]],
  ])("%s", (text, expected) => {
    const list = parsePlaces(text);
    expect(list.kind === "places" && list.places.map(({ from }) => from)).toEqual(expected);
  });

  it("knows where a point is, and what a country is called", () => {
    expect(parsePlaces("35.68,139.69")).toMatchObject({ places: [{ place: { latitude: 35.68, longitude: 139.69 } }] });
    expect(parsePlaces("JP")).toMatchObject({ places: [{ name: "Japan" }] });
  });

  it.each(["", " , ", "Tokyo", "95,10", "10,181", "JP,12", "XX"])("refuses %j", (text) => {
    expect(parsePlaces(text).kind).toBe("invalid");
  });

  it("reads each country by the name that reports show", () => {
    for (const code of countryCodes()) {
      const list = parsePlaces(code);
      expect(parsePlaces(list.kind === "places" ? (list.places[0]?.name ?? "") : ""), code).toEqual(list);
    }
  });

  it.each([
    ["London", "GB"],
    ["JP,new york", "US"],
    ["Mexico City", "MX"],
    ["São Paulo", "BR"],
    ["Frankfurt", "DE"],
    ["weur", "GB"],
    ["139.69,35.68", "90"],
  ])("refuses %s with the hint %s", (text, code) => {
    expect(parsePlaces(text)).toEqual({ kind: "invalid", detail: expect.stringMatching(` ${code}$`) });
  });

  it.each([
    ["Brazil", "BR"],
    ["uk", "GB"],
    ["51.5,0 UK", "51.5,0 GB"],
    ["35.68, 139.69 JP", "35.68, 139.69 JP"],
    ["XX", "XX"],
    ["2001:db8::1", "2001:db8::1"],
    ["ZZ", undefined],
    ["London", undefined],
  ])("sends one client's place %s as %s", (text, from) => expect(clientPlace(text)).toBe(from));

  it("has as many places as one run measures, and not one more", () => {
    const points = (count: number) => Array.from({ length: count }, (_, index) => `${index},0`).join(";");
    expect(parsePlaces(points(LATENCY_LIMITS.latencyPlaces)).kind).toBe("places");
    expect(parsePlaces(points(LATENCY_LIMITS.latencyPlaces + 1)).kind).toBe("invalid");
  });
});

describe("a hint", () => {
  /** The region of a visitor at the place that the hint for `text` names. */
  function regionAfter(text: string): string | undefined {
    const list = parsePlaces(/(\S+)(?: \(.*\))?$/.exec(whyNoPlace(text))?.[1] ?? "");
    const [first] = list.kind === "places" ? list.places : [];
    const point = first?.place ?? countryPlace(first?.from ?? "")?.coordinates;
    return point && regionNearest(point, REGION_IDS);
  }

  it.each(REGION_IDS)("for %s, its own city or its default place leads to that region", (id) => {
    const texts = [id, REGIONS[id].city, PLACE_OF_REGION[id].name];
    expect(texts.map(regionAfter)).toEqual([id, id, id]);
  });

  it.each([
    ["san francisco", "wnam"],
    ["Vancouver", "wnam"],
    ["Honolulu", "wnam"],
    ["Chicago", "enam"],
    ["Cancún", "enam"],
    ["Vladivostok", "apac-ne"],
    ["Kolkata", "apac-se"],
    ["Milan", "weur"],
  ])("for %s leads to %s", (city, region) => expect(regionAfter(city)).toBe(region));

  it.each([
    ["wnam", /give a country$/],
    ["weur", /such as GB$/],
    ["Seattle", /its country: US$/],
  ])("for %s names no point if the option takes only countries", (text, hint) => {
    expect(whyNoPlace(text, "a country")).toMatch(hint);
  });
});

describe("the default places", () => {
  it.each(REGION_IDS)("%s is the nearest region to its place, and not next door", (id) => {
    const { place, from } = PLACE_OF_REGION[id];
    if (!place) throw new Error(`${id} has a place without coordinates`);
    const distances = REGION_IDS.map((other) => ({ other, away: greatCircle(place, REGIONS[other].place) }));
    distances.sort((a, b) => a.away - b.away);
    expect(distances[0]?.other).toBe(id);
    expect(distances[0]?.away).toBeGreaterThan(200);
    expect(parseMeridianFrom(from ?? "")).toEqual({
      kind: "coordinates",
      coordinates: place,
      country: expect.stringMatching(/^[A-Z]{2}$/),
    });
  });
});
