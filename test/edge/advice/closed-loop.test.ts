// The owner of a generated site follows the advice blindly, in the routes and at the origin. Then the same visitors come
// again, through the real edge, shard and shield. Nobody may get another's response, lose a write or be logged out.
// Hits must rise by the promised share within ten points, unless it says "at most". `ADVICE_SEEDS=500` runs more sites.

import { expect, test } from "vitest";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { Chance } from "../../sim/chance.ts";
import { CART, EDITOR, FORM, GeneratedSite, MEMBERS_ONLY, NOTES, SAVE, UNOBSERVED } from "./generated-site.ts";
import { adviceOn, confirmed, followed, printed, topsOf, uncommented } from "./owner.ts";

const SEEDS = Number(process.env.ADVICE_SEEDS ?? 24);
const VISITS = 160;
const PAUSE_MILLIS = 500;
const STATED_AGE_MILLIS = 300_000;
const STATED_STALE_MILLIS = 3_600_000;
const FORGED_SAVES = 4;
const ROUTES = [{ name: "all", origin: "shop" }];
const HARMLESS_COOKIES = ["banner", "visitor"];

function visitsTo(site: GeneratedSite, chance: Chance) {
  const [campaigns, banners] = [chance.pick([0, 0, 0.3]), chance.pick([0, 0.5])];
  const visitors = Array.from({ length: 16 }, (_, id) => ({
    id,
    cookies: { ...(id < 2 && { [site.cookies.login]: `m${id}` }), ...(chance.is(banners) && { banner: `b${id}` }) },
  }));
  const reading = Array.from({ length: VISITS }, (_, index) => ({
    visitor: chance.pick(visitors),
    path: chance.pick([...site.pages.keys()]),
    query: chance.is(campaigns) ? `?utm_source=mail&gclid=${index}` : "",
    isFragment: chance.is(0.3),
  }));
  const others = [0, 1, 2, 3, 4, 5].flatMap((id) => [
    { visitor: visitors[id % 3], path: MEMBERS_ONLY },
    { visitor: visitors[id + 2], path: FORM },
    { visitor: { id: 20 + id }, path: NOTES },
    { visitor: { id: 26 + (id % 2) }, path: CART },
  ]);
  return [...reading, ...others];
}

/** A site's visitors with their cookies. Each checks what it gets. */
class Browsers {
  readonly cdn: TwoTiers;
  /** The path of each hit. */
  readonly hits: string[] = [];
  readonly #site: GeneratedSite;
  readonly #jars = new Map<number, Record<string, string>>();
  /** How many items each visitor has put into a cart. */
  readonly #bought = new Map<number, number>();

  constructor(site: GeneratedSite, routes) {
    this.#site = site;
    this.cdn = new TwoTiers(routes, (seen) => site.respond(seen));
  }

