// Files as people save them give the text of a clean file, or a refusal with the line and the remedy.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readText, readTextFrom, TEXT_FILE_BYTES } from "../../../control-plane/input/read-text.node.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";

const folder = temporaryFolder();

function read(bytes: Uint8Array) {
  writeFileSync(join(folder, "list"), bytes);
  return readText(join(folder, "list"));
}

const CLEAN = "one\ncafé 東京 😀\n";
const ENCODINGS = {
  "UTF-8": (text: string) => Buffer.from(text),
  "UTF-8 with a byte order mark": (text: string) => Buffer.from(`\ufeff${text}`),
  "UTF-16 of Windows": (text: string) => Buffer.from(`\ufeff${text}`, "utf16le"),
  "UTF-16 with the high byte first": (text: string) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
};

test.each(Object.entries(ENCODINGS))("%s is read like a clean file, with any line ends", (_name, encode) => {
  for (const end of ["\n", "\r\n", "\r", "\r\r\n"]) {
    expect(read(encode(CLEAN.replaceAll("\n", end)))).toEqual({ kind: "text", text: CLEAN });
  }
});

test.each([
  ["Windows-1252", Buffer.from("one\r\ntwo\r\ncafé\r\n", "latin1"), 3],
  ["a character that an earlier program has lost", Buffer.from("one\ncaf\ufffd\n"), 2],
  ["UTF-16 without its mark", Buffer.from(CLEAN, "utf16le"), 1],
  [
    "UTF-16 that PowerShell has appended to UTF-8",
    Buffer.concat([Buffer.from("one\n"), Buffer.from("two\n", "utf16le")]),
    2,
  ],
  ["UTF-16 that breaks off", ENCODINGS["UTF-16 of Windows"]("one\ntwo").subarray(0, -1), 2],
  ["UTF-32", Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), 1],
])("%s is refused with the file, the line and the remedy", (_name, bytes, line) => {
  expect(read(bytes)).toEqual({
    kind: "unreadable",
    detail: expect.stringMatching(new RegExp(`list, line ${line} .*save the file as UTF-8`)),
  });
});

test("a missing file and a folder are named as such", () => {
  expect(readText(join(folder, "gone"))).toMatchObject({
    code: "ENOENT",
    detail: expect.stringContaining("no such file"),
  });
  expect(readText(folder)).toMatchObject({ detail: expect.stringContaining("it is a folder") });
});

test("a stream is decoded as a whole, wherever its pieces end", async () => {
  const bytes = [...ENCODINGS["UTF-16 of Windows"](CLEAN)].map((byte) => Uint8Array.of(byte));
  expect(await readTextFrom(ReadableStream.from(bytes), "input")).toEqual({ kind: "text", text: CLEAN });
});

test("a stream without an end is refused at the limit", async () => {
  const piece = new Uint8Array(TEXT_FILE_BYTES / 4);
  const endless = new ReadableStream({ pull: (controller) => controller.enqueue(piece) });
  expect(await readTextFrom(endless, "input")).toMatchObject({ detail: "input has more than 64 MiB: split it" });
});
