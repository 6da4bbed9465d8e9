// One sheet, in the bytes that spreadsheets and Windows write for it. Each file gives the same URLs without an option.

import { expect, test } from "vitest";
import { decodeText } from "../../../control-plane/input/decode-text.web.ts";
import { H, read, refused } from "./shown.ts";

/** Each file has the same two pages. `last` is the second one's cell. */
const FILES: Record<string, (last: string) => Buffer> = {
  "Excel's CSV UTF-8 in German, with a title and empty rows": (last) =>
    Buffer.from(
      `\ufeffSeiten im Mai;;\r\n;;\r\nTitel;ADRESSE;Preis\r\n"Tee; grün";${H}/café;4,50\r\nHut;${last};9\r\n;;\r\n`,
    ),
  "Excel's Unicode text, with a line break in a cell": (last) =>
    Buffer.from(`\ufeffURL\tTitle\r\n${H}/café\t"A 5"" mug,\nin blue"\r\n\t\r\n${last}\tHat\r\n`, "utf16le"),
  "Windows PowerShell's Export-Csv -Encoding Unicode": (last) =>
    Buffer.from(`\ufeff#TYPE Page\r\n"Name","Url"\r\n"Tea","${H}/café"\r\n"",""\r\n"Hat","${last}"\r\n`, "utf16le"),
  "Windows PowerShell's >": (last) =>
    Buffer.from(`\ufeff\r\nUrl   \r\n\r\n${H}/café  \r\n${last}  \r\n\r\n`, "utf16le"),
};

function textOf(bytes: Buffer): string {
  const decoded = decodeText(bytes);
  return decoded.kind === "text" ? decoded.text : expect.unreachable(decoded.detail);
}

test.each(Object.entries(FILES))("%s is read, and a failed formula in it is refused by its line", (_name, save) => {
  expect(read(textOf(save(`${H}/b`)), {})).toEqual(["/caf%C3%A9", "/b"]);
  expect(refused(textOf(save("#NV")), {})).toMatch(/^line 5\b.*"#NV".*$/);
});

test.each([
  ["PK\x03\x04\x14\x00", /workbook.*CSV/],
  ["\x1f\x8b\x08\x00", /gzip; unpack/],
])("a file that begins with %j is named for what it is", (start, what) => {
  expect(decodeText(Buffer.from(start, "latin1"))).toMatchObject({ detail: expect.stringMatching(what) });
});
