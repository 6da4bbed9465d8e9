// The guide's configuration and srcset for images, in Chromium, with two regions and the emulated Images binding.
// Chromium also draws the originals: JPEG files of many translucent shapes, 2,400 pixels wide.

import { once } from "node:events";
import { createServer } from "node:http";
import { runInNewContext } from "node:vm";
import type { Browser } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { readPage } from "../manual/whole-configurations.ts";
import { openBrowser } from "./visitors.node.ts";

const guide = readPage("docs/guide/images.md");
const codeIn = (language: string): string => guide.split(`\`\`\`${language}\n`)[1].split("```")[0];
const NAMES = ["sencha.jpg", "assam.jpg", "oolong.jpg"];

const photos = new Map<string, Buffer>();
const site = createServer(({ url }, response) => {
  const html = NAMES.map((name) => codeIn("html").replaceAll("tea.png", name)).join("");
  response.setHeader("Content-Type", photos.has(url) ? "image/jpeg" : "text/html").end(photos.get(url) ?? html);
});

let browser: Browser;
let cdn: Cdn;
beforeAll(async () => {
  browser = await openBrowser();
  for (const name of NAMES) await upload(name, 1200);
  return () => browser.close();
});
beforeAll(async () => {
  await once(site.listen(0, "127.0.0.1").unref(), "listening");
  const config = JSON.parse(runInNewContext(`JSON.stringify${codeIn("ts").split("default defineConfig")[1]}`));
  cdn = await startCdn({ config, origin: `http://127.0.0.1:${site.address().port}`, regions: ["weur", "enam"] });
  return cdn.stop;
});

async function upload(name: string, height: number): Promise<void> {
  const page = await browser.newPage();
  const base64 = await page.evaluate((height) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 2400, height });
    const pen = canvas.getContext("2d");
    for (let shape = 0; shape < 2000; shape++) {
      pen.fillStyle = `hsl(${shape * 37} 60% 50% / 40%)`;
      pen.fillRect((shape * 701) % 2400, (shape * shape * 13) % height, 90, 70);
    }
    return canvas.toDataURL("image/jpeg").split(",")[1];
  }, height);
  photos.set(`/photos/${name}`, Buffer.from(base64, "base64"));
  await page.close();
}

/** The images that a new visitor gets: their bytes, and each one's type and pixels. */
async function visit(from: string, width: number): Promise<{ bytes: number; shapes: string[] }> {
  const page = await browser.newPage({ viewport: { width, height: 800 }, extraHTTPHeaders: { "Meridian-From": from } });
  const arriving = Promise.all(NAMES.map((name) => page.waitForResponse((one) => one.url().includes(name))));
  await page.goto(cdn.url);
  const seen = { bytes: 0, shapes: [] };
  for (const response of await arriving) {
    const body = await response.body();
    // An element's natural size is scaled by its srcset.
    const pixels = await page.evaluate(async (base64) => {
      const bitmap = await createImageBitmap(await (await fetch(`data:;base64,${base64}`)).blob());
      return `${bitmap.width}x${bitmap.height}`;
    }, body.toString("base64"));
    seen.bytes += body.length;
    seen.shapes.push(`${response.headers()["content-type"]} ${pixels}`);
  }
  await page.close();
  return seen;
}

test("a page of large pictures loads at most a fifth of their bytes", async () => {
  const { bytes, shapes } = await visit("DE", 1280);
  expect(shapes).toEqual(NAMES.map(() => "image/webp 640x320"));
  expect(bytes).toBeLessThanOrEqual(Buffer.concat([...photos.values()]).length / 5);
});

test("after a purge of the original, no region has an old size", async () => {
  const expectEverywhere = async (wide: string, narrow: string): Promise<void> => {
    for (const from of ["DE", "US"]) {
      const seen = await Promise.all([visit(from, 1280), visit(from, 360)]);
      expect(seen.map(({ shapes }) => shapes[0])).toEqual([`image/webp ${wide}`, `image/webp ${narrow}`]);
    }
  };
  await expectEverywhere("640x320", "384x192");
  await upload(NAMES[0], 600);
  await expectEverywhere("640x320", "384x192");
  await cdn.purge({ urls: `${cdn.url}/photos/${NAMES[0]}` });
  await expectEverywhere("640x160", "384x96");
});

test("the loader for Next.js adds the width to any address", () => {
  const loader = runInNewContext(`${codeIn("js").replace("export default", "")}; loader`);
  expect(["/a.jpg", "/a.jpg?v=2"].map((src) => loader({ src, width: 640 }))).toEqual([
    "/a.jpg?w=640",
    "/a.jpg?v=2&w=640",
  ]);
});
