// Real ffmpeg writes a film into nginx's folder, and plays it through the guide's route for films. It also
// uploads a stream's segments, in chunks and without waiting for the responses.

import { hash } from "node:crypto";
import { once } from "node:events";
import { mkdir, readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { runInNewContext } from "node:vm";
import { expect, onTestFinished, test, vi } from "vitest";
import { startCdn } from "../fixtures/cluster.node.ts";
import { readPage } from "../manual/whole-configurations.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts } from "./meridian.node.ts";
import { NGINX_PACKAGES, startNginx } from "./nginx.node.ts";
import { run } from "./program.node.ts";

await requirePackages([...NGINX_PACKAGES, "ffmpeg"]);

const PLAYLIST = "/films/tea.m3u8";
const guide = readPage("docs/guide/video.md");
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

test("an encoder's uploads reach the origin as they do directly, at an edge and through a shard", async () => {
  /** How each request has ended, by its path's first folder. */
  const received: Record<string, string[]> = { direct: [], edge: [], shard: [] };
  const origin = createServer(async (request, response) => {
    const [, folder = "", file] = request.url.split("/");
    const ending = await buffer(request).then(
      (bytes) => hash("sha256", bytes),
      () => "broken",
    );
    received[folder]?.push(`${file} ${ending}`);
    response.end();
  });
  await once(origin.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void origin.close().closeAllConnections());
  const url = `http://127.0.0.1:${origin.address().port}`;
  const routes = [
    { name: "resident", match: { paths: ["/shard/*"] }, origin: "site", invalidation: "never", residency: ["weur"] },
    { name: "others", origin: "site", invalidation: "never" },
  ];
  const cdn = await startCdn({ input: { origins: { site: { url } }, regions: { weur: {} }, routes } });
  onTestFinished(() => cdn.end());

  // Twenty segments of noise, each followed by the playlist.
  const source = "-v error -f lavfi -i testsrc=size=160x120:rate=5:duration=20 -vf noise=alls=100:allf=t";
  const encoding = `${source} -c:v libx264 -preset ultrafast -qp 0 -threads 1 -g 5 -f hls -hls_time 1 -method PUT`;
  for (const [folder, uploads] of Object.entries(received)) {
    const address = folder === "direct" ? url : cdn.cluster.frontDoor;
    await run("ffmpeg", [...encoding.split(" "), `${address}/${folder}/live.m3u8`]);
    await vi.waitFor(() => expect(uploads, folder).toHaveLength(40), { timeout: 30_000 });
    expect(uploads.join(), folder).not.toContain("broken");
    expect(uploads.toSorted(), folder).toEqual(received.direct.toSorted());
  }
});
