// Real nginx that limits each address (`limit_req`), behind what `init` writes. Every visitor stays below the limit, but
// all fills together exceed it.

import { hash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { request } from "undici";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ROOT } from "../tidy/source-tree.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { NGINX_PACKAGES, type Nginx, startNginx } from "./nginx.node.ts";

await requirePackages(NGINX_PACKAGES);

const STATUSES = [429, 503, 403, 444];
const FILM = randomBytes(24 * 2 ** 20);
const GUIDE = readFileSync(`${ROOT}docs/guide/origins.md`, "utf8");
const EXEMPTION = /```nginx\n(geo .*?)```/s.exec(GUIDE)?.[1].replace("10r/s", "12r/m");

/** The pictures are in three folders, because failures in so many would open the circuit breaker. */
const picturesOf = (limit: number | string, view: number): string[] =>
  Array.from({ length: 9 }, (_, n) => `/${"abc"[n % 3]}${limit}/${view}-${n}.png`);
const VIEWS = [0, 1, 2, 3];

/** The limits apply only once the file `limiting` exists, so that the cache can be filled quickly. */
const ZONES = STATUSES.map((status) => `limit_req_zone $who zone=z${status}:1m rate=12r/m;`).join("\n");
const DIRECTIVES = `
set_real_ip_from 127.0.0.1;
real_ip_header X-Forwarded-For;
expires 1d;
set $who "";
if (-f $document_root/limiting) { set $who $binary_remote_addr; }
location ~ ^/[abc]exempt/ { limit_req zone=visitors burst=10 nodelay; }
${STATUSES.map((status) => `location ~ ^/[abc]${status}/ { limit_req zone=z${status} burst=10 nodelay; limit_req_status ${status}; }`).join("\n")}`;

let nginx: Nginx;
let cdn: Meridian;
let visitors = 0;

/** Requests these paths as a new visitor. */
function visit(paths: readonly string[], headers = {}) {
  visitors += 1;
  const sent = { ...headers, "meridian-from": `203.0.113.${visitors}` };
  return Promise.all(
    paths.map(async (path) => {
      const response = await request(cdn.url + path, { headers: sent });
      return { bytes: Buffer.from(await response.body.bytes()), cacheStatus: response.headers["cache-status"] };
    }),
  );
}

const viewAll = (limit: number | string) =>
  Array.fromAsync(VIEWS, (view) => visit(picturesOf(limit, view))).then((views) => views.flat());

beforeAll(async () => {
  const ports = await freePorts();
  nginx = await startNginx(ports.site, DIRECTIVES, `${ZONES}\n${EXEMPTION}`);
  const pictures = [...STATUSES, "exempt"].flatMap((limit) => VIEWS.flatMap((view) => picturesOf(limit, view)));
  await nginx.deploy({
    "index.html": "<!doctype html>Tea",
    ...Object.fromEntries(pictures.map((path) => [path, "picture"])),
    ...Object.fromEntries(STATUSES.map((status) => [`a${status}/film.mp4`, FILM])),
  });
  cdn = await meridianBefore(nginx.url, ports.cdn);
  for (const status of [...STATUSES, ...STATUSES]) await viewAll(status);
  await cdn.command("purge", "--everything", "--wait", "complete");
  await nginx.deploy({ limiting: "" });
});

afterAll(async () => {
  await cdn?.stop();
  await nginx?.stop();
});

describe.each(STATUSES)("with a limit that refuses with %i", (status) => {
  test("visitors get their pictures after a purge", async () => {
    expect((await viewAll(status)).map(({ bytes }) => `${bytes}`)).toEqual(Array(36).fill("picture"));
  });

  test("each viewer gets the whole film", async () => {
    for (let viewer = 0; viewer < 3; viewer += 1) {
      const [{ bytes }] = await visit([`/a${status}/film.mp4`], { range: "bytes=0-" });
      expect(hash("sha1", bytes)).toBe(hash("sha1", FILM));
    }
  });
});

test("with the guide's exemption, every picture becomes a hit", async () => {
  for (let round = 0; round < 2; round += 1) await viewAll("exempt");
  for (const { cacheStatus } of await viewAll("exempt")) expect(cacheStatus).toMatch(/meridian-\w+;hit/);
});
