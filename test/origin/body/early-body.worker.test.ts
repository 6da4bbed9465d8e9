// A short body is read at once if it arrives with its header. Otherwise it is a stream, and nothing of it is lost.

import { expect, test, vi } from "vitest";
import { type EarlyBody, readEarly } from "../../../origin/body/early-body.worker.ts";

/** A body that sends these pieces, and then ends, fails, or sends nothing. */
function bodyOf(pieces: readonly string[], end: "ends" | "fails" | "pauses" = "ends") {
  const rest = pieces.map((piece) => new TextEncoder().encode(piece));
  let wake = (): void => undefined;
  const source = new ReadableStream({
    type: "bytes",
    async pull(controller: ReadableByteStreamController) {
      const next = rest.shift();
      if (next !== undefined) return controller.enqueue(next);
      if (end === "fails") return controller.error(new Error("reset"));
      if (end === "pauses") {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
        return controller.enqueue(new TextEncoder().encode("late"));
      }
      controller.close();
      controller.byobRequest?.respond(0);
    },
  });
  return { source, continues: () => wake() };
}

/** The time for the whole body is up, and the next turn begins, only if the test says so. */
function clock() {
  let act = (): void => undefined;
  let turn = (): void => undefined;
  return {
    after: (delay: number, then: () => void) => {
      if (delay === 0) turn = then;
      else act = then;
      return () => undefined;
    },
    pass: () => act(),
    turn: () => turn(),
  };
}

const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);

function readerOf(early: EarlyBody) {
  if (early instanceof Uint8Array) throw new Error(`the body is complete: ${text(early)}`);
  return async () => {
    const { done, value } = await early.read(new Uint8Array(16));
    return done ? undefined : text(value);
  };
}

test.each([[["all of it"]], [["all", " of it"]]])("%j is a value", async (pieces) => {
  const early = await readEarly(bodyOf(pieces).source, 9, clock().after);
  expect(early instanceof Uint8Array && text(early)).toBe("all of it");
});

test("a body that pauses remains a stream from its first byte", async () => {
  const { after, pass, turn } = clock();
  const { source, continues } = bodyOf(["soon, "], "pauses");
  const reading = readEarly(source, 10, after);
  await new Promise((resolve) => setTimeout(resolve));
  pass();
  const read = readerOf(await reading);
  expect(await read()).toBe("soon, ");
  const rest = read();
  turn();
  continues();
  expect(await rest).toBe("late");
});

test.each(["ends", "fails"] as const)("a body that %s early does so for its reader, one turn later", async (end) => {
  const { after, turn } = clock();
  const read = readerOf(await readEarly(bodyOf(["half"], end).source, 8, after));
  expect(await read()).toBe("half");
  const told = vi.fn();
  const last = read().then(
    (chunk) => told(chunk ?? "end"),
    (cause: Error) => told(cause.message),
  );
  await new Promise((resolve) => setTimeout(resolve));
  expect(told).not.toHaveBeenCalled();
  turn();
  await last;
  expect(told).toHaveBeenCalledWith(end === "ends" ? "end" : "reset");
});
