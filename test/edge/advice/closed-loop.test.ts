// Generated sites that get few hits by default. Their owner follows the advice as it is printed, and the same visitors
// come again, through the real edge, shard and shield.

import { expect, test } from "vitest";
import { type Said, type Seen, TwoTiers } from "../../fixtures/two-tiers.ts";
import { Chance } from "../../sim/chance.ts";
import { adviceOn, followed, printed, topsOf } from "./owner.ts";

const SEEDS = Number(process.env.ADVICE_SEEDS ?? 24);
const REQUESTS = 160;
const STATED_AGE_MILLIS = 300_000;
const ROUTES = [{ name: "all", origin: "shop" }];

const CONTROLS = [
  undefined,
  undefined,
  "public, max-age=0",
  "no-cache",
  "private",
  "no-store",
  "max-age=1",
  "s-maxage=300",
];
const COOKIES = ["none", "none", "none", "none", "visitor", "renewed", "session"];
const VARIES = [undefined, undefined, undefined, undefined, "HX-Request", "Cookie", "*"];
const LAYOUTS = [
  ["/", "/tea/", "/mate/", "/cocoa/"],
  ["/blog/1", "/blog/2", "/blog/2026/3"],
  ["/a.html", "/docs/b.html", "/docs/c.html"],
  ["/api/books", "/about"],
];

function siteOf(seed) {
  const chance = new Chance(seed);
  const first = chance.between(0, LAYOUTS.length - 1);
  const cookie = chance.pick(COOKIES);
  const pages = new Map(
    [first, (first + 1) % LAYOUTS.length].slice(0, chance.between(1, 2)).flatMap((layout) => {
      const kind = { control: chance.pick(CONTROLS), vary: chance.pick(VARIES), cookie };
      return LAYOUTS[layout].map((path) => [path, { ...kind }]);
    }),
  );
  const [campaigns, banners] = [chance.pick([0, 0, 0.3]), chance.pick([0, 0.5])];
  const visitors = Array.from({ length: 16 }, (_, id) => ({ id, isMember: id < 2, hasBanner: chance.is(banners) }));
  const visits = Array.from({ length: REQUESTS }, (_, index) => ({
    visitor: chance.pick(visitors),
    path: chance.is(0.15) ? chance.pick(["/app.css", "/cart/"]) : chance.pick([...pages.keys()]),
    query: chance.is(campaigns) ? `?utm_source=mail&gclid=${index}` : "",
    isFragment: chance.is(0.3),
  }));
  return { pages, visits };
}

const cookieOf = (fields, name) => new RegExp(`(?:^|; )${name}=(\\w+)`).exec(fields.get("cookie") ?? "")?.[1];

/** What a request should get. The cart is personal by the visitor's address, and does not say so. */
function bodyOf(pages, path, fields, version) {
  if (path === "/app.css") return "css";
  if (path === "/cart/") return `cart of ${fields.get("x-forwarded-for")}`;
  const part = pages.get(path).vary === "HX-Request" && fields.has("hx-request") ? "fragment" : "page";
  return `${path} ${part} ${version} for ${cookieOf(fields, "logged_in") ?? "guests"}`;
}

function respond(pages, { path: target, fields }: Seen, version): Said {
  const [path] = target.split("?");
  const body = bodyOf(pages, path, fields, version);
  if (path === "/app.css") return { body, fields: { "content-type": "text/css", "cache-control": "max-age=86400" } };
  const { control, vary, cookie } = pages.get(path) ?? { cookie: "none" };
  const name = cookie === "session" ? "PHPSESSID" : "visitor";
  const sets = cookie === "renewed" || (cookie !== "none" && cookieOf(fields, name) === undefined);
  const headers = {
    "content-type": path.startsWith("/api/") ? "application/json" : "text/html",
    etag: `W/"${body.replaceAll(" ", "-")}"`,
    ...(control && { "cache-control": control }),
    ...(vary && { vary }),
    ...(sets && { "set-cookie": `${name}=new` }),
  };
  return { body, fields: headers };
}

