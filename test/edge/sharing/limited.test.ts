// Which private requests wait at the origin's limiter, once their URL has been as slow as a long poll.

import { expect, test } from "vitest";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { GUESTS } from "../../../edge/sharing/hit-for-pass.ts";
import { whenQueued } from "../../../edge/sharing/limited.ts";
import { navigationHeaders } from "../../fixtures/browser-headers.ts";
import { UNMARKED_CRAWLERS } from "../../fixtures/user-agents.ts";

test.each([
  ["a crawler's request still waits", { "user-agent": "ExampleBot/1.0", accept: "*/*" }, true],
  ["GoogleOther's request still waits", { "user-agent": UNMARKED_CRAWLERS.google, accept: "*/*" }, true],
  ["a guest's page still waits", navigationHeaders(), true],
  ["an app's call does not wait", { "user-agent": "okhttp/4.12.0", accept: "*/*" }, false],
])("after a slow private response, %s at the limiter", (_, headers, waits) => {
  const known = { markers: [{ group: GUESTS, weight: "held", isHtml: true, isConfirmed: true }] };
  const queued = whenQueued(known, { wants: "page", traits: [] }, HeadersList.from(Object.entries(headers)), 0);
  expect(queued.kind).toBe(waits ? "always" : "never");
});
