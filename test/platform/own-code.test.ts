// The project config/examples/shop as it is deployed, with its code on both sides of the cache, in one region.

import { once } from "node:events";
import { brotliDecompressSync, gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { pages, server } from "../../config/examples/shop/stand-in.mjs";
import { loadSourceAgain } from "../../control-plane/local/sources/config-source.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { addressOf } from "./fixture/places.ts";
import { type Platform, SITE, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";

const received = [];
server.on("request", ({ url, headers }, { statusCode }) => received.push({ url, headers, status: statusCode }));
const lastFor = (path: string) => received.findLast(({ url }) => url === path);

let platform: Platform;
let isDown = false;
beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const configFile = `${ROOT}config/examples/shop/meridian.config.ts`;
  // In another process, because vitest would not find "meridian".
  const loaded = await loadSourceAgain(configFile, new Map());
  if (loaded.kind === "unusable") throw new Error(loaded.lines.join("\n"));
  platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    configFile,
    kv: ["SETTINGS"],
    config: { ...loaded.input, regions: { weur: {} } },
    names: { "origin.example.com": `http://127.0.0.1:${server.address().port}` },
    intercept: (_fetched, response) => isDown && Boolean(response.writeHead(521).end()),
  });
});
afterAll(async () => {
  await platform?.stop();
  server.close();
});

test.for([
  ["br", brotliDecompressSync],
  ["gzip", gunzipSync],
])(
  "a hit in %s stays compressed if the code passes it on, and is plain if the code reads it",
  async ([encoding, decode]) => {
    const options = { headers: { "accept-encoding": encoding } };
    const hitOf = async (path: string) => {
      await platform.store(path, options);
      const hit = await platform.fetch(path, options);
      expect(hit.headers["cache-status"]).toContain(";hit");
      return hit;
    };
    const file = await hitOf(`/static/${encoding}.css`);
    expect([file.headers["content-encoding"], `${decode(file.body)}`]).toEqual([
      encoding,
      "p { color: teal }\n".repeat(100),
    ]);

    const long = "<p>tea</p>".repeat(500);
    pages.set(`/${encoding}`, `${long}<esi:include src="/prices"/>`);
    expect((await hitOf(`/${encoding}`)).text).toBe(`${long}Prices for guests`);
  },
);

test("a redirect comes from KV", async () => {
  await (await platform.kv("SETTINGS")).put("redirect:/green-tea", "/sencha");
  expect((await platform.fetch("/green-tea")).headers.location).toBe(`${SITE}/sencha`);
});

test("a fragment's request, which is made from nothing, has the visitor's place and address", async () => {
  pages.set("/home", '<esi:include src="/customer/name"/>');
  await platform.store("/home");
  expect((await platform.fetch("/home", { from: "apac", headers: { cookie: "session=ada" } })).text).toBe("Hello ada");
  expect(lastFor("/customer/name").headers).toMatchObject({ "meridian-country": "JP", "x-real-ip": addressOf("apac") });
  expect((await platform.fetch("/home")).text).toBe("Hello guest");
});

test("after a 304, a page still has no cookie and survives an outage, as the hook made it", async ({
  onTestFinished,
}) => {
  const expire = async () =>
    expect(await platform.purge({ urls: [`${SITE}/cups`], soft: true })).toMatchObject({ state: "complete" });
  await platform.store("/cups");
  await expire();
  const revalidated = await platform.fetch("/cups");
  expect([lastFor("/cups").status, revalidated.headers["set-cookie"] ?? []]).toEqual([
    304,
    expect.not.arrayContaining(["session=new"]),
  ]);
  expect((await platform.fetch("/cups")).headers["cache-status"]).toContain(";hit");

  await expire();
  isDown = true;
  onTestFinished(() => {
    isDown = false;
  });
  expect((await platform.fetch("/cups")).text).toBe("Prices for guests");
  expect((await platform.fetch("/never-cached")).status).toBe(502);
});
