// Logs and traces cost bounded memory, whatever their receiver does, and are retained until it has them.

import { expect, test } from "vitest";
import { BatchBuffer } from "../../../edge/observe/batch-buffer.ts";

const DELIVERY_MILLIS = 5;

function makeBuffer() {
  let ids = 0;
  const limits = { characters: 10, batchCharacters: 6, deliveryMillis: DELIVERY_MILLIS };
  return new BatchBuffer(limits, () => `batch-${++ids}`);
}

/** Begins the delivery of all that is due, and returns it. */
const send = (buffer: BatchBuffer, now: number) => buffer.due(now).filter((batch) => buffer.begin(batch, now));

test("lines are sent together, and a full batch does not wait", () => {
  const buffer = makeBuffer();
  buffer.add("aaa");
  expect(buffer.isFull).toBe(false);
  buffer.add("bbb");
  expect(buffer.isFull).toBe(true);
  expect(send(buffer, 0)).toEqual([{ id: "batch-1", at: 0, lines: ["aaa", "bbb"] }]);
  expect([buffer.isFull, buffer.due(0)]).toEqual([false, []]);
});

test("a failed batch is sent again under its own id, before later lines", () => {
  const buffer = makeBuffer();
  buffer.add("aaa");
  for (const batch of send(buffer, 0)) buffer.failed(batch);
  buffer.add("bbb");
  expect(send(buffer, 1)).toEqual([
    { id: "batch-1", at: 0, lines: ["aaa"] },
    { id: "batch-2", at: 1, lines: ["bbb"] },
  ]);
});

test("a delivery without a result is repeated after its time, and only by one", () => {
  const buffer = makeBuffer();
  buffer.add("aaa");
  const [batch] = send(buffer, 0);
  expect(buffer.due(DELIVERY_MILLIS - 1)).toEqual([]);
  const due = [buffer.due(DELIVERY_MILLIS), buffer.due(DELIVERY_MILLIS)].flat();
  expect(due).toEqual([batch, batch]);
  expect(due.map((one) => buffer.begin(one, DELIVERY_MILLIS))).toEqual([true, false]);
});

test("lines beyond the limit are dropped and counted until the receiver has earlier ones", () => {
  const buffer = makeBuffer();
  for (const line of ["aaaa", "bbbb", "cccc"]) buffer.add(line);
  expect(buffer.takeDropped()).toBe(1);
  const [batch] = send(buffer, 0);
  buffer.add("dddd");
  expect([buffer.takeDropped(), buffer.takeDropped()]).toEqual([1, 0]);
  if (batch !== undefined) buffer.done(batch);
  buffer.add("eeee");
  expect(send(buffer, 1).map(({ lines }) => lines)).toEqual([["eeee"]]);
});

test("new lines join a batch that was never sent, as long as they fit", () => {
  const buffer = makeBuffer();
  for (const line of ["aaa", "bbb", "c"]) {
    buffer.add(line);
    buffer.due(0);
  }
  expect(send(buffer, 0).map(({ lines }) => lines)).toEqual([["aaa", "bbb"], ["c"]]);
});

test("an outage of 720 attempts leaves few batches, with every line once", () => {
  const limits = { characters: 10_000, batchCharacters: 10_000, deliveryMillis: DELIVERY_MILLIS };
  const buffer = new BatchBuffer(limits, () => "batch");
  const lines = Array.from({ length: 720 }, (_, attempt) => `${attempt}`);
  for (const line of lines) {
    buffer.add(line);
    const [first] = buffer.due(0);
    if (first !== undefined && buffer.begin(first, 0)) buffer.failed(first);
  }
  const batches = send(buffer, 0);
  expect(batches.flatMap((batch) => batch.lines).sort()).toEqual(lines.sort());
  expect(batches.length).toBeLessThan(40);
});
