// The runtime's log lines that are shown to the user.

import { describe, expect, test } from "vitest";
import { logLine } from "../../../../config/runtime/log-line.ts";
import {
  failoverNotice,
  originNotice,
  REPEATED_LINE_MILLIS,
  REPEATED_LINES,
  Repetition,
  SCREEN_LINE_CHARACTERS,
  screenText,
  stallNotice,
  storageNotice,
  whyNotStarted,
  withheldNotice,
} from "../../../../control-plane/local/supervision/runtime-lines.ts";

describe("a line of a region's runtime", () => {
  test.each([
    ["a canceled alarm", "error", "server.c++:1: failed: NOSENTRY SQLite alarm handler canceled"],
    [
      "a client that hung up",
      "error",
      logLine("the control API failed to respond", { thrown: new Error("Network connection lost.") }),
    ],
    ["a peer that is down", "error", "kj/async-io-unix.c++:1: connect(): Connection refused"],
    [
      "an internal error, whose cause has a line of its own",
      "error",
      "Uncaught exception: workerd/jsg/value.h:1511: failed: remote.jsg.Error: internal error; reference = miiv6flukee",
    ],
    [
      "a body whose reader went away",
      "error",
      "Uncaught exception: workerd/jsg/value.h:1511: failed: remote.jsg.Error: the reader of the origin's body paused for too long",
    ],
    ["a warning", "warn", logLine("a meter refused counts", { status: 503 })],
    ["a note", "info", "hello"],
    ["nothing", "error", "\n\n"],
  ])("stays in the log if it is %s", (_, level, message) => {
    expect(screenText({ level, message })).toBeUndefined();
  });

  test("that is an error is shown without its stack, and cut to two lines", () => {
    expect(screenText({ level: "error", message: "TypeError: x is not a function\n    at f" })).toBe(
      "TypeError: x is not a function",
    );
    const error = new TypeError("x is not a function");
    expect(
      screenText({ level: "error", message: logLine("a shard failed to respond", { requestId: "a1", thrown: error }) }),
    ).toBe("a shard failed to respond: TypeError: x is not a function");
    const long = screenText({ level: "error", message: "x".repeat(5000) });
    expect(long).toHaveLength(SCREEN_LINE_CHARACTERS);
  });
});

describe("a line that names a storage failure", () => {
  test.each([
    ["Uncaught exception: x.h:1: failed: remote.jsg.Error: database or disk is full: SQLITE_FULL", "free space"],
    [
      "e = sqlite.c++:910: failed: SQLite failed; disk I/O error: SQLITE_IOERR (extended: SQLITE_IOERR_SHMSIZE)",
      "full",
    ],
    ["jsg.Error: database disk image is malformed: SQLITE_CORRUPT", "damaged"],
  ])("is one sentence with the folder and what to do: %s", (message, words) => {
    const text = storageNotice({ level: "error", message }, "/m/state/weur");
    expect(text).toContain("it cannot store purges");
    expect(text).toContain("/m/state/weur");
    expect(text).toContain(words);
    expect(text).not.toMatch(/SQLITE|jsg|c\+\+/);
  });

  test.each([
    ["error", "TypeError: x is not a function"],
    ["info", "SQLITE_FULL"],
  ])("is no other: %s, %s", (level, message) => {
    expect(storageNotice({ level, message }, "/m")).toBeUndefined();
  });
});

describe("a body that we fail because its origin stalled", () => {
  test.each(["remote.jsg.Error: the origin's body paused for 3000 ms", "jsg.Error: the body paused for 3000 ms"])(
    "is described plainly, and not as an uncaught exception: %s",
    (error) => {
      const message = `Uncaught exception: workerd/jsg/value.h:1511: failed: ${error}`;
      expect(stallNotice({ level: "error", message })).toMatch(
        /^an origin sent nothing for 3 s in the middle of a body/,
      );
    },
  );

  test.each([
    ["error", "Uncaught exception: workerd/jsg/value.h:1511: failed: remote.jsg.TypeError: x is not a function"],
    ["error", "TypeError: the body paused for 3000 ms is what somebody logged"],
    ["info", "Uncaught exception: x: failed: remote.jsg.Error: the origin's body paused for 3000 ms"],
  ])("is nothing else that a runtime writes: %s, %s", (level, message) => {
    expect(stallNotice({ level, message })).toBeUndefined();
  });
});

