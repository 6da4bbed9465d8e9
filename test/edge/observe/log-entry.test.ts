// What a line of the request log says, and what not.

import { expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/units.ts";
import { logEntry } from "../../../edge/observe/log-entry.ts";

const entryWith = (fields: Readonly<Record<string, string>>) =>
  JSON.parse(
    logEntry(
      { fields: ["path", "userAgent", "referer"] },
      {
        line: {
          at: epochMillis(1),
          requestId: "r",
          method: "GET",
          host: "shop.example",
          path: "/a.jpg",
          status: 200,
          outcome: "hit",
          route: "all",
          took: millis(1),
        },
        region: "weur",
        counted: { route: "all", status: 200, answered: undefined, bytes: 0 },
        cacheStatus: undefined,
        header: (name) => fields[name],
      },
    ),
  );

test("a referring page is logged without the signature of its URL", () => {
  const referer = "https://shop.example/album?page=2&meridian-expires=1&meridian-signature=secret";
  expect(entryWith({ referer })).toEqual({ path: "/a.jpg", referer: "https://shop.example/album?page=2" });
});
