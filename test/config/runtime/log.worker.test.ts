// The log of the deployed script: the content of a line, parsing it, and the rate limit for an error in every request.

import { afterEach, expect, test, vi } from "vitest";
import { LOG_BURST, LOG_LINES_PER_SECOND, log } from "../../../config/runtime/log.worker.ts";
import { logLine, readLogLine } from "../../../config/runtime/log-line.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

test("a line is one JSON object with the request's id and the error's text and stack", () => {
  const error = new TypeError("x\nis not a function");
  const line = logLine("a shard failed to respond", { requestId: "a1", shard: "shard:weur:0", thrown: error });
  expect(line).not.toContain("\n");
  expect(readLogLine(line)).toEqual({
    message: "a shard failed to respond",
    requestId: "a1",
    shard: "shard:weur:0",
    error: "TypeError: x\nis not a function",
    stack: error.stack,
  });
});

test.each(["", "text", "{}", '{"message":"cut'])("the text %j of a runtime is no line of ours", (text) => {
  expect(readLogLine(text)).toBeUndefined();
});

test("a message that repeats is written at a bounded rate, with the number of omitted lines, and hides no other one", () => {
  vi.useFakeTimers();
  const lines: string[] = [];
  vi.spyOn(console, "warn").mockImplementation((line: string) => lines.push(line));
  for (let count = 0; count < LOG_BURST + 5; count++) log("warn", "a frequent fault");
  expect(lines).toHaveLength(LOG_BURST);
  log("warn", "another fault");
  expect(readLogLine(lines.at(-1) ?? "")).toEqual({ message: "another fault" });
  vi.advanceTimersByTime(1000 / LOG_LINES_PER_SECOND);
  log("warn", "a frequent fault");
  log("warn", "a frequent fault");
  expect(readLogLine(lines.at(-1) ?? "")).toEqual({ message: "a frequent fault", omitted: 5 });
});
