// A region is drained while it serves: what is under way there is finished, and new requests go to the next region.

import type { ServerResponse } from "node:http";
import { PassThrough } from "node:stream";
import { request } from "undici";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const HALF = "x".repeat(100_000);
/** Responses that wait for `finish`: without a header, or in the middle of their body. */
const held: (() => void)[] = [];
const hold = (response: ServerResponse, rest: string): void => void held.push(() => response.end(rest));

const origin = await serve(async (incoming, response) => {
  const kind = incoming.url?.split("/").at(-1);
  if (incoming.method === "POST") {
    let length = 0;
    for await (const piece of incoming) length += piece.length;
    response.end(`took ${length}`);
  } else if (kind === "late") hold(response, "late");
  else if (kind === "events") {
    response.writeHead(200, { "content-type": "text/event-stream" }).write("data: 1\n\n");
    hold(response, "data: 2\n\n");
  } else if (kind === "download") {
    response.writeHead(200, { "cache-control": "max-age=60", "content-length": 2 * HALF.length }).write(HALF);
    hold(response, HALF);
  } else response.end("new");
});

let cdn: Running;
beforeAll(async () => {
  cdn = await startCdn({
    input: {
      origins: { shop: { url: origin.url, shield: "weur" } },
      regions: { weur: {}, enam: {} },
      routes: [
        // Its uploads pass through a shard.
        { name: "bound", origin: "shop", match: { paths: ["/bound/*"] }, residency: ["weur", "enam"] },
        { name: "all", origin: "shop" },
      ],
    },
  });
});
afterAll(() => cdn?.end());

test("downloads, event streams, uploads and waiting requests of a drained region are finished", async () => {
  const headers = { "meridian-from": "NL" };
  const at = (path: string) => `${cdn.cluster.frontDoor}${path}`;
  const begun = [];
  for (const route of ["", "/bound"]) {
    const accept = { ...headers, accept: "text/event-stream" };
    const upload = new PassThrough();
    upload.write(HALF);
    const download = await request(at(`${route}/download`), { headers });
    const events = await request(at(`${route}/events`), { headers: accept });
    expect([download.headers["meridian-region"], events.statusCode]).toEqual(["weur", 200]);
    const late = request(at(`${route}/late`), { headers });
    const form = request(at(`${route}/form`), { method: "POST", headers, body: upload });
    begun.push({ download, events, late, form, upload });
  }
  // For each route: three responses to clients, and the fill that follows the download.
  await expect.poll(() => held.length).toBe(8);
  expect((await cdn.api("/v1/regions/weur/drain", {})).status).toBe(200);
  let page = 0;
  const next = async () => regionOf(await cdn.visit(`/new/${page++}`, "NL"));
  await expect.poll(next, { timeout: 20_000 }).toBe("enam");
  const explained = await cdn.api(`/v1/explain?url=${encodeURIComponent(at("/new"))}&from=NL`);
  const excluded = [{ region: "weur", because: "drained" }];
  expect(explained.json).toMatchObject({ regions: [{ region: "enam", reason: "nearest" }], excluded });

  for (const finish of held) finish();
  for (const { download, events, late, form, upload } of begun) {
    upload.end(HALF);
    expect((await download.body.text()).length).toBe(2 * HALF.length);
    expect(await events.body.text()).toBe("data: 1\n\ndata: 2\n\n");
    expect(await (await late).body.text()).toBe("late");
    expect(await (await form).body.text()).toBe(`took ${2 * HALF.length}`);
  }
});
