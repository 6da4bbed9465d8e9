// The reader passes each page on as it is, and keeps its limits.

import { expect, test } from "vitest";
import { routeSchema } from "../../../config/schema/schema.ts";
import { unsized } from "../../../edge/body/source.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import {
  OPEN_READS,
  PAGE_BYTES,
  PageReader,
  PERIOD_MILLIS,
  READS_IN_A_PERIOD,
  READS_OF_A_PATH,
} from "../../../edge/observe/page-reader.ts";
import { textOf } from "../../fixtures/shard-world.ts";

const route = routeSchema.parse({ name: "all", origin: "shop" });
const TOKEN = ['<input type="hid', 'den" name="_token" value="1">'];

function setUp() {
  const reader = new PageReader((bytes) => new TextDecoder().decode(bytes));
  const verdicts: string[] = [];
  const watch = (path, pieces: (string | Error)[] = ["Tea"], respondedAt = 0) => {
    const left = [...pieces];
    const read = async () => {
      const piece = left.shift();
      if (piece instanceof Error) throw piece;
      return piece === undefined ? undefined : new TextEncoder().encode(piece);
    };
    const record = {
      request: {
        admitted: { url: `http://site.test/${path}`, route },
        received: { method: "GET", headers: new HeadersList() },
      },
      response: { status: 200, respondedAt, given: { headers: HeadersList.from([["content-type", "text/html"]]) } },
      cause: () => "private",
    };
    return { body: reader.watch(record, unsized({ read, cancel: () => undefined }), (one) => verdicts.push(one)) };
  };
  return { watch, verdicts };
}

test.each([
  ["a token across two chunks", TOKEN, ["token"]],
  ["a page just below the limit", ["a".repeat(PAGE_BYTES - 1)], ["plain"]],
  ["a token before the limit", [...TOKEN, "a".repeat(PAGE_BYTES)], ["token"]],
  ["a token beyond the limit", ["a".repeat(PAGE_BYTES), ...TOKEN], []],
])("%s reaches the client, and is never misjudged", async (_, pieces, expected) => {
  const { watch, verdicts } = setUp();
  expect(await textOf(watch("a", pieces))).toBe(pieces.join(""));
  expect(verdicts).toEqual(expected);
});

test("a page that fails or is cancelled gets no verdict, and frees its buffer", async () => {
  const { watch, verdicts } = setUp();
  for (let page = 0; page < OPEN_READS; page++) {
    await expect(textOf(watch(page, ["Tea", new Error("cut")]))).rejects.toThrow("cut");
    watch(page).body.open().cancel();
  }
  await textOf(watch("a", TOKEN));
  expect(verdicts).toEqual(["token"]);
});

test("clients that never read hold the buffers only until the period ends", async () => {
  const { watch, verdicts } = setUp();
  for (let page = 0; page < OPEN_READS; page++) watch(page).body.open();
  await textOf(watch("a"));
  await textOf(watch("a", TOKEN, PERIOD_MILLIS));
  expect(verdicts).toEqual(["token"]);
});

test("a period has a few reads for each path, and a limit for all", async () => {
  const { watch, verdicts } = setUp();
  for (let count = 0; count <= READS_OF_A_PATH; count++) await textOf(watch(`a?${count}`));
  expect(verdicts).toHaveLength(READS_OF_A_PATH);
  for (let page = 0; page < READS_IN_A_PERIOD; page++) await textOf(watch(page));
  expect(verdicts).toHaveLength(READS_IN_A_PERIOD);
});
