// Slow Durable Objects in the real runtime, with the timeouts of a deployment. test/deployed/slow-objects.test.ts has more
// delays, on virtual time.

import { expect, test } from "vitest";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

const entry = new URL("../../edge/worker.ts", import.meta.url);
const site = useSite({ regions: { weur: { shards: 1 }, enam: { shards: 1 } } }, { entry });
const many = (count, visit) => Promise.all(Array.from({ length: count }, (_, index) => visit(index)));

test.each([
  ["all objects", "", 800],
  ["all objects", "", 3_000],
  ["one hub", "hub:weur", 1_400],
])(
  "every visitor gets a response, and a link arrives once, if calls to %s ('%s') take %i ms longer",
  async (_, to, millis) => {
    const { platform } = site;
    const name = `${to.length}-${millis}`;
    site.serve(`/file/${name}`, (_, response) => response.writeHead(200, CACHEABLE).end("file"));
    const opened = site.serve(`/verify/${name}`, (_, response) =>
      response.writeHead(200, { "cache-control": "no-store" }).end("verified"),
    );
    await platform.set({ slow: { to, millis } });
    await platform.newEdges();
    const from = (index) => ({ from: index % 2 === 0 ? "weur" : "enam" });
    const [files, links] = await Promise.all([
      many(12, (file) => platform.fetch(`/file/${name}?${file}`, from(file))),
      many(4, (link) => platform.fetch(`/verify/${name}?${link}`, from(link))),
    ]);
    expect(new Set([...files, ...links].map(({ text }) => text))).toEqual(new Set(["file", "verified"]));
    expect(opened).toHaveLength(4);
  },
);
