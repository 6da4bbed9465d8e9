// The differential test can fail: caches with known faults, in this process, must each be caught by the right check.

import { describe, expect, test } from "vitest";
import { differenceIn } from "./checks/answers.ts";
import { failuresIn } from "./checks/failures.ts";
import { isPlain, loadFaultsOf } from "./checks/load.ts";
import { isPrivate, type Request, type Response } from "./messages.ts";
import { Origin } from "./origin.ts";
import { originsOf, play, type Run } from "./play.ts";
import { scriptOf } from "./sites/script.ts";
import { siteOf } from "./sites/site.ts";

const SITES = 200;

/** A cache for one site. A purge empties its store. */
type Policy = (request: Request, origin: Origin, store: Map<string, Response>) => Response;

function runsWith(policy: Policy): Promise<Run[]> {
  const origins = originsOf(1, SITES);
  const stores = new Map([...origins.keys()].map((seed) => [seed, new Map<string, Response>()]));
  return play(origins, {
    send: async ({ seed }, request) =>
      policy(request, origins.get(seed) as Origin, stores.get(seed) as Map<string, Response>),
    purge: async ({ seed }) => stores.get(seed)?.clear(),
  });
}

const forwarding: Policy = (request, origin) => origin.answer(request);

/** Stores every success with a lifetime under its target. */
const naive: Policy = (request, origin, store) => {
  if (request.method !== "GET") return origin.answer(request);
  const response = store.get(request.target) ?? origin.answer(request);
  if (response.status === 200 && !isPrivate(response)) store.set(request.target, response);
  return response;
};

/** Forwards every request, and changes its response. */
const changing =
  (change: (response: Response) => Partial<Response>): Policy =>
  (request, origin) => {
    const response = origin.answer(request);
    return { ...response, ...change(response) };
  };

const replacing = (name: string, value: string): Policy =>
  changing(({ fields }) => (name in fields ? { fields: { ...fields, [name]: value } } : {}));

const differencesIn = (runs: readonly Run[]): string[] =>
  runs.flatMap(({ site, exchanges }) =>
    exchanges.flatMap((exchange) => differenceIn(site, exchange) ?? []).map(({ kind, detail }) => `${kind}: ${detail}`),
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
    const faulty = runs.filter((run) => loadFaultsOf(run).length > 0).map(({ site }) => site);
    expect(faulty.filter(isPlain).length).toBeGreaterThan(20);
    expect(faulty.filter(({ declaration, story }) => declaration === "private" || story === "failing")).toEqual([]);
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

  test("is excused only for the scripts, styles and images of sites with members", async () => {
    const excused = (await runsWith(naive)).filter((run) => differencesIn([run]).some((one) => /^excepted/.test(one)));
    const classes = excused.map(({ site }) => `${site.declaration} ${site.resource.isEmbedded}`);
    expect(new Set(classes)).toEqual(new Set(["members true"]));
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
  ["answers 304 without a condition", changing(() => ({ status: 304, body: "" })), /^wrong: status is "304"/],
  [
    "drops a login's cookie",
    changing(({ fields: { "set-cookie": _, ...fields } }) => ({ fields })),
    /own cookie is missing/,
  ],
  [
    "respells the URL",
    (request, origin) => origin.answer({ ...request, target: request.target.replace("%7E", "~") }),
    /^wrong: /,
  ],
  ["ignores purges", (request, origin) => new Origin(origin.site).answer(request), /"edition 0 .*", not "edition 1/],
])("a proxy that %s is caught", async (_, policy, difference) => {
  expect(differencesIn(await runsWith(policy))).toContainEqual(expect.stringMatching(difference));
});

describe("a proxy with right answers", () => {
  const twice: Policy = (request, origin) => {
    const response = origin.answer(request);
    origin.answer(request);
    return response;
  };

  test("is caught if it repeats a private request", async () => {
    expect((await runsWith(twice)).flatMap(loadFaultsOf)).toContainEqual(expect.stringContaining("request 2 times"));
  });

  test("is caught if it repeats requests to a failing origin", async () => {
    const failing = (await runsWith(twice)).filter(({ site }) => site.story === "failing");
    expect(new Set(failing.map((run) => loadFaultsOf(run).length))).toEqual(new Set([1]));
  });

  test("is caught if it withholds a field from a private request", async () => {
    const runs = await runsWith(({ fields: { "sec-fetch-dest": _, ...fields }, ...request }, origin) =>
      origin.answer({ ...request, fields }),
    );
    expect(runs.flatMap(loadFaultsOf)).toContainEqual(expect.stringContaining("sec-fetch-dest was changed"));
  });
});
