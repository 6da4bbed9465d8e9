// Objects that the platform evicts, resets and moves, while their isolates live on.

import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { brotliDecompressSync } from "node:zlib";
import { request } from "undici";
import { expect, test } from "vitest";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

// Without a disk cache, a hit shows what the isolate holds. With one shard, an edge has its lease from the one that moves.
const site = useSite({ regions: { weur: { shards: 1 } }, shelfMiB: 0 });

const leave = () => site.platform.move("shard", () => "elsewhere");
const comeBack = () => site.platform.move("shard", (name) => name);

/** A page that each POST changes. */
function editable(path: string): void {
  let edition = 1;
  site.serve(path, ({ method }, response) => {
    if (method === "POST") edition += 1;
    response.writeHead(200, CACHEABLE).end(`edition ${edition}`);
  });
}

test("a shard that is evicted keeps its hits, and writes no row when it starts again", async () => {
  const { platform } = site;
  editable("/kept");
  await platform.store("/kept");
  const { "shard:weur:0": written } = await platform.written();
  expect(written).toBeGreaterThan(0);
  await platform.evict("shard");
  expect((await platform.fetch("/kept")).headers["cache-status"]).toMatch(/;hit/);
  expect(await platform.written()).toMatchObject({ "shard:weur:0": written });
});

test("a shard that returns to an isolate does not undo a change that was made elsewhere", async () => {
  const { platform } = site;
  editable("/moved");
  for (const edition of [1, 2]) {
    await platform.store("/moved");
    expect((await platform.fetch("/moved")).text).toBe(`edition ${edition}`);
    await (edition === 1 ? leave() : comeBack());
    await platform.fetch("/moved", { method: "POST", body: "edit" });
    await (edition === 1 ? comeBack() : leave());
  }
  expect((await platform.fetch("/moved")).text).toBe("edition 3");
  await comeBack();
});

test("an edge drops its copy of a page that was changed while the shard was elsewhere", async () => {
  const { platform } = site;
  editable("/copied");
  // Another data centre than the author's, whose own edge would know of the change.
  const read = () => platform.fetch("/copied", { from: "eeur" });
  const readCopy = async (): Promise<string> => {
    for (;;) {
      const copy = (await Promise.all(Array.from({ length: 8 }, read))).find(({ headers }) =>
        /^meridian-edge;hit/.test(`${headers["cache-status"]}`),
      );
      if (copy !== undefined) return copy.text;
    }
  };
  expect(await readCopy()).toBe("edition 1");
  await leave();
  await platform.fetch("/copied", { method: "POST", body: "edit" });
  await comeBack();
  // Without a lease the edge would call the shard in any case. Another page brings one.
  editable("/leased");
  await platform.store("/leased", { from: "eeur" });
  expect((await read()).text).toBe("edition 2");
});

test("a shard that returns has forgotten that a page was private", async () => {
  const { platform } = site;
  let control = "private";
  site.serve("/opened", (_, response) => response.writeHead(200, { "cache-control": control }).end());
  const status = async () => (await platform.fetch("/opened")).headers["cache-status"];
  // After two private responses, the shard sends the edge to the origin.
  for (const _ of ["first", "second", "third"]) await status();
  await leave();
  control = "max-age=3600";
  await status();
  await comeBack();
  expect(await status()).toMatch(/^meridian-shard;fwd=uri-miss;.*detail=scout$/);
});

test("encoders that a reset has ended do not keep long texts from being compressed", async () => {
  const { platform } = site;
  const text = "A line of a long text.\n".repeat(10_000);
  const unfinished: ServerResponse[] = [];
  site.serve("/endless.txt", (_, response) => {
    response.writeHead(200, CACHEABLE).write(text);
    unfinished.push(response);
  });
  site.serve("/long", (_, response) => response.writeHead(200, CACHEABLE).end(text));
  const headers = { "accept-encoding": "br" };
  // The isolate has memory for five encoders.
  for (let index = 0; index < 5; index++) {
    const url = `${platform.url}/endless.txt?page=${index}`;
    // A scout's response is not encoded. The next request joins the fill.
    await platform.fetch(url, { headers, leavesAfterBytes: 1 });
    const response = await request(url, { headers });
    expect(response.headers["content-encoding"]).toBe("br");
    await once(response.body, "data");
    // The reset breaks it off.
    response.body.on("error", () => undefined);
  }
  await platform.evict("shard");
  for (const response of unfinished) response.destroy();
  await platform.store("/long", { headers });
  const { headers: responseHeaders, body } = await platform.fetch("/long", { headers });
  expect(responseHeaders["content-encoding"]).toBe("br");
  expect(brotliDecompressSync(body).toString()).toBe(text);
});
