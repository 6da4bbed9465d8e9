// Generates sites whose visitors combine ranges, the five conditions and encodings, on public and private URLs. Each
// URL begins cold and gets several requests, so they meet a scout, a fill, a pass and a hit. Validators and privacy
// take turns, so that any `DOWNLOAD_CYCLE` seeds in a row have every combination. checks/responses.ts evaluates the
// responses.

import { fetchHeaders } from "../../fixtures/browser-headers.ts";
import { type Chance, Chances } from "../../sim/chance.ts";
import type { HeaderRecord, Request } from "../messages.ts";
import { NO_INPUT, nothing } from "./input.ts";
import { memoryAt, respond } from "./respond.ts";
import type { Step, Visit } from "./script.ts";
import { type Site, siteOf } from "./site.ts";

const VALIDATORS = ["strong", "weak", "date", "none"] as const;
export const DOWNLOAD_CYCLE = 2 * VALIDATORS.length;

const TYPES = { csv: "text/csv", json: "application/json", html: "text/html", zip: "application/zip" };
const ENCODINGS = ["identity", "gzip", "gzip, deflate, br, zstd"];
const [URLS, ROUNDS] = [3, 6];
const DAY_MILLIS = 86_400_000;

/** The same seed always gives the same site. Its route and its server's habits are those of that seed's ordinary site. */
export function downloadSiteOf(seed: number): Site {
  const chance = new Chances(seed).of("download");
  const [ending, type] = chance.pick(Object.entries(TYPES));
  return {
    ...siteOf(seed),
    isDownload: true,
    story: chance.pick(["steady", "purged", "purged", "expired"]),
    resource: { file: `report.${ending}`, type, isEmbedded: false, browserHeaders: fetchHeaders },
    targets: Array.from({ length: URLS }, (_, index) => `/${index}/report.${ending}`),
    hasCanonicalTarget: false,
    input: NO_INPUT,
    declaration: seed % 2 === 0 ? "silent" : "private",
    validator: VALIDATORS[Math.floor(seed / 2) % VALIDATORS.length] ?? "none",
    status: 200,
    sharedControl: chance.pick(["max-age=3600", "public, s-maxage=3600", "public, no-cache"]),
    hasNonce: false,
    framing: chance.is(0.2) ? "chunks" : "length",
    bodyBytes: chance.pick([400, 3000, 70_000]),
    delayMillis: chance.pick([0, 0, 20]),
    extra: "none",
    idleCookies: [],
  };
}

/** In each round, every URL gets one visitor, or sometimes three at once. */
export function downloadScriptOf(site: Site): Step[] {
  const chance = new Chances(site.seed).of("download script");
  const steps: Step[] = [];
  let edition = 0;
  for (let round = 1; round <= ROUNDS; round++) {
    const numbers = chance.is(0.2) ? [1, 2, 3] : [chance.between(1, 3)];
    const visits = site.targets.flatMap((target) =>
      numbers.map((number) => visitOf(site, { target, number, edition }, chance)),
    );
    steps.push({ kind: "visits", visits });
    if (round !== ROUNDS - 2 || site.story === "steady") continue;
    steps.push(site.story === "purged" ? { kind: "purge", scope: "host" } : { kind: "expire" });
    if (site.isEdited) edition += 1;
  }
  return steps;
}

function visitOf(
  site: Site,
  { target, number, edition }: { readonly target: string; readonly number: number; readonly edition: number },
  chance: Chance,
): Visit {
  const client = number === 1 ? "curl" : "new browser";
  const own = client === "curl" ? { "user-agent": "curl/8.14.1", accept: "*/*" } : site.resource.browserHeaders();
  const headers = { ...own, "accept-encoding": chance.pick(ENCODINGS) };
  const from = { address: `127.0.0.1${number}`, country: number === 3 ? "JP" : "DE" };
  const plain: Request = { ...from, method: chance.is(0.1) ? "HEAD" : "GET", target, headers };
  const current = respond(site, plain, memoryAt(edition, 0)).headers;
  const outdated = respond(site, plain, memoryAt(edition - 1, 0)).headers;
  const added = { ...rangeOf(site, chance), ...conditionsOf(current, outdated, chance) };
  // If the origin compresses, a cache may send a range of the compressed bytes, which the client cannot decode.
  const encoding = "range" in added && site.encodings.length > 0 ? { "accept-encoding": "identity" } : {};
  return {
    visitor: { ...from, number, client, trait: nothing(), idleCookies: [], target, headers },
    request: { ...plain, headers: { ...headers, ...added, ...encoding } },
  };
}

function rangeOf({ bodyBytes }: Site, chance: Chance): HeaderRecord {
  const first = chance.between(0, bodyBytes - 100);
  const inside = [`${first}-${first + 99}`, "0-0", "0-", `${first}-`, `${first}-${2 * bodyBytes}`, "-50"];
  return chance.is(0.6) ? { range: `bytes=${chance.pick([...inside, `${bodyBytes}-`, `${bodyBytes}-`])}` } : {};
}

/** Each condition is absent, true or false, whether or not the origin sends its kind of validator. */
function conditionsOf(current: HeaderRecord, outdated: HeaderRecord, chance: Chance): HeaderRecord {
  const [tag = '"unknown"', oldTag = '"old"'] = [current.etag, outdated.etag];
  const tags = [tag, tag, oldTag, `W/${tag.replace("W/", "")}`];
  const lists = [...tags, `${oldTag}, ${tag}`, "*"];
  const modifiedAt = Date.parse(current["last-modified"] ?? "2024-01-01");
  const dates = [-1, 0, 0, 1].map((days) => new Date(modifiedAt + days * DAY_MILLIS).toUTCString());
  const values = {
    "if-match": lists,
    "if-none-match": lists,
    "if-modified-since": dates,
    "if-unmodified-since": dates,
    "if-range": [...tags, ...dates],
  };
  const chosen = Object.entries(values).filter(() => chance.is(0.25));
  return Object.fromEntries(chosen.map(([name, possible]) => [name, chance.pick(possible)]));
}
