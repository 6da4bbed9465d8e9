// `meridian top` against a fake API: its tables, and the advice for the causes that they show.

import { expect, it } from "vitest";
import { explainCause } from "../../../../config/runtime/explain/causes.ts";
import { EXAMPLES } from "../../../../control-plane/api/examples.ts";
import type { Top, TopsResponse } from "../../../../control-plane/api/observe/top.ts";
import { register } from "../../../../control-plane/cli/commands/top.node.ts";
import { apiForEachTest } from "../fake-api.ts";
import { runCommand } from "../run-command.ts";

const api = apiForEachTest();

const top = (name: string, requests: number, hitRatio: number, cause?: string): Top => ({
  name,
  requests,
  hitRatio,
  causes: cause === undefined ? [] : [{ cause, misses: requests, ...explainCause(cause) }],
});
const TOPS: TopsResponse = {
  urls: [top("https://shop.example/a", 5210, 0.999), top("https://shop.example/b", 12, 1)],
  missed: [top("https://shop.example/search", 820, 0, "query")],
  outdated: [top("https://shop.example/news", 40, 0, "changed-at-origin")],
  routes: [top("pages", 9100, 0.91, "cookie")],
  tags: [],
  missing: ["apac"],
};

it("shows what is requested most, why it misses, and what to do", async () => {
  const address = await api.start(() => ({ status: 200, body: TOPS }));
  const run = await runCommand(register, ["top", "--verbose", "--rows", "1", "--api", address]);
  expect(run.exit).toBe(3);
  expect(run.out).toMatch(/5,210 +99\.9 % +https:\/\/shop\.example\/a\n/);
  expect(run.out).not.toContain("https://shop.example/b");
  expect(run.out).toMatch(/820 +https:\/\/shop\.example\/search +each query string is cached separately/);
  expect(run.out).toMatch(/40 +https:\/\/shop\.example\/news +the origin has changed it without a purge/);
  expect(run.out).toMatch(/pages +9,100 +91\.0 % +requests have cookies that are not in the key/);
  expect(run.out).toMatch(/What to do:\n +the origin has changed it without a purge: Purge it.*\n\n/);
  expect(run.out).toContain("Without apac, which did not respond.");
});

it("names the guide's recipes for misses that the shield served, but only with --verbose", async () => {
  const missed = [top("https://shop.example/tea.jpg", 40, 0, "at-shield")];
  const address = await api.start(() => ({ status: 200, body: { ...TOPS, urls: missed, missed } }));
  const shown = async (...flags: string[]) => (await runCommand(register, ["top", ...flags, "--api", address])).out;
  expect(await shown("--verbose")).toMatch(/cached at the shield: If this is frequent, see "Make your site faster"/);
  expect(await shown()).not.toContain("Make your site faster");
});

it("lists the busiest hosts with their hits and errors, unless there is only one", async () => {
  const host = { name: "a.example", requests: 120, hitRatio: 0.25, clientErrors: 3, errors: 7 };
  const hosts = [host];
  const address = await api.start(() => ({ status: 200, body: { ...TOPS, hosts } }));
  const shown = async () => (await runCommand(register, ["top", "--rows", "1", "--api", address])).out;
  expect(await shown()).not.toContain("HOSTS");
  hosts.push({ ...host, name: "b.example" });
  expect(await shown()).toMatch(/BUSIEST HOSTS\n +120 +25\.0 % +3 +7 +a\.example\n\n/);
});

it("prints the response alone with --json, and says if there is nothing to show", async () => {
  const address = await api.start((_, count) => ({ status: 200, body: count === 1 ? TOPS : { ...TOPS, urls: [] } }));
  expect(JSON.parse((await runCommand(register, ["top", "--json", "--api", address])).out)).toEqual(TOPS);
  expect((await runCommand(register, ["top", "--api", address])).out).toContain("There have been no requests");
});

it("cuts the lists of --json only to --rows, and exits with 0 if every region responded", async () => {
  const address = await api.start(() => ({ status: 200, body: { ...TOPS, missing: [] } }));
  const run = await runCommand(register, ["top", "--json", "--rows", "1", "--api", address]);
  expect([JSON.parse(run.out).urls, run.exit]).toEqual([TOPS.urls.slice(0, 1), 0]);
});

it("names refused purges and the relay, even if there were no other requests", async () => {
  const refusedPurges = [top("BAN https://shop.example/", 3, 0, "purge-not-here")];
  const address = await api.start(() => ({ status: 200, body: { ...TOPS, urls: [], refusedPurges } }));
  const { out } = await runCommand(register, ["top", "--api", address]);
  expect(out).toMatch(/REFUSED PURGES.*\n +3 +BAN https:\/\/shop\.example\/ /);
  expect(out).toContain("npx meridian relay --listen 127.0.0.1:PORT");
});

it("names the cookies that cost hits, and prints the whole line however few rows are shown", async () => {
  const counts = {
    misses: 42,
    same: 40,
    different: 0,
    unknown: 2,
    notCompared: 0,
    asLogin: 0,
    isSetByOrigin: true,
    verdict: "harmless",
  };
  const cookies = ["a\u001b[2J", "b", "c"].map((name) => ({ route: "pages", name, ...counts }));
  const line = 'ignoreCookies: ["b", "c"]';
  const steps = [{ text: "Set:", lines: [line] }];
  const advice = [
    {
      kind: "setting",
      route: "pages",
      causes: [],
      paths: ["/\u001b[2J"],
      pathCount: 3,
      finding: "why.",
      steps,
      share: 0.2,
    },
  ];
  const address = await api.start(() => ({ status: 200, body: { ...TOPS, cookies, advice } }));
  const { out } = await runCommand(register, ["top", "--verbose", "--rows", "2", "--api", address]);
  expect(out).toMatch(/\nb +pages +42 +40 +0 +2 +0 +yes +changes no page\n\n/);
  expect(out).toContain(` and 2 more (route pages): why.\n    Set:\n      ${line}\n    Gain: about 20 % of`);
  expect(out).not.toContain("\u001b");
});

