// Real ffmpeg writes a film into nginx's folder, and plays it through the guide's route for films.

import { mkdir, readFile } from "node:fs/promises";
import { runInNewContext } from "node:vm";
import { expect, onTestFinished, test } from "vitest";
import { startCdn } from "../fixtures/cluster.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts } from "./meridian.node.ts";
import { NGINX_PACKAGES, startNginx } from "./nginx.node.ts";
import { run } from "./program.node.ts";

await requirePackages([...NGINX_PACKAGES, "ffmpeg"]);

const PLAYLIST = "/films/tea.m3u8";
const guide = await readFile(`${ROOT}docs/guide/video.md`, "utf8");
const [, routes] = /^## Serve films.*?routes: (.*?^ {2}\])/ms.exec(guide) ?? [];

/** The checksum of all frames. */
const play = (...input: string[]): Promise<string> => run("ffmpeg", ["-v", "error", ...input, "-f", "md5", "-"]);

test("logged-in viewers see the whole film, and the origin sends each of its files once", async () => {
  const nginx = await startNginx((await freePorts()).site, "access_log access.log;");
  onTestFinished(() => nginx.stop());
  await mkdir(`${nginx.root}/films`, { recursive: true });
  const encoding = "-v error -f lavfi -i testsrc=size=32x32:rate=5:duration=4 -c:v libx264 -g 5 -f hls";
  await run("ffmpeg", [...encoding.split(" "), nginx.root + PLAYLIST]);
  const settings = { origins: { site: { url: nginx.url } }, regions: { weur: {} } };
  const cdn = await startCdn({ input: { ...settings, routes: structuredClone(runInNewContext(`${routes}`)) } });
  onTestFinished(() => cdn.end());

  const address = new URL(PLAYLIST, cdn.cluster.frontDoor).href;
  const original = await play("-i", nginx.root + PLAYLIST);
  for (const viewer of ["ann", "bob"]) {
    expect(await play("-headers", `Cookie: sessionid=${viewer}\r\n`, "-i", address)).toBe(original);
  }
  const requestedPaths = (await readFile(`${nginx.root}/../access.log`, "utf8")).match(/(?<=GET \/films\/)\S+/g);
  expect(requestedPaths?.toSorted()).toEqual(["tea.m3u8", "tea0.ts", "tea1.ts"]);
});