/** Plays the visits, checks each answer, and returns the paths of the hits. */
async function play({ pages, visits }, routes, startAfter = 0) {
  let version = 1;
  const cdn = new TwoTiers(routes, (seen) => respond(pages, seen, version));
  await cdn.pass(startAfter);
  const jars = new Map<number, string>();
  const visit = async ({ visitor: { id, isMember, hasBanner }, path, query, isFragment }) => {
    const cookie = [isMember && `logged_in=m${id}`, hasBanner && `banner=b${id}`, jars.get(id)]
      .filter(Boolean)
      .join("; ");
    const sent = {
      "user-agent": "Mozilla/5.0",
      ...(cookie && { cookie }),
      ...(isFragment && { "hx-request": "true" }),
    };
    const address = `192.0.2.${id}`;
    const { text, answer } = await cdn.get(path + query, sent, "GET", { address });
    const set = answer.fields.get("set-cookie")?.split("=")[0];
    if (set !== undefined) jars.set(id, `${set}=v${id}`);
    expect(text).toBe(bodyOf(pages, path, new Map(Object.entries({ ...sent, "x-forwarded-for": address })), version));
    return answer.facts.answered.outcome === "hit";
  };
  const hits: string[] = [];
  for (const one of visits) {
    if (await visit(one)) hits.push(one.path);
    await cdn.pass(500);
  }
  const afterAnEdit = async () => {
    version += 1;
    await cdn.pass(STATED_AGE_MILLIS + 1);
    for (const one of visits.slice(0, 20)) await visit(one);
  };
  return { cdn, hits, afterAnEdit };
}

/** The page after its origin has done what the steps say. */
function mended(page, steps) {
  const text = steps.flatMap(({ text, lines }) => [text, ...lines]).join("\n");
  const [control = page.control, vary = page.vary] = [/^Cache-Control: (.*)/m, /^Vary: (.*)/m].map(
    (line) => line.exec(text)?.[1],
  );
  const once = text.includes("only to visitors who lack") && page.cookie === "renewed" ? "visitor" : page.cookie;
  return { control, vary, cookie: text.includes("without Set-Cookie") ? "none" : once };
}

const kinds = new Set<string>();
const gains: number[] = [];

test.each(Array.from({ length: SEEDS }, (_, index) => index + 1))(
  "the advice for site %i wins what it promises, keeps every answer right, and is not repeated",
  async (seed) => {
    const site = siteOf(seed);
    const before = await play(site, ROUTES);
    const advice = adviceOn(before.cdn).filter(({ kind }) => kind !== "check");
    const text = printed(advice);
    const tops = topsOf(before.cdn);
    const isAbout = (path, { finding, steps }) =>
      adviceOn(before.cdn, { tops, about: `http://site.test${path}` }).some(
        (one) => one.finding === finding && one.steps[0].text === steps[0].text,
      );
    const pathsOf = advice.map((one) => [...site.pages.keys(), "/app.css"].filter((path) => isAbout(path, one)));
    const pages = new Map(
      [...site.pages].map(([path, page]) => [
        path,
        mended(
          page,
          advice.flatMap(({ steps }, index) => (pathsOf[index].includes(path) ? steps : [])),
        ),
      ]),
    );
    const after = await play({ ...site, pages }, followed(ROUTES, text), REQUESTS * 500);

    const promised = advice.reduce((sum, { share }) => sum + share, 0);
    const won = (after.hits.length - before.hits.length) / REQUESTS;
    gains.push(won);
    expect(Math.abs(won - promised), `won ${won}, promised:\n${text}`).toBeLessThanOrEqual(0.1);
    for (const [index, paths] of pathsOf.entries()) {
      const on = ({ hits }) => hits.filter((path) => paths.includes(path)).length;
      expect(on(after), printed([advice[index]])).toBeGreaterThan(on(before));
      kinds.add(advice[index].kind);
    }
    const again = adviceOn(after.cdn, { tops: topsOf(before.cdn, after.cdn) });
    const repeated = again.filter((one) =>
      advice.some((old) => old.finding === one.finding && old.paths.some((path) => one.paths.includes(path))),
    );
    expect(printed(repeated), text).toBe("");
    await after.afterAnEdit();
  },
);

test("the sites have got advice of both kinds, which has won a third of their requests", () => {
  expect(gains.reduce((sum, gain) => sum + gain) / gains.length).toBeGreaterThan(1 / 3);
  expect([...kinds].sort()).toEqual(["origin", "setting"]);
});