it("fits one screen, begins with what fails, and leaves the rest to --verbose", async () => {
  const [one] = EXAMPLES.tops.advice;
  const tops = {
    ...TOPS,
    urls: [top(`https://shop.example/${"long-".repeat(40)}`, 9, 0, "new")],
    advice: [one, one, one, one],
  };
  const hour = { ...EXAMPLES.traffic, total: { ...EXAMPLES.traffic.total, errors: 1, clientErrors: 306 } };
  const address = await api.start((_, count) => ({ status: 200, body: count === 1 ? tops : hour }));
  const { out } = await runCommand(register, ["top", "--api", address]);
  expect(out).toMatch(/^Errors: 4xx 306, 5xx 1\.\n.*\n +1 +500 +https:\/\/shop\.example\/search\?/);
  expect(out).toMatch(/--verbose shows \d more pieces of advice/);
  expect(out).not.toMatch(/(?:long-){9}|memoryMiB|ROUTE/);
  expect(out.split("\n").length).toBeLessThanOrEqual(24);
});

it("shows each setting with a large gain, even below advice that fills the screen", async () => {
  const one = { ...EXAMPLES.tops.advice[0], kind: "setting", price: "A risk.", share: 0.1 };
  const advice = [
    { ...one, kind: "origin", steps: [{ text: "Edit:", lines: Array(24).fill("code") }] },
    { ...one, finding: "at the origin.", kind: "origin" },
    { ...one, finding: "a large gain." },
    { ...one, finding: "a small gain.", share: 0.09 },
  ];
  const address = await api.start(() => ({ status: 200, body: { ...TOPS, advice } }));
  const { out } = await runCommand(register, ["top", "--api", address]);
  expect(out).toMatch(/a large gain.*Risk: A risk.*shows 2 more pieces of advice/s);
  expect(out).not.toMatch(/a small gain|at the origin\./);
});

it("shows the last hour's countries with their regions, also in --json", async () => {
  const counts = { requests: 40, hits: 30, meanMillis: 29, regions: [{ region: "apac", requests: 40 }] };
  const countries = ["JP", "XX", "KR"].map((country) => ({ country, ...counts }));
  const hour = { ...EXAMPLES.traffic, countries };
  const address = await api.start((_, count) => ({ status: 200, body: count % 3 === 1 ? TOPS : hour }));
  const { out } = await runCommand(register, ["top", "--rows", "2", "--api", address]);
  expect(out).toMatch(/SERVED BY\n +40 +75\.0 % +Japan +29 ms +apac\n.* Unknown .*\n\n/);
  const json = await runCommand(register, ["top", "--json", "--api", address]);
  expect(JSON.parse(json.out)).toEqual({ ...TOPS, countries });
});

it("shows what each route has cost the origin without --verbose, also in --json", async () => {
  const routeCosts = [
    { route: "diffs", fetches: 1_200, fills: 0, timeouts: 12, seconds: 3_000.04 },
    { route: "pages", fetches: 40, fills: 25, timeouts: 0, seconds: 3.26 },
    { route: "files", fetches: 9, fills: 9, timeouts: 0, seconds: 0.1 },
  ];
  const hour = { ...EXAMPLES.traffic, routeCosts };
  const address = await api.start((_, count) => ({ status: 200, body: count % 3 === 1 ? TOPS : hour }));
  const { out } = await runCommand(register, ["top", "--rows", "2", "--api", address]);
  expect(out).toMatch(
    /SECONDS +FETCHES +FILLS +TIMEOUTS .*\n3,000\.0 +1,200 +0 +12 +diffs\n +3\.3 +40 +25 +0 +pages\n\n/,
  );
  const json = await runCommand(register, ["top", "--json", "--api", address]);
  expect(JSON.parse(json.out)).toEqual({ ...TOPS, routeCosts });
});

it.each([
  ["says why visitors get original images", undefined, true],
  ["requests no statistics with a limited token", { at: EXAMPLES.traffic.since }, false],
])("%s", async (_, limited, isSaid) => {
  const stats = { ...EXAMPLES.stats, originalImages: [{ reason: "per-day", attempts: 3 }] };
  const bodies = [TOPS, { ...EXAMPLES.traffic, limited }, stats];
  const address = await api.start((_, count) => ({ status: 200, body: bodies[count - 1] }));
  const { out } = await runCommand(register, ["top", "--api", address]);
  expect(/3 attempts.*transformations is reached\. Raise images\.perDay/.test(out)).toBe(isSaid);
});

it("says that purges were widened, and what to do", async () => {
  const bodies = [TOPS, EXAMPLES.traffic, { ...EXAMPLES.stats, purgesWidenedAt: EXAMPLES.stats.at }];
  const address = await api.start((_, count) => ({ status: 200, body: bodies[count - 1] }));
  const { out } = await runCommand(register, ["top", "--api", address]);
  expect(out).toMatch(/Purges were widened.*a prefix or a shared tag/);
});