describe("a runtime that did not start", () => {
  test("because of a full disk reports that with the folder and advice", () => {
    const written = '{"level":"error","message":"*** Uncaught exception ***\\nsqlite.c++:1757: failed: SQLITE_FULL"}';
    const text = whyNotStarted(written, "/m/state/weur");
    expect(text).toBe("its disk is full; free space where its state is stored (/m/state/weur)");
  });

  test.each([
    ['{"level":"error","message":"the \\"port\\"\\nis taken"}', 'the "port" is taken'],
    ["", "its runtime exited at once"],
    ["It failed.\nRuntime stderr:\nA=b: unknown\n", "its runtime exited at once, and wrote: A=b: unknown"],
  ])("for another reason reports its output: %s", (written, words) => {
    expect(whyNotStarted(written, "/m")).toBe(words);
  });

  test("without any output is not quoted with Miniflare's words", () => {
    const written = "The Workers runtime failed to start. There is likely additional logging output above.";
    expect(whyNotStarted(written, "/m")).toBe("its runtime exited at once");
  });
});

describe("a breaker that changes", () => {
  test.each([
    ["opened", 'the origin "shop" fails repeatedly'],
    ["closed", 'the origin "shop" responds again'],
  ])("is reported with the origin's name if it has %s", (breaker, words) => {
    const message = logLine("a breaker changed", { origin: "shop", breaker });
    expect(originNotice({ level: "warn", message })).toEqual({ origin: "shop", text: expect.stringContaining(words) });
  });

  test.each([logLine("a breaker changed", { origin: "shop", breaker: "half-open" }), logLine("other"), "{}", "text"])(
    "is nothing else that a runtime writes: %s",
    (message) => {
      expect(originNotice({ level: "warn", message })).toBeUndefined();
    },
  );
});

test("a request that another origin served is reported with both names", () => {
  const message = logLine("a request went to another origin", { requestId: "r", origin: "shop", instead: "copy" });
  expect(failoverNotice({ level: "warn", message })).toBe('the origin "shop" fails: "copy" responds in its place');
  expect(failoverNotice({ level: "warn", message: logLine("other", { origin: "shop" }) })).toBeUndefined();
});

describe("a repeated line", () => {
  test("is printed once in a while, other lines at any time", () => {
    const said = new Repetition();
    const later = REPEATED_LINE_MILLIS;
    expect([
      said.shouldPrint("a", 0),
      said.shouldPrint("a", later - 1),
      said.shouldPrint("b", later - 1),
      said.shouldPrint("a", later),
    ]).toEqual([true, false, true, true]);
  });

  test("is not printed beyond a number of different ones, which bounds memory", () => {
    const said = new Repetition();
    for (let index = 0; index < REPEATED_LINES; index++) expect(said.shouldPrint(`${index}`, 0)).toBe(true);
    expect(said.shouldPrint("one more", 1)).toBe(false);
    expect(said.shouldPrint("one more", REPEATED_LINE_MILLIS)).toBe(true);
  });
});

describe("a request header that an origin varies on and is not sent", () => {
  const line = (details: object) => ({ level: "warn", message: logLine("an origin varies", { ...details }) });
  test("is reported with its route and advice", () => {
    expect(withheldNotice(line({ route: "pages", varyWithheld: ["rsc", "next-url"] }))).toMatch(
      /^route "pages": its origin varies on rsc, next-url: .*variantHeaders.*detectVary.*framework/,
    );
  });

  test.each([{ route: "pages" }, { route: "pages", varyWithheld: [] }, { origin: "shop", breaker: "opened" }])(
    "is in no other line: %j",
    (value) => expect(withheldNotice(line(value))).toBeUndefined(),
  );
});

test("a file that a full disk refuses is reported without the runtime's source line", () => {
  const message = "e = workerd/server/server/services/disk.rs:534: overloaded: No space left on device (os error 28)";
  expect(storageNotice({ level: "error", message }, "/m")).toBe(
    "it cannot write a file: its disk is full; free space (/m)",
  );
});

test.each([
  "upload failed: No space left on device",
  "Uncaught exception: workerd/jsg/value.h:1480: failed: jsg.Error: Disk quota exceeded",
])("a team's own error about another disk is shown as it is: %s", (message) => {
  const line = { level: "error", message };
  expect(storageNotice(line, "/m") ?? screenText(line)).toBe(message);
});
