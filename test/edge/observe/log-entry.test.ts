// What a line of the request log says, and what not.

import { expect, test } from "vitest";
import { logEntry } from "../../../edge/observe/log-entry.ts";
import { recorded } from "./recorded.ts";

const entryWith = (headers: Readonly<Record<string, string>>) =>
  JSON.parse(
    logEntry(
      { fields: ["path", "userAgent", "referer"] },
      recorded({ url: "https://shop.example/a.jpg", headers }),
      "weur",
    ),
  );

test("a referring page is logged without the signature of its URL", () => {
  const referer = "https://shop.example/album?page=2&meridian-expires=1&meridian-signature=secret";
  expect(entryWith({ referer })).toEqual({ path: "/a.jpg", referer: "https://shop.example/album?page=2" });
});
