// The differential test can fail: caches with known bugs, in this process, must each be caught by the right check.

import { describe, expect, test } from "vitest";
import { failuresIn } from "./checks/failures.ts";
import { hitProblemsOf, isPlain } from "./checks/hits.ts";
import { needsHeader } from "./checks/limits.ts";
import { loadProblemsOf } from "./checks/load.ts";
import { differenceIn } from "./checks/responses.ts";
import { isPrivate, type Request, type Response } from "./messages.ts";
import { Origin } from "./origin.ts";
import { originsOf, play, type Run, seedsFrom } from "./play.ts";
import { API_CYCLE, apiSiteOf } from "./sites/apis.ts";
import { APP_CYCLE, appSiteOf } from "./sites/apps.ts";
import { DOWNLOAD_CYCLE, downloadSiteOf } from "./sites/downloads.ts";
import { ROBOT_CYCLE, robotSiteOf } from "./sites/robots.ts";
import { withoutCampaign } from "./sites/routes.ts";
import { scriptOf } from "./sites/script.ts";
import { SELECTION_CYCLE, selectingSiteOf } from "./sites/selections.ts";
import { serve } from "./sites/serve.ts";
import { expectsEveryRequest, type Site, siteOf } from "./sites/site.ts";

const SITES = 200;

/** A cache for one site. A purge or an expiry empties its store. */
type Policy = (request: Request, origin: Origin, store: Map<string, Response>) => Response;

const runsWith = (policy: Policy, sites = SITES): Promise<Run[]> => runsAt(seedsFrom(1, sites).map(siteOf), policy);

function runsAt(sites: readonly Site[], policy: Policy): Promise<Run[]> {
  const origins = originsOf(sites);
  const stores = new Map([...origins.keys()].map((seed) => [seed, new Map<string, Response>()]));
  return play(origins, {
    send: async ({ seed }, request) =>
      policy(request, origins.get(seed) as Origin, stores.get(seed) as Map<string, Response>),
    purge: async ({ seed }) => stores.get(seed)?.clear(),
    expire: async ({ seed }) => stores.get(seed)?.clear(),
  });
}

const forwarding: Policy = (request, origin) => origin.respond(request);

/** Stores every success with a lifetime under its target. */
const naive: Policy = (request, origin, store) => {
  if (request.method !== "GET") return origin.respond(request);
  const response = store.get(request.target) ?? origin.respond(request);
  if (response.status === 200 && !isPrivate(response)) store.set(request.target, response);
  return response;
};

const anonymous = ({ target }: Request): Request => ({ method: "GET", target, headers: {} });

/** Serves everybody the response to an anonymous request. */
const stripping: Policy = (request, origin) => origin.respond(request.method === "GET" ? anonymous(request) : request);

/** Forwards every request, and follows the first ones for each cacheable URL with a fill, until the store is emptied. */
const filling =
  (times: number): Policy =>
  (request, origin, store) => {
    const response = origin.respond(request);
    const { route, story } = origin.site;
    const names = Array.from({ length: times }, (_, time) => `${time} ${withoutCampaign(request.target)}`);
    const name = names.find((one) => !store.has(one));
    const mayFill =
      route !== "bypass" && story !== "failing" && !expectsEveryRequest(origin.site) && !isPrivate(response);
    if (mayFill && name !== undefined) store.set(name, origin.respond(anonymous(request)));
    return response;
  };

/** The sites at which a URL has cost more than its visits and fills. */
const overloadedIn = (runs: readonly Run[]): Site[] =>
  runs.filter((run) => loadProblemsOf(run).some((problem) => /^\d+ visits of/.test(problem))).map(({ site }) => site);

/** Forwards every request, and changes its response. */
const changing =
  (change: (response: Response) => Partial<Response>): Policy =>
  (request, origin) => {
    const response = origin.respond(request);
    return { ...response, ...change(response) };
  };

const replacing = (name: string, value: string): Policy =>
  changing(({ headers }) => (name in headers ? { headers: { ...headers, [name]: value } } : {}));

