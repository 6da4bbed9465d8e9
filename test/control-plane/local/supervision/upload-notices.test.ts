// The lines that `up` prints for whole uploads that the front door has given up.

import { expect, test } from "vitest";
import { REPEATED_LINES } from "../../../../control-plane/local/supervision/runtime-lines.ts";
import { uploadNotices } from "../../../../control-plane/local/supervision/upload-notices.node.ts";

function linesFor(urls, loss = "overdue") {
  const lines = [];
  const notice = uploadNotices((line) => lines.push(line));
  for (const url of urls) notice({ method: "PUT", url }, loss);
  return lines;
}

test("a line names the upload without its query", () => {
  expect(linesFor(["/live/7.ts?key=secret"])).toEqual([
    "PUT /live/7.ts may not have reached the origin: it had no response 30 seconds after its client left.",
  ]);
});

test("a line says that a dropped upload was not sent", () => {
  expect(linesFor(["/document"], "dropped")).toEqual([
    "PUT /document was not sent to the origin: its client gave up while the region was busy or restarting.",
  ]);
});

test("a flood of uploads does not flood the terminal", () => {
  expect(linesFor(Array(1_000).fill("/beacon"))).toHaveLength(1);
  expect(linesFor(Array.from({ length: 1_000 }, (_, n) => `/live/${n}.ts`))).toHaveLength(REPEATED_LINES);
});