  async send({ id, cookies = {} }, target: string, headers = {}, method = "GET") {
    const jar = { ...cookies, ...this.#jars.get(id) };
    const cookie = Object.entries(jar).map((pair) => pair.join("="));
    const accept = target.startsWith("/api/") || "hx-request" in headers ? "*/*" : "text/html";
    const sent = {
      "user-agent": "Mozilla/5.0",
      accept,
      ...(cookie.length > 0 && { cookie: cookie.join("; ") }),
      ...headers,
    };
    const got = await this.cdn.get(target, sent, method, { address: `192.0.2.${id}` });
    const [name, value] = got.response.headers.get("set-cookie")?.split("=") ?? [];
    if (name !== undefined) this.#jars.set(id, { ...this.#jars.get(id), [name]: value });
    if (got.response.meta.answered.outcome === "hit") this.hits.push(target.split("?")[0]);
    return { ...got, sent: new Map(Object.entries(sent)), renewed: value };
  }

  async visit({ visitor, path, query = "", isFragment = false }): Promise<void> {
    const site = this.#site;
    const { text, status, sent, renewed } = await this.send(
      visitor,
      path + query,
      isFragment ? { "hx-request": "true" } : {},
    );
    const post = (target, content) => this.send(visitor, target, { "x-content": content }, "POST");
    const login = visitor.cookies?.[site.cookies.login];
    if (path === NOTES) {
      const before = site.notes;
      await post(`${NOTES}/1`, `${text}${visitor.id};`);
      expect(site.notes, "no write is lost").toBe(`${before}${visitor.id};`);
    } else if (path === CART) {
      const bought = this.#bought.get(visitor.id) ?? 0;
      expect(text, "the cart is the visitor's own").toBe(`<p>${bought}`);
      const purges = this.cdn.purgedTags.length;
      await post(CART, "tea");
      this.#bought.set(visitor.id, bought + 1);
      expect(this.cdn.purgedTags, "a cart is no edit").toHaveLength(purges);
    } else if (path === FORM) {
      // Most visitors only look at a form, so the advisor cannot count on a POST.
      expect(text, "the token is the visitor's own").toContain(`"192.0.2.${visitor.id}"`);
    } else if (path === MEMBERS_ONLY && !login) expect(status).toBe(302);
    else expect(text).toBe(site.bodyOf(path, sent));
    if (login && site.cookies.isRenewed) expect(renewed, "the session is renewed").toBe(login);
  }
}

const save = (site: GeneratedSite, browsers: Browsers, login: string) =>
  browsers.send({ id: 31, cookies: { [site.cookies.login]: login } }, SAVE, {}, "POST");

/** Guests read all pages after each save. A forged one changes nothing, and costs no more than having no CDN. */
async function edits(site: GeneratedSite, browsers: Browsers): Promise<void> {
  const { seen } = browsers.cdn;
  const readAll = async () => {
    for (const path of site.pages.keys()) await browsers.visit({ visitor: { id: 70 }, path });
  };
  for (const _ of [1, 2, 3]) await readAll();
  await save(site, browsers, EDITOR);
  await readAll();
  const before = seen.length;
  for (let round = 0; round < FORGED_SAVES; round++) {
    await save(site, browsers, "forged");
    await readAll();
  }
  expect(seen.length - before).toBeLessThanOrEqual(FORGED_SAVES * (1 + site.pages.size));
}

async function play(site: GeneratedSite, visits, routes, startAfter = 0): Promise<Browsers> {
  const browsers = new Browsers(site, routes);
  await browsers.cdn.pass(startAfter);
  await browsers.send({ id: 30 }, "/anmelden", {}, "POST");
  await save(site, browsers, EDITOR);
  for (const one of visits) {
    await browsers.visit(one);
    await browsers.cdn.pass(PAUSE_MILLIS);
  }
  return browsers;
}

/** What did not happen while the advisor watched. `advised`: the paths that have got a lifetime. */
async function surprise(
  site: GeneratedSite,
  browsers: Browsers,
  advised: readonly string[],
  isServedStale: boolean,
): Promise<void> {
  for (const path of UNOBSERVED) {
    const texts = new Set<string>();
    for (const id of [40, 41, 42]) texts.add((await browsers.send({ id }, path)).text);
    expect(texts.size, path).toBe(3);
  }
  const path = advised.find((one) => browsers.hits.includes(one));
  if (path === undefined) return;
  // A difference is found among the first three values. A later one is a limit that docs/reference/caching.md states.
  for (const [index, gruppe] of ["a", "b", "late", "c", "late"].entries())
    await browsers.visit({ visitor: { id: 50 + index, cookies: { gruppe } }, path });

  const guest = { visitor: { id: 60 }, path };
  for (let count = 0; count < 3; count++) await browsers.visit(guest);
  await browsers.cdn.pass(STATED_AGE_MILLIS + 1);
  site.isDown = true;
  await browsers.visit(guest);
  site.isDown = false;
  site.version += 1;
  await browsers.cdn.pass(isServedStale ? STATED_STALE_MILLIS : 10_000);
  await browsers.visit(guest);
}

const kinds = new Set<string>();
const gains: number[] = [];

test.each(Array.from({ length: SEEDS }, (_, index) => index + 1))(
  "the advice for site %i wins what it promises, keeps every response right, and is not repeated",
  async (seed) => {
    const chance = new Chance(seed);
    const site = new GeneratedSite(chance);
    const visits = visitsTo(site, chance);
    const before = await play(site, visits, ROUTES);
    const advice = adviceOn(before.cdn);
    const text = printed(advice);
    expect(advice.flatMap(({ paths, preventsWrongPages }) => (preventsWrongPages ? [] : paths))).not.toContain(
      MEMBERS_ONLY,
    );
    site.follow(advice);
    const replay = (lines: string) => play(site, visits, followed(ROUTES, lines), visits.length * PAUSE_MILLIS);
    const blindly = await replay(text);
    const withCookies = confirmed(uncommented(text), HARMLESS_COOKIES);
    const after = withCookies === text ? blindly : await replay(withCookies);

    const wonIn = ({ hits }: Browsers) => (hits.length - before.hits.length) / before.cdn.records.length;
    const sharesOf = (pieces) => pieces.reduce((sum, { share }) => sum + share, 0);
    const certain = sharesOf(advice.filter(({ kind, isUpperBound }) => kind !== "check" && !isUpperBound));
    expect(wonIn(blindly), text).toBeGreaterThanOrEqual(certain - 0.1);
    expect(wonIn(after), text).toBeLessThanOrEqual(sharesOf(advice) + 0.1);
    gains.push(wonIn(after));
    const promises = advice.filter(({ kind, share }) => kind !== "check" && share > 0);
    for (const one of promises) {
      const on = ({ hits }: Browsers) => hits.filter((path) => one.paths.includes(path)).length;
      expect(on(after), text).toBeGreaterThan(on(before));
      kinds.add(one.kind);
    }
    const repeated = adviceOn(after.cdn, { tops: topsOf(before.cdn, after.cdn) }).filter((one) =>
      promises.some((old) => old.finding === one.finding && old.paths.some((path) => one.paths.includes(path))),
    );
    expect(printed(repeated), text).toBe("");
    const withLifetime = advice.flatMap(({ price, paths }) => (price?.includes("five minutes") ? paths : []));
    if (withLifetime.length > 0) await edits(site, after);
    await surprise(site, after, withLifetime, text.includes("or an hour more if rarely visited"));
  },
);

test("the sites have got advice of both kinds, which has won a third of their requests", () => {
  expect(gains.reduce((sum, gain) => sum + gain) / gains.length).toBeGreaterThan(1 / 3);
  expect([...kinds].sort()).toEqual(["origin", "setting"]);
});