const differencesIn = (runs: readonly Run[]): string[] =>
  runs.flatMap((run) =>
    run.exchanges
      .flatMap((exchange) => differenceIn(run, exchange) ?? [])
      .map(({ kind, limit, detail }) => `${limit ?? kind}: ${detail}`),
  );

test("a seed determines a site's requests", () => {
  const requestsOf = (seed: number): string => JSON.stringify(scriptOf(siteOf(seed)));
  expect(requestsOf(7)).toBe(requestsOf(7));
  expect(requestsOf(7)).not.toBe(requestsOf(8));
});

describe("a proxy that stores nothing", () => {
  test("is right everywhere", async () => {
    expect(differencesIn(await runsWith(forwarding))).toEqual([]);
  });

  test("costs too many requests for plain content, but not for private or failing sites", async () => {
    const runs = await runsWith(forwarding);
    const failing = runs.filter((run) => loadProblemsOf(run).length > 0).map(({ site }) => site);
    expect(failing.filter(isPlain).length).toBeGreaterThan(20);
    expect(failing.filter(({ declaration, story }) => declaration === "private" || story === "failing")).toEqual([]);
  });

  test.each(["members", "vary"])(
    "costs too many requests for the guests of sites that declare %s",
    async (declared) => {
      const runs = (await runsWith(forwarding)).filter(({ site }) => site.declaration === declared);
      expect(runs.filter((run) => hitProblemsOf(run).length > 0).length).toBeGreaterThan(3);
    },
  );

  test("never costs more than the visits", async () => {
    expect(overloadedIn(await runsWith(forwarding))).toEqual([]);
  });
});

describe("a proxy that forwards everything and also fills", () => {
  test("may fill each new URL once, but not again after an expiry or a needless purge", async () => {
    const overloaded = overloadedIn(await runsWith(filling(1)));
    const stories = overloaded.map(({ story, isEdited }) => (story === "purged" && !isEdited ? "needless" : story));
    expect(new Set(stories)).toEqual(new Set(["expired", "needless"]));
  });

  test.each(["vary", "members", "silent"])("may not fill twice at sites that declare %s", async (declared) => {
    const overloaded = overloadedIn(await runsWith(filling(2))).filter(({ story }) => story === "steady");
    expect(overloaded.map(({ declaration }) => declaration)).toContain(declared);
  });

  test("may repeat a failed fill once, but not twice", async () => {
    const isSimple = ({ story, targets }: Site) => story === "stumbling" && targets.length === 1;
    expect(overloadedIn(await runsWith(filling(2))).filter(isSimple)).toEqual([]);
    expect(overloadedIn(await runsWith(filling(3))).filter(isSimple)).not.toEqual([]);
  });
});

