// Where the doctor sends the headers of `--header`.

import { expect, test } from "vitest";
import { withGivenHeaders } from "../../../control-plane/doctor/site/site-info.node.ts";
import { planOf } from "./observed-page.ts";

const start = new URL("https://shop.example/api/teas");
const HEADERS = { "x-app": "web", "x-session": "s3cret" };

function planFor(url: URL, origin: string, known: readonly string[] = [origin]) {
  const plan = { ...planOf({}, origin), originPath: url.pathname };
  return withGivenHeaders(plan, HEADERS, { url, start, isKnown: (one) => known.includes(one.url) });
}

test("a credential is sent for the first page, and for no link", () => {
  expect(planFor(start, "https://origin.example")).toMatchObject({ givenHeaders: HEADERS, notDirect: undefined });
  expect(planFor(new URL("/delete", start), "https://origin.example").givenHeaders).toEqual({ "x-app": "web" });
});

test("a credential goes to no origin that only the API names, and over no unencrypted connection", () => {
  expect(planFor(start, "https://origin.example", []).notDirect?.reason).toContain("does not name");
  expect(planFor(start, "http://origin.example").notDirect?.reason).toContain("x-session would travel");
});
