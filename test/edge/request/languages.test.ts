import { expect, test } from "vitest";
import { routeSchema } from "../../../config/schema/schema.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { withOneLanguage } from "../../../edge/request/languages.ts";

function reduced(languages, header) {
  const route = routeSchema.parse({ name: "all", origin: "site", actions: { languages } });
  const headers = HeadersList.from(header === undefined ? [] : [["accept-language", header]]);
  return withOneLanguage(headers, route).get("accept-language");
}

test.for([
  ["en de", "de-AT,de;q=0.9,en;q=0.5", "de"],
  ["en de", "en;q=0.2, DE ; q=0.8", "de"],
  ["en zh-CN zh-TW", "fr,zh-TW;q=0.9", "zh-TW"],
  ["en zh-CN zh-TW", "zh-HK,zh;q=0.9", "zh-TW"],
  ["en zh-CN zh-TW", "zh", "zh-CN"],
  ["en-US en-GB", "en-AU,en-GB;q=0.9", "en-GB"],
  ["pt-BR pt", "pt-PT,pt;q=0.9", "pt"],
  ["de-CH de", "de-DE", "de"],
  ["en-US zh", "zh-TW,zh-Hant;q=0.9", "zh"],
  ["de en", "fr", "de"],
  ["de en", "*", "de"],
  ["de en", "en;q=0", "de"],
  ["de en", "", "de"],
  ["de en", "<script>,;q=,en_US,en;q=0.1", "en"],
])("among %s, a browser with %j gets %s", ([languages, header, language]) => {
  expect(reduced(languages.split(" "), header)).toBe(language);
});

test("a crawler without the header gets the origin's own choice", () => {
  expect(reduced(["de", "en"], undefined)).toBeUndefined();
});
