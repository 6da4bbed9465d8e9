// How an access log is read, and what its replay counts.

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import { ROOT } from "../../tidy/source-tree.ts";
import { type Logged, readAccessLog } from "./access-log.node.ts";
import { behindNginx, withoutCdn } from "./baselines.ts";
import { LoggedSite } from "./logged-site.ts";

const folder = temporaryFolder();

function fileWith(content: string | Uint8Array): string {
  const file = join(folder, "access.log");
  writeFileSync(file, content);
  return file;
}

const read = (content: string | Uint8Array, max = 100) => readAccessLog(fileWith(content), max);
const line = (second: number, request = "GET /a", rest = "200 1000") =>
  `192.0.2.1 - - [01/Aug/2026:10:00:${`${second}`.padStart(2, "0")} +0200] "${request} HTTP/1.1" ${rest}\n`;
const TWO_LINES = line(1) + line(3, "HEAD /b?c", '304 - "-" "curl/8" 0.012');

test.each([
  ["plain", TWO_LINES],
  ["gzipped", gzipSync(TWO_LINES)],
  ["written on Windows", `\ufeff${TWO_LINES.replaceAll("\n", "\r\n")}\r\n`],
  ["without its last line break", TWO_LINES.trimEnd()],
  ["in two time zones", TWO_LINES.replace("10:00:03 +0200", "04:00:03 -0400")],
])("a log that is %s is read in both formats", async (_, content) => {
  const { requests, skipped } = await read(content);
  expect(requests).toEqual([
    { at: 0, client: "192.0.2.1", method: "GET", target: "/a", status: 200, bytes: 1000 },
    { at: 2000, client: "192.0.2.1", method: "HEAD", target: "/b?c", status: 304, bytes: 0, agent: "curl/8" },
  ]);
  expect(skipped.size).toBe(0);
});

test.each([
  ["/caf\\xc3\\xa9", "/caf%C3%A9"],
  ["/voilà", "/voil%C3%A0"],
  ['/\\"a\\"', "/%22a%22"],
  ["//a/b", "//a/b"],
  ["http://site.test/a?b", "/a?b"],
])("the logged target %s is requested as %s", async (logged, target) => {
  expect((await read(line(0, `GET ${logged}`))).requests).toMatchObject([{ target }]);
});

test("broken lines are counted, and unordered ones are sorted", async () => {
  const broken = ["cut off\n", line(1).replace("Aug", "Foo"), line(1, "OPTIONS *"), line(1, "GET /a", "502 0")];
  const log = await read([line(5), ...broken, line(2, "GET /b"), line(2, "GET /c")].join(""));
  expect(log.requests.map(({ at, target }) => `${at} ${target}`)).toEqual(["0 /b", "500 /c", "3000 /a"]);
  expect(log.unordered).toBe(1);
  expect(Object.fromEntries(log.skipped)).toEqual({
    "not in the common or combined format": { lines: 2, firstLine: 2 },
    "no ordinary request for a path": { lines: 1, firstLine: 4 },
    "failed or abandoned": { lines: 1, firstLine: 5 },
  });
});

test("a log is never shortened in silence", async () => {
  expect(await read(TWO_LINES, 1)).toMatchObject({ requests: [{ target: "/a" }], isCut: true });
  expect(await read(TWO_LINES, 2)).toMatchObject({ isCut: false });
  await expect(read(gzipSync(TWO_LINES).subarray(0, -20))).rejects.toThrow("unexpected end of file");
});

test.each([
  ["fetches an expired page again", [line(0), line(10), line(11)], [3, 3000], [2, 2000]],
  ["revalidates a file", [line(0, "GET /a.png"), line(11, "GET /a.png")], [2, 2000], [2, 1000]],
  ["fills for a HEAD", [line(0, "HEAD /a", "200 0"), line(1)], [2, 1000], [1, 1000]],
  [
    "serves ranges and conditional requests",
    [line(0), line(1, "GET /a", "206 10"), line(2, "GET /a", "304 0")],
    [3, 1010],
    [1, 1000],
  ],
  ["stores no 404", [line(0, "GET /a", "404 5"), line(1, "GET /a", "404 5")], [2, 10], [2, 10]],
  ["passes a POST", [line(0), line(1, "POST /a", "200 2"), line(2)], [3, 2002], [2, 1002]],
])("the model of nginx %s", async (_, lines, direct, cached) => {
  const site = new LoggedSite((await read(lines.join(""))).requests, 10);
  expect([withoutCdn(site), behindNginx(site)].map(({ requests, bytes }) => [requests, bytes])).toEqual([
    direct,
    cached,
  ]);
});

test("another URL's response of the same size counts as wrong", async () => {
  const site = new LoggedSite((await read(line(0) + line(1, "GET /b"))).requests, 10);
  expect(site.requests.map((one) => site.isRight(site.requests[0] as Logged, site.respond(one, {})))).toEqual([
    true,
    false,
  ]);
});

test("the command counts a scout and a fill for ten views of a page, and compares their waits", () => {
  const file = fileWith(Array.from({ length: 10 }, (_, view) => line(5 * view)).join(""));
  const { status, stdout, stderr } = spawnSync(process.execPath, [`${ROOT}test/bench/bench.node.ts`, "log", file]);
  expect(status, `${stderr}`).toBe(0);
  expect(`${stdout}`.replace(/[^!-~]+/g, " ")).toContain(
    "no CDN 10 100.0 10000 100.0 nginx (model) 1 10.0 1000 10.0 Meridian 2 20.0 2000 20.0",
  );
  expect(`${stdout}`).toMatch(/mean page view takes \d+\.\d\d times the ordinary CDN's.*Wrong answers: 0/s);
});
