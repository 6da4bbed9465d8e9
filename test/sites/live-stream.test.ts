// A live HLS stream that real ffmpeg writes into nginx's folder, behind the configuration that `init` writes. The
// broadcast ends, viewers look in the next day, and another broadcast begins under the same names.

import { mkdir, readdir, utimes } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { HIT } from "../fixtures/cluster.node.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts, type Meridian, meridianOnPlatform } from "./meridian.node.ts";
import { NGINX_PACKAGES, type Nginx, startNginx } from "./nginx.node.ts";
import { type Program, run, start } from "./program.node.ts";

await requirePackages([...NGINX_PACKAGES, "ffmpeg"]);

const PLAYLIST = "/live/index.m3u8";
const LONG_WAIT = { timeout: 60_000, interval: 100 };

let nginx: Nginx;
let cdn: Meridian;
let encoder: Program | undefined;

beforeAll(async () => {
  nginx = await startNginx((await freePorts()).site, "");
  await nginx.deploy({ "index.html": "<!doctype html><title>Live</title><video></video>" });
  await mkdir(join(nginx.root, "live"));
  cdn = await meridianOnPlatform(nginx.url);
});
afterAll(() => Promise.all([encoder?.stop(), cdn?.stop(), nginx?.stop()]));

/** Broadcasts a tiny picture of one colour in real time, in segments of ffmpeg's usual two seconds. */
function broadcast(colour: string): Program {
  const input = `-v error -re -f lavfi -i color=${colour}:size=32x32:rate=5`;
  const output = "-c:v libx264 -preset ultrafast -tune zerolatency -g 5 -f hls -hls_list_size 0";
  return start("ffmpeg", [...`${input} ${output}`.split(" "), nginx.root + PLAYLIST]);
}

async function download(base: string, path: string): Promise<{ readonly text: string; readonly isHit: boolean }> {
  const response = await fetch(base + path, { headers: { "user-agent": "Mozilla/5.0" } });
  const text = Buffer.from(await response.arrayBuffer()).toString("latin1");
  return { text, isHit: HIT.test(response.headers.get("cache-status") ?? "") };
}

const playlistAt = async (base: string): Promise<string> => (await download(base, PLAYLIST)).text;
const segmentsOf = (playlist: string): string[] => (playlist.match(/^\w+\.ts$/gm) ?? []).map((name) => `/live/${name}`);

/** The colour of the stream's first frame, as ffmpeg plays it through Meridian. */
async function playedColour(): Promise<string | undefined> {
  const frame = "-frames:v 1 -vf signalstats,metadata=print:file=- -f null -".split(" ");
  const input = ["-v", "error", "-analyzeduration", "1", "-live_start_index", "0", "-i", cdn.url + PLAYLIST];
  const brightness = /YAVG=([\d.]+)/.exec(await run("ffmpeg", [...input, ...frame]))?.[1];
  return brightness && (Number(brightness) < 128 ? "black" : "white");
}

test("viewers share a live stream's playlist and its newest segment", async () => {
  encoder = broadcast("black");
  await expect.poll(async () => segmentsOf(await playlistAt(cdn.url)), LONG_WAIT).not.toEqual([]);
  await expect.poll(async () => (await download(cdn.url, PLAYLIST)).isHit, LONG_WAIT).toBe(true);
  // An older segment would get a second from its age, too.
  const isNewestShared = async (): Promise<boolean> => {
    const newest = segmentsOf(await playlistAt(nginx.url)).at(-1) ?? "";
    const viewers = [];
    for (let count = 0; count < 4; count += 1) viewers.push(await download(cdn.url, newest));
    return viewers.slice(-2).every(({ isHit }) => isHit);
  };
  await expect.poll(isNewestShared, LONG_WAIT).toBe(true);
  expect(await playedColour()).toBe("black");
});

test("the next day's broadcast plays at once, without any part of the earlier one", async () => {
  await encoder?.stop();
  const yesterday = Date.now() / 1000 - 20 * 3600;
  const folder = join(nginx.root, "live");
  for (const name of await readdir(folder)) await utimes(join(folder, name), yesterday, yesterday);
  await cdn.command("purge", "--everything", "--wait", "complete");
  const ended = await playlistAt(nginx.url);
  expect(ended).toContain("#EXT-X-ENDLIST");
  for (const path of [PLAYLIST, ...segmentsOf(ended)]) {
    await expect.poll(async () => (await download(cdn.url, path)).isHit, LONG_WAIT).toBe(true);
  }

  encoder = broadcast("white");
  await expect.poll(() => playlistAt(nginx.url), LONG_WAIT).toMatch(/\.ts\n$/);
  expect(await playlistAt(cdn.url)).not.toContain("#EXT-X-ENDLIST");
  for (const path of segmentsOf(await playlistAt(cdn.url))) {
    expect((await download(cdn.url, path)).text).toBe((await download(nginx.url, path)).text);
  }
  expect(await playedColour()).toBe("white");
});