describe("a cache whose two regions each begin anew after a login form", () => {
  /** A region forwards its first guest, follows that with a fill, and serves the fill to the other guests. */
  const regional: Policy = (request, origin, store) => {
    if (request.method === "POST") store.clear();
    if (request.method === "POST" || /_shop_key/.test(request.headers.cookie ?? "")) return origin.respond(request);
    const key = `${request.country === "JP"}`;
    if (store.has(key)) return serve(request, store.get(key) as Response);
    const own = origin.respond(request);
    store.set(key, origin.respond(anonymous(request)));
    return own;
  };
  // Without `Vary: Cookie`, guests with analytics cookies can share the page too.
  const site: Site = { ...siteOf(55), declaration: "silent" };

  test("stays within the bounds if the form redirects to the page", async () => {
    expect([site.input.name, site.targets]).toEqual(["login cookie _shop_key, set by a form", ["/"]]);
    expect((await runsAt([site], regional)).flatMap(loadProblemsOf)).toEqual([]);
  });

  test("costs too many requests for a page that the form does not clear", async () => {
    const problems = (await runsAt([{ ...site, targets: ["/news"] }], regional)).flatMap(loadProblemsOf);
    expect(problems).toEqual([expect.stringMatching(/^9 guests' visits of \/news .* cost 10 origin requests/)]);
  });
});

describe("a cache whose first fill goes out beside a member's request", () => {
  /** At this site a guest with br comes first, and then a member with gzip. All guests accept br. */
  const site = siteOf(61);
  const fillingFirstIn =
    (encoding: string): Policy =>
    (request, origin, store) => {
      const fillIn = (accepted: string): Response => {
        const fill = { ...anonymous(request), headers: { "accept-encoding": accepted } };
        const response = store.get(accepted) ?? origin.respond(fill);
        store.set(accepted, response);
        return response;
      };
      if (origin.arrivals.length === 0) return origin.respond(request);
      if (request.headers.authorization === undefined) return serve(request, fillIn("br"));
      if (store.size === 0) fillIn(encoding);
      return origin.respond(request);
    };
  const problemsWith = async (policy: Policy) => (await runsAt([site], policy)).flatMap(hitProblemsOf);

  test("may send it in that member's encoding, which no guest uses", async () => {
    expect(await problemsWith(fillingFirstIn("gzip"))).toEqual([]);
  });

  test("may not send it in a third encoding", async () => {
    expect(await problemsWith(fillingFirstIn("identity"))).toEqual([expect.stringMatching(/cost 3 .* may cost 2$/)]);
  });
});

describe("a proxy that gives everybody the anonymous response", () => {
  test("is excused for a needed header only with a lifetime, and where no strong tag shows the difference", async () => {
    const scouting: Policy = (request, origin, store) => {
      const isFirst = !origin.arrivals.some(({ target }) => target === request.target);
      return isFirst ? origin.respond(request) : stripping(request, origin, store);
    };
    const all = (await runsWith(scouting, 2000)).filter(({ site }) => needsHeader(site) && site.refusal === 200);
    const validatorsWith = (difference: RegExp, runs = all.filter(({ site }) => !expectsEveryRequest(site))) =>
      new Set(runs.filter((run) => differencesIn([run]).some((one) => difference.test(one))).map(validatorOf));
    const validatorOf = ({ site }: Run) => site.validator;
    expect(validatorsWith(/^wrong: first line .* for robots/)).toEqual(new Set(["strong"]));
    expect([...validatorsWith(/^needed-field/)]).toEqual(expect.arrayContaining(["weak", "reused", "date", "none"]));
    const neverFresh = all.filter(({ site }) => expectsEveryRequest(site));
    expect(validatorsWith(/^wrong: first line .* for robots/, neverFresh)).toContain("date");
    expect(validatorsWith(/^needed-field/, neverFresh)).toEqual(new Set());
  });

  test("is excused for a member's page only after three invalid logins", async () => {
    const runs = (await runsWith(stripping)).filter(({ site }) => site.declaration === "members");
    const excused = runs.filter((run) => differencesIn([run]).some((one) => /^three-values/.test(one)));
    const loginsIn = ({ exchanges }: Run) =>
      new Set(exchanges.map(({ visitor }) => visitor).filter(({ trait }) => Object.keys(trait.headers).length > 0))
        .size;
    expect(excused.length).toBeLessThan(runs.length / 10);
    for (const run of excused) expect(loginsIn(run)).toBeGreaterThan(3);
  });

  test("is never excused for a member who has logged in through it, except at scripts, styles and images", async () => {
    const limits = (await runsWith(stripping, 1000)).flatMap((run) =>
      run.exchanges.filter(({ visitor }) => visitor.trait.login).flatMap((one) => differenceIn(run, one)?.limit ?? []),
    );
    expect(new Set(limits)).toEqual(new Set(["asset"]));
  });
});

describe("a cache that knows only URLs", () => {
  test.each(["vary", "members", "silent"])("is wrong at sites with the declaration %s", async (declaration) => {
    const runs = (await runsWith(naive)).filter(({ site }) => site.declaration === declaration);
    expect(differencesIn(runs)).toContainEqual(expect.stringMatching(/^wrong: /));
  });

  test.each(["set-cookie", "x-served-for"])("hands on another visitor's %s", async (name) => {
    expect(differencesIn(await runsWith(naive))).toContainEqual(expect.stringContaining(`foreign: ${name}`));
  });

  test("is excused for scripts, styles and images only at sites without Vary", async () => {
    const excused = (await runsWith(naive)).filter((run) => differencesIn([run]).some((one) => /^asset/.test(one)));
    const classes = excused.map(({ site }) => `${site.declaration} ${site.resource.isEmbedded}`);
    expect(new Set(classes)).toEqual(new Set(["members true", "silent true"]));
  });

  test("is wrong if one strong tag stands for several bodies", async () => {
    const runs = (await runsWith(naive)).filter(({ site }) => site.validator === "reused");
    expect(differencesIn(runs)).toContainEqual(expect.stringMatching(/^wrong: first line/));
  });

  test("is reported with the site, its requests and the command that repeats it", async () => {
    const [failure] = failuresIn(await runsWith(naive), "naive");
    expect(failure).toMatch(/^seed (\d+): input=.*\n {2}step 0.* -> \d{3}[\s\S]*--seed \1 --sites 1 --only naive$/);
  });
});

test.each<[string, Policy, RegExp]>([
  ["changes a status", changing(({ status }) => ({ status: status === 410 ? 404 : status })), /^wrong: status/],
  ["changes the media type", replacing("content-type", "text/plain"), /^wrong: media type/],
  ["changes a redirect", replacing("location", "/elsewhere"), /^wrong: location/],
  ["truncates a body", changing(({ body }) => ({ body: body.slice(0, 2000) })), /^wrong: length/],
  ["returns 304 without a condition", changing(() => ({ status: 304, body: "" })), /^wrong: status is "304"/],
  [
    "drops a login's cookie",
    changing(({ headers: { "set-cookie": _, ...headers } }) => ({ headers })),
    /own cookie is missing/,
  ],
  [
    "drops a new guest's cookie",
    changing(({ headers: { "set-cookie": _, ...headers } }) => ({ headers })),
    /^cookieless: /,
  ],
  [
    "respells the URL",
    (request, origin) => origin.respond({ ...request, target: request.target.replace("%7E", "~") }),
    /^wrong: /,
  ],
  [
    "ignores purges and expiry",
    (request, origin) => new Origin(origin.site).respond(request),
    /"edition 0 .*", not "edition 1/,
  ],
])("a proxy that %s is caught", async (_, policy, difference) => {
  expect(differencesIn(await runsWith(policy))).toContainEqual(expect.stringMatching(difference));
});

describe("a proxy with right responses", () => {
  const twice: Policy = (request, origin) => {
    const response = origin.respond(request);
    origin.respond(request);
    return response;
  };

  test("is caught if it repeats a private request", async () => {
    expect((await runsWith(twice)).flatMap(loadProblemsOf)).toContainEqual(expect.stringContaining("request 2 times"));
  });

  test("is caught if it repeats requests to a failing origin", async () => {
    const failing = (await runsWith(twice)).filter(({ site }) => site.story === "failing");
    expect(new Set(failing.map((run) => loadProblemsOf(run).length > 0))).toEqual(new Set([true]));
  });

  test("is caught if it withholds a header from a private request", async () => {
    const runs = await runsWith(({ headers: { "sec-fetch-dest": _, ...headers }, ...request }, origin) =>
      origin.respond({ ...request, headers }),
    );
    expect(runs.flatMap(loadProblemsOf)).toContainEqual(expect.stringContaining("sec-fetch-dest was changed"));
  });
});

describe("at sites that select by the browser, a test group or a login", () => {
  const SELECTING = seedsFrom(1, 2 * SELECTION_CYCLE).map(selectingSiteOf);
  const kindsOf = (sites: readonly Site[]) =>
    new Set(sites.map(({ input, resource, sharedControl }) => `${input.name}, ${resource.file}, ${sharedControl}`));

  test("a proxy that stores nothing is right, but costs too much for browsers' variants and guests' files", async () => {
    const runs = await runsAt(SELECTING, forwarding);
    expect(differencesIn(runs)).toEqual([]);
    const costly = runs.filter((run) => hitProblemsOf(run).length > 0).map(({ site }) => site.input.header);
    expect(costly).toEqual(expect.arrayContaining(["user-agent", "cookie", "authorization"]));
  });

  test("the anonymous response is wrong at every kind of them", async () => {
    const isWrong = (run: Run) => differencesIn([run]).some((one) => one.startsWith("wrong"));
    const wrong = (await runsAt(SELECTING, stripping)).filter(isWrong).map(({ site }) => site);
    expect(kindsOf(wrong)).toEqual(kindsOf(SELECTING));
    expect(kindsOf(wrong).size).toBe(SELECTION_CYCLE);
  });

  test("an origin that is never fresh may get each visitor's request, but no fill beside it", async () => {
    const sites = SELECTING.filter(expectsEveryRequest);
    expect(failuresIn(await runsAt(sites, forwarding), "forwarding")).toEqual([]);
    const fillingOnce: Policy = (request, origin) => {
      if (origin.arrivals.length === 1) origin.respond(anonymous(request));
      return origin.respond(request);
    };
    expect(overloadedIn(await runsAt(sites, fillingOnce))).toEqual(sites);
  });
});

describe("at an app", () => {
  const APPS = seedsFrom(1, APP_CYCLE).map(appSiteOf);
  const filesIn = (targets: readonly string[]) => new Set(targets.map((target) => target.replace(/.*\//, "/")));
  const wrongWith = async (policy: Policy) =>
    filesIn(
      (await runsAt(APPS, policy)).flatMap((run) =>
        run.exchanges.filter((one) => differenceIn(run, one)?.kind === "wrong").map(({ request }) => request.target),
      ),
    );
  const costlyWith = async (policy: Policy) =>
    filesIn((await runsAt(APPS, policy)).flatMap(loadProblemsOf).flatMap((problem) => problem.match(/\/\S*/) ?? []));
  const PERSONAL = ["/start", "/chart.js", "/form", "/captcha.png", "/settings.js", "/code.png", "/avatar.png"];

  test("a proxy that stores nothing is right, but costs too much for the first page and the static files", async () => {
    expect(differencesIn(await runsAt(APPS, forwarding))).toEqual([]);
    expect(await costlyWith(forwarding)).toEqual(new Set(["/", "/widget.js", "/icon.png", "/logo.png"]));
  });

  test("the first guest's response is wrong for others if it is personal or stamped", async () => {
    expect(await wrongWith(naive)).toEqual(new Set([...PERSONAL, "/paper.pdf"]));
  });

  test("the anonymous response is wrong if it is personal or a header selects the file", async () => {
    expect(await wrongWith(stripping)).toEqual(new Set([...PERSONAL, "/photo.png", "/banner.png"]));
  });

  test("a fill before the guest's request spends a link that works once", async () => {
    const fillingFirst: Policy = (request, origin) => {
      origin.respond(anonymous(request));
      return origin.respond(request);
    };
    expect(await wrongWith(fillingFirst)).toEqual(new Set(["/confirm", "/book.zip"]));
  });

  test("a fill after the guest's request costs too much for such a link", async () => {
    expect(await costlyWith(filling(1))).toContain("/confirm");
  });

  test("a captcha with a tag may cost a second fill only in a crowd, and never a third", async () => {
    const excessesWith = async (fills: number) =>
      (await runsAt(APPS, filling(fills))).flatMap((run) => {
        const steps = run.exchanges
          .filter(({ request }) => request.target.endsWith("/code.png"))
          .map(({ step }) => step);
        if (!loadProblemsOf(run).some((problem) => problem.includes("/code.png"))) return [];
        return new Set(steps).size === 1 ? "crowd" : "in turn";
      });
    expect(new Set(await excessesWith(2))).toEqual(new Set(["in turn"]));
    expect(new Set(await excessesWith(3))).toEqual(new Set(["in turn", "crowd"]));
  });
});

describe("the origin's load", () => {
  /** Fetches everything for a HEAD or a range, and keeps nothing. */
  const widening: Policy = (request, origin) => {
    const { range: _, ...headers } = request.headers;
    const method = request.method === "HEAD" ? "GET" : request.method;
    return serve(request, origin.respond({ ...request, method, headers }));
  };
  const ROBOTS = seedsFrom(1, ROBOT_CYCLE).map(robotSiteOf);
  const exceeding = (runs: readonly Run[], unit: string): Site[] =>
    runs
      .filter((run) => loadProblemsOf(run).some((problem) => problem.includes(` ${unit}, but`)))
      .map(({ site }) => site);

  test("has too many bytes if parts are fetched whole, although no request is added", async () => {
    const runs = await runsWith(widening);
    expect(overloadedIn(runs)).toEqual([]);
    expect(exceeding(runs, "bytes").length).toBeGreaterThan(10);
    expect(exceeding(await runsWith(forwarding), "bytes")).toEqual([]);
  });

  test("has too many bytes for every monitor and reader of ranges behind that proxy", async () => {
    const runs = await runsAt(ROBOTS, widening);
    expect(exceeding(runs, "bytes")).toEqual(ROBOTS.filter(({ robot }) => robot !== "crawler"));
  });

  test("has too many requests if each of a crawler's pages is filled", async () => {
    const crawled = ROBOTS.filter(({ robot }) => robot === "crawler");
    expect(exceeding(await runsAt(crawled, filling(1)), "requests")).toHaveLength(4);
    expect(exceeding(await runsAt(crawled, forwarding), "requests")).toEqual([]);
  });

  test("has too many requests if monitors and readers of ranges get no hits", async () => {
    const excessive = exceeding(await runsAt(ROBOTS, forwarding), "requests");
    const kinds = excessive.map(({ robot, validator }) => (robot === "ranges" ? validator : robot));
    expect(new Set(kinds)).toEqual(new Set(["monitor", "strong", "weak", "changing-weak", "date", "none"]));
  });
});

describe("APIs", () => {
  const runsOf = (policy: Policy) => runsAt(seedsFrom(0, API_CYCLE).map(apiSiteOf), policy);
  const kindsOf = (runs: readonly Run[]) => [...new Set(runs.map(({ site }) => site.api?.kind))];
  const isWrong = (run: Run) => run.exchanges.some((exchange) => differenceIn(run, exchange)?.kind === "wrong");

  test("without a cache, all responses are right, and hits are missing", async () => {
    const runs = await runsOf(forwarding);
    expect(kindsOf(runs.filter(isWrong))).toEqual([]);
    expect(kindsOf(runs.filter((run) => loadProblemsOf(run).length > 0))).toEqual(["writes", "keys"]);
  });

  const weakening: Policy = (request, origin) => {
    const response = origin.respond(request);
    return { ...response, headers: { ...response.headers, etag: response.headers.etag?.replace(/^"/, 'W/"') ?? "" } };
  };
  test.each<[string, Policy, string[]]>([
    ["weakens tags", weakening, ["writes"]],
    ["ignores writes and keys", naive, ["writes", "keys"]],
    ["hides addresses", (request, origin) => origin.respond({ ...request, address: undefined }), ["limits"]],
  ])("a cache that %s gives wrong responses", async (_, policy, kinds) => {
    expect(kindsOf((await runsOf(policy)).filter(isWrong))).toEqual(kinds);
  });
});

describe("downloads", () => {
  const failuresOf = async (policy: Policy) =>
    failuresIn(await runsAt(seedsFrom(101, DOWNLOAD_CYCLE).map(downloadSiteOf), policy), "none");

  test("without a cache, all responses are right", async () => {
    expect(await failuresOf(forwarding)).toEqual([]);
  });

  test.each(["range", "if-match", "if-none-match", "if-modified-since", "if-unmodified-since", "if-range"])(
    "a cache whose hits ignore %s gives wrong responses",
    async (name) => {
      const ignoring: Policy = (request, origin) => {
        const { [name]: _ignored, ...headers } = request.headers;
        const response = origin.respond({ ...request, headers });
        return { ...response, headers: { ...response.headers, "cache-status": "cache;hit" } };
      };
      expect(await failuresOf(ignoring)).not.toEqual([]);
    },
  );
});
