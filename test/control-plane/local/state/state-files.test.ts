// Validation of the state folder's small files: complete, empty, truncated and edited ones.

import { describe, expect, test } from "vitest";
import { describeFileError, type FileError } from "../../../../control-plane/local/state/file-errors.ts";
import { checkRun, checkSecret } from "../../../../control-plane/local/state/state-files.ts";

const OURS = "dhYiqNqSERQ1jCFTdKReCdMc9hK3ziAs2WXu1DGIRaM";
const RUN = {
  v: 1,
  launcherPid: 4711,
  startedAt: "2026-01-01T00:00:00.000Z",
  frontDoor: "http://127.0.0.1:8787",
  control: "http://127.0.0.1:8786",
  direct: "http://127.0.0.1:1",
  admin: "http://127.0.0.1:2",
  regions: {
    weur: { edge: "http://127.0.0.1:8801", control: "http://127.0.0.1:3", pid: 4712 },
    enam: { edge: "", control: "" },
  },
};

describe("a secret", () => {
  test.each([
    ["as we make it", `${OURS}\n`, "good"],
    ["of 16 characters", "a".repeat(16), "good"],
    ["with Windows' line end", `${OURS}\r\n`, "good"],
    ["of nothing", "", "empty"],
    ["of line ends", "\n\r\n", "empty"],
    ["of 15 characters", "a".repeat(15), "damaged"],
    ["of zeros, as a power cut leaves them", "\0".repeat(44), "damaged"],
    ["with a blank", `${OURS} ${OURS}`, "damaged"],
    ["of two lines", `${OURS}\n${OURS}`, "damaged"],
    ["with what no HTTP header carries", `${OURS}é`, "damaged"],
    ["of more than anybody makes", "a".repeat(513), "damaged"],
  ])("%s is classified", (_, text, kind) => {
    expect(checkSecret(text).kind).toBe(kind);
  });

  test("is used without the white space around it", () => {
    expect(checkSecret(` ${OURS}\r\n`)).toEqual({ kind: "good", value: OURS });
  });
});

describe("a record of a run", () => {
  test.each<[string, string, string]>([
    ["as it is written", JSON.stringify(RUN), "good"],
    ["of nothing", "", "empty"],
    ["of zeros", "\0\0", "empty"],
    ["that was cut", JSON.stringify(RUN).slice(0, 80), "damaged"],
    ["of a newer format", JSON.stringify({ ...RUN, v: 2 }), "refused"],
    ["with an invalid format number", JSON.stringify({ ...RUN, v: "x" }), "damaged"],
    ["without regions", JSON.stringify({ ...RUN, regions: undefined }), "damaged"],
    ["whose address is none", JSON.stringify({ ...RUN, admin: "there" }), "damaged"],
    ["whose instant is none", JSON.stringify({ ...RUN, startedAt: "yesterday" }), "damaged"],
    // For the system, 0 and negative numbers are groups of processes, and 1 is the machine's first process.
    ["whose launcher is a group of processes", JSON.stringify({ ...RUN, launcherPid: -1 }), "damaged"],
    ["whose region is a group of processes", JSON.stringify({ ...RUN, regions: { weur: { pid: 0 } } }), "damaged"],
    [
      "whose origin is the machine's first process",
      JSON.stringify({ ...RUN, exampleOrigin: { url: "", pid: 1 } }),
      "damaged",
    ],
    ["whose region is a number", JSON.stringify({ ...RUN, regions: { weur: 5 } }), "damaged"],
    ["that is a list", "[]", "damaged"],
    ["that is null", "null", "damaged"],
  ])("%s is classified", (_, json, kind) => {
    expect(checkRun(json).kind).toBe(kind);
  });
});

test.each(["EACCES", "EPERM", "EROFS", "ENOSPC", "EDQUOT", "ENOTDIR", "EISDIR", "EEXIST", "EIO"])(
  "a file system error (%s) names the path and gives advice",
  (code) => {
    const words = describeFileError({ code, path: "/state/token" });
    expect(words).toMatch(/^\/state\/token: .*--state FOLDER$/);
  },
);

test("any other error has no such description", () => {
  expect(describeFileError(new TypeError("x") as FileError)).toBeUndefined();
  expect(describeFileError({ code: "ECONNREFUSED", path: "/x" })).toBeUndefined();
});
