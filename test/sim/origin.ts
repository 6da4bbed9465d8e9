// The origin: a few objects, each with a version that grows when it is published. The body of a response identifies its
// fetch. A fetch reads the version when its request arrives, sends the head later and the body in pieces, and may break
// off. Every fetch is recorded, so that the checks can compare released responses with fetches.

import type { Body, ByteSource } from "../../edge/body/source.ts";
import { HeadersList } from "../../edge/http/headers-list.ts";
import type { BeginDigest } from "../../edge/sharing/content.ts";
import type { Chance } from "./chance.ts";
import { isOverQuota, OF_MERIDIAN, type Selector } from "./customers.ts";
import { encodingOf } from "./encodings.ts";
import type { Scheduler } from "./scheduler.ts";
import { type HttpRequest, hasCookie, MEMBER, unkeyedInputOf } from "./visitors.ts";

export const SITE = "site.test";
/** The host to which a version moves the origin. */
export const MOVED_HOST = "moved.test";
/** The name of the server that takes writes. Most plans have no other. */
export const PRIMARY = "shop";

/**
 * The kind of an object. `tagged`: with an ETag; `dated`: with a Last-Modified that never changes, so that a condition
 * cannot tell two versions apart; `brief`: fresh for a second, then stale but usable; `varied`: by Accept-Language;
 * `private`: for one client only; `fickle`: every second version is private; `missing`: every second version is a 404;
 * `failing`: sometimes an error; `guest`: the same for all, but it sets a cookie that a request lacks; `members`:
 * private for those who are logged in; `by-cookie`: it depends on the guest cookie, and says so in `Vary`;
 * `by-customer`: it depends on the plan's `selector`; `public-by-customer`: the same, but public, and without a validator
 * that tells its variants apart; `metered`: by customer, and one of them and anonymous callers get errors; `throttled`: the same for all, but
 * one address gets errors that have no `Vary`; `club`: private for the visitor `member`; `picky`: a cacheable 404 for
 * requests without Accept-Language, and no `Vary`; `file`: immutable, and the same in every language;
 * `immutable-page`: HTML that claims the same; `page`: HTML with the route's `PAGE_TTL`;
 * `article`: HTML that editors change. `SHOPS` has the other kinds.
 */
export type ObjectKind =
  | "tagged"
  | "dated"
  | "brief"
  | "varied"
  | "private"
  | "fickle"
  | "missing"
  | "failing"
  | "guest"
  | "members"
  | "by-cookie"
  | "by-customer"
  | "public-by-customer"
  | "metered"
  | "throttled"
  | "club"
  | "picky"
  | "file"
  | "immutable-page"
  | "page"
  | "article"
  | (typeof SHOPS)[number];

/**
 * HTML without a validator, of which the visitor `member` gets another version that is cacheable too. `shop`: only the
 * content shows that; `declared-shop`: it has `Vary: Cookie`; `nonce-shop`: no two bodies are equal, and each is fresh for two
 * seconds; `opaque-shop`: no body can be digested.
 */
const SHOPS = ["shop", "declared-shop", "nonce-shop", "opaque-shop"] as const;
const isShop = (kind: ObjectKind): boolean => SHOPS.some((shop) => shop === kind);

/** The window is longer than clocks differ, so a page that has lost its age is noticed. */
export const PAGE_TTL = { pageSeconds: 1, pageStaleSeconds: 10 } as const;

/** One request that reached the origin, or was sent to it. */
export interface Fetch {
  readonly id: number;
  readonly object: number;
  /** The client whose request caused it. */
  readonly client: string;
  /** What it contains of that client's input outside the cache key. */
  readonly input: string;
  readonly sentAs: "fill" | "whole" | "direct";
  readonly server: string;
  /** Whether it went to the address that a version has moved the origin to. */
  readonly isMoved: boolean;
  /** When it left the tier that contacts the origin. */
  readonly startedAt: number;
  /** The version that it read, and when. */
  version: number;
  /**
   * Who may get the response: all clients, the client that it was made for, or those that were waiting for this error.
   */
  recipients: "all" | "one" | "those-waiting";
  /** The start of the latest fetch to which another cache served this fetch's response. */
  repeatedAt?: number;
  /** Its response is an immutable file. */
  isImmutable?: boolean;
  /** The origin breaks its body off. */
  breaks?: boolean;
}

/** The information that a body contains about itself. */
export interface Content {
  readonly fetch: Fetch;
  readonly object: number;
  readonly version: number;
  /** See `Origin.variantFor`. Absent if any request could have got it. */
  readonly variant?: string;
  /** `unique`: no other body has its content. `opaque`: it stands for a body that is too large for a digest. */
  readonly is?: "unique" | "opaque" | undefined;
}

/** The head of a response, and the chunks of its body. */
export interface OriginResponse {
  readonly status: number;
  readonly headers: HeadersList;
  readonly pieces: readonly Uint8Array[];
  readonly breaks: boolean;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export const pathOf = (object: number): string => `/${object % 2 === 0 ? "a" : "b"}/${object}`;
/** A form below this path changes the object of its number. */
export const FORMS = "/forms/";
/** An editor's save below this path does too, and purges the site's pages. */
export const EDITS = "/edits/";
export const urlOf = (object: number): string => `http://${SITE}${pathOf(object)}`;
/** By path, because the origin sees nothing else. */
export const objectAt = (path: string): number => Number(path.slice(path.lastIndexOf("/") + 1));

/** The origin's part of a run's plan. */
export interface OriginPlan {
  readonly objects: readonly ObjectKind[];
  /** The route has this setting. Long-lived responses then lack stale-while-revalidate, which would exclude them. */
  readonly warmRegions?: "all";
  /** How long the origin returns old responses after a change. */
  readonly lag: number;
  /** The origin has replicas, which are so many milliseconds behind (replicas.ts). */
  readonly replicaLag?: number;
  /** The share of the origin's bodies that are truncated. */
  readonly broken: number;
  /** The length of every body; any of a few if absent. */
  readonly size?: number;
  /** The objects from this index on take so many milliseconds, for shards and edges alike. */
  readonly slowPages?: { readonly from: number; readonly takes: number };
  /** Private objects are HTML, and every header takes so many milliseconds in this span of time. */
  readonly rush?: { readonly from: number; readonly to: number; readonly takes: number };
  /** The one fetch that gets a 503, counted from 0. */
  readonly failedFetch?: number;
  /** The route's setting; its default if absent. */
  readonly forward?: "key" | "all";
  /** By what it tells customers apart. All objects must then be of their kinds. */
  readonly selector?: Selector;
}

export class Origin {
  readonly fetches: Fetch[] = [];
  /** The time of each version, by object. */
  readonly #published: number[][];
  /** The statuses other than errors that each object has had, as `object status`. */
  readonly #statuses = new Set<string>();
  /** Equal content has equal length. */
  readonly #sizes = new Map<string, number>();
  /** The objects that a deployment has deleted. */
  readonly dropped = new Set<number>();
  readonly #plan: OriginPlan;
  readonly #chance: Chance;
  readonly #scheduler: Scheduler;
  /** It refuses connections. */
  isFailing = false;
  /** The single servers that do. */
  readonly failing = new Set<string>();
  /** The origin responds with errors. */
  isErring = false;
  /** When it last refused a connection. */
  refusedAt = Number.NEGATIVE_INFINITY;

  constructor(plan: OriginPlan, chance: Chance, scheduler: Scheduler) {
    this.#plan = plan;
    this.#published = plan.objects.map(() => [0]);
    this.#chance = chance;
    this.#scheduler = scheduler;
  }

  get lags(): boolean {
    return this.#plan.lag > 0;
  }

  /** Whether it refuses the connection that a tier opens now. */
  refuses(server: string): boolean {
    const isDown = this.isFailing || this.failing.has(server);
    // A replica's failure excuses no error.
    if (isDown && server === PRIMARY) this.refusedAt = this.#scheduler.now;
    return isDown;
  }

  /** The time until the header of a slow page; undefined for other objects. */
  timeFor(object: number): number | undefined {
    const { slowPages, rush } = this.#plan;
    const { now } = this.#scheduler;
    if (rush !== undefined && rush.from <= now && now < rush.to) return rush.takes;
    return slowPages !== undefined && object >= slowPages.from ? slowPages.takes : undefined;
  }

  kindOf(object: number): ObjectKind {
    return this.#plan.objects[object] ?? "tagged";
  }

  /** The request header that selects among the responses of an object, if one does. */
  selectorOf(object: number): string | undefined {
    const kind = this.kindOf(object);
    if (kind === "varied") return "accept-language";
    return this.#plan.selector?.field;
  }

  /** The value of that header, for which the response to this request is made. */
  variantFor(object: number, request: HeadersList): string {
    const name = this.selectorOf(object);
    return (name && request.get(name)) ?? "none";
  }

  /** What a request contains of its client's input outside the cache key. */
  inputOf(request: HttpRequest): string {
    return unkeyedInputOf(request, this.#plan.forward);
  }

  /** Whether this request gets another page than an anonymous one. */
  isPersonal(object: number, request: HeadersList): boolean {
    const kind = this.kindOf(object);
    if (kind === "by-cookie") return hasCookie(request, "guest");
    if (kind === "club" || isShop(kind)) return request.get("cookie")?.includes(MEMBER) === true;
    if (kind === "picky") return request.has("accept-language");
    return kind === "members" && (hasCookie(request, "PHPSESSID") || request.has("authorization"));
  }

  setsGuestCookie(object: number, request: HeadersList): boolean {
    return this.kindOf(object) === "guest" && !hasCookie(request, "guest");
  }

  /** Whether an object has been both found and missing, so that a fill may be unlike what visitors got. */
  hasWavered(object: number): boolean {
    return [200, 404].every((status) => this.#statuses.has(`${object} ${status}`));
  }

  /** Returns the new version. */
  publish(object: number): number {
    return this.#published[object]?.push(this.#scheduler.now) ?? 0;
  }

  /** Carries out a form, and redirects to the object that it has changed. */
  post(object: number): Pick<OriginResponse, "status" | "headers"> {
    const headers = HeadersList.from([["location", urlOf(object)]]);
    headers.set("x-version", `${this.publish(object)}`);
    return { status: 303, headers };
  }

  /** The newest version of each object. */
  versions(): readonly number[] {
    return this.#published.map((instants) => instants.length);
  }

  /** The version that the primary had at an instant. */
  versionAt(object: number, instant: number): number {
    return Math.max(1, this.#published[object]?.filter((at) => at <= instant).length ?? 0);
  }

  /** From now on, no body is truncated. */
  mend(): boolean {
    this.isFailing = false;
    this.isErring = false;
    this.#mended = true;
    return true;
  }
  #mended = false;

  /** A tier sends a request to the origin. */
  begin(client: string, request: HttpRequest, sentAs: Fetch["sentAs"], server = PRIMARY): Fetch {
    const fetch: Fetch = {
      id: this.fetches.length,
      object: objectAt(new URL(request.url).pathname),
      client,
      input: this.inputOf(request),
      sentAs,
      server,
      isMoved: request.headers.get("host") === MOVED_HOST,
      startedAt: this.#scheduler.now,
      version: 0,
      recipients: sentAs === "fill" ? "all" : "one",
    };
    this.fetches.push(fetch);
    return fetch;
  }

  /** The request has arrived. The origin reads the object now. */
  read(fetch: Fetch, request: HeadersList): OriginResponse {
    const { object } = fetch;
    const kind = this.kindOf(object);
    const { lag, replicaLag = 0 } = this.#plan;
    const version = this.versionAt(object, this.#scheduler.now - (fetch.server === PRIMARY ? lag : replicaLag));
    fetch.version = version;
    const variant = kind === "throttled" ? undefined : this.variantFor(object, request);
    const tag = `"v${version}-${variant ?? "none"}"`;
    const isOdd = version % 2 === 1;
    const headers = new HeadersList();
    headers.set("date", new Date(EPOCH + this.#scheduler.now).toUTCString());
    if (fetch.id === this.#plan.failedFetch) return this.#error(fetch, headers, undefined, 503);
    if (this.isErring || (kind === "failing" && !this.#mended && this.#chance.is(0.4)))
      return this.#error(fetch, headers);
    const selector = this.selectorOf(object);
    if (selector !== undefined && (kind === "varied" || this.#plan.selector?.isDeclared)) headers.set("vary", selector);
    // No other request is known to have the same value of a header that Meridian sets.
    if (OF_MERIDIAN.some((name) => name === headers.get("vary"))) fetch.recipients = "one";
    const customer = kind === "metered" || kind === "throttled" ? this.variantFor(object, request) : undefined;
    const isAnonymous = kind === "metered" && customer === "none";
    if (customer !== undefined && (isAnonymous || isOverQuota(customer))) return this.#error(fetch, headers, customer);
    const isPersonal = this.isPersonal(object, request);
    const isMissing = (kind === "missing" && isOdd) || (kind === "picky" && !isPersonal) || this.dropped.has(object);
    const status = isMissing ? 404 : 200;
    fetch.isImmutable = kind === "file" && !isMissing;
    this.#statuses.add(`${object} ${status}`);
    const isPrivate =
      kind === "private" || (kind === "fickle" && isOdd) || ((kind === "members" || kind === "club") && isPersonal);
    if (isPrivate) fetch.recipients = "one";
    const directives = cacheControlOf(kind, isPrivate);
    headers.set(
      "cache-control",
      this.#plan.warmRegions ? directives.replace(", stale-while-revalidate=30", "") : directives,
    );
    headers.set("cache-tag", tagsOf(object).join(","));
    // Text is negotiated, so its response may come from a variant in another encoding.
    if (object % 2 === 0)
      headers.set("content-type", kind === "immutable-page" || isShop(kind) ? "text/html" : "text/plain");
    if (kind === "page" || kind === "article" || (kind === "private" && this.#plan.rush))
      headers.set("content-type", "text/html");
    if (kind === "by-cookie" || kind === "declared-shop") headers.set("vary", "Cookie");
    if (this.setsGuestCookie(object, request)) headers.set("set-cookie", `guest=fetch-${fetch.id}`);
    if (kind === "dated") headers.set("last-modified", new Date(EPOCH - 86_400_000).toUTCString());
    else if (kind !== "public-by-customer" && !isShop(kind)) headers.set("etag", tag);
    if (isConfirmed(request, kind, tag) && status === 200) return { status: 304, headers, pieces: [], breaks: false };
    const isUnique = isPersonal || isPrivate || kind === "nonce-shop";
    const is = kind === "opaque-shop" ? "opaque" : isUnique ? "unique" : undefined;
    return this.#withBody(fetch, { status, headers }, { variant, is });
  }

  /** `variant`: the customer who alone gets this error. `given`: its status, for an error without a lifetime. */
  #error(fetch: Fetch, headers: HeadersList, variant?: string, given?: number): OriginResponse {
    // An origin that declares an error cacheable without `Vary` declares it for everybody.
    const isUndeclared = variant !== undefined && !headers.has("vary");
    const directive = this.#chance.pick(isUndeclared || given ? ERROR_DIRECTIVES.slice(0, -1) : ERROR_DIRECTIVES);
    if (directive !== undefined) headers.set("cache-control", directive);
    if (this.#chance.is(0.25)) headers.set("set-cookie", `incident=fetch-${fetch.id}`);
    if (fetch.recipients === "all") fetch.recipients = "those-waiting";
    // An outage is never one customer's alone. A 500 for an anonymous request, without `Vary`, looks like one.
    const ofCustomer = isUndeclared && variant === "none" ? [429] : [500, 429];
    const status = given ?? this.#chance.pick(variant === undefined ? [500, 503, 429] : ofCustomer);
    return this.#withBody(fetch, { status, headers }, { variant, is: "unique" });
  }

  #withBody(
    fetch: Fetch,
    { status, headers }: Pick<OriginResponse, "status" | "headers">,
    details: Pick<Content, "variant" | "is">,
  ): OriginResponse {
    const { object, version } = fetch;
    const content = { fetch: fetch.id, object, version, ...details };
    const drawn = this.#plan.size ?? this.#chance.pick([100, 300, 2_500]);
    const size = this.#sizes.get(nameOf(content)) ?? drawn;
    this.#sizes.set(nameOf(content), size);
    const said = JSON.stringify(content);
    const whole = encoder.encode(`${said} <body>`.padEnd(size, "."));
    headers.set("content-length", `${whole.byteLength}`);
    // The body's information about itself is in one chunk.
    const cut = this.#chance.between(said.length, whole.byteLength - 1);
    const pieces = this.#chance.is(0.5) ? [whole] : [whole.subarray(0, cut), whole.subarray(cut)];
    fetch.breaks = !this.#mended && this.#chance.is(this.#plan.broken);
    return { status, headers, pieces, breaks: fetch.breaks };
  }

  /** Parses the first chunk of a body in any encoding; undefined if it is not the origin's. */
  contentOf(bytes: Uint8Array): Content | undefined {
    const said = saidIn(bytes);
    const fetch = said && this.fetches[said.fetch];
    return said && fetch && { ...said, fetch };
  }
}

type Said = Omit<Content, "fetch"> & { readonly fetch: number };

/** Bodies with one name count as equal content. The number of their fetch is only there for the checks. */
const nameOf = ({ fetch, object, version, variant, is }: Said): string =>
  is === "unique" ? `fetch-${fetch}` : `${object}-${version}-${variant}`;

function saidIn(bytes: Uint8Array): Said | undefined {
  const text = decoder.decode(bytes);
  const end = text.indexOf("}");
  return text.startsWith('"fetch"', 1) && end >= 0 ? JSON.parse(`{${text.slice(1, end + 1)}`) : undefined;
}

/** Digests a body to the name of its content. A body that is not in the declared encoding has no digest. */
export const digester: BeginDigest = (encoding = "identity") => {
  let first: Uint8Array | undefined;
  return {
    write(chunk) {
      first ??= chunk;
    },
    end(last) {
      first ??= last;
      const said = first && encodingOf(first) === encoding ? saidIn(first) : undefined;
      return said === undefined || said.is === "opaque" ? undefined : nameOf(said);
    },
    cancel: () => undefined,
  };
};

/** What frameworks and proxies say in their errors. Only the last one has a lifetime. */
const ERROR_DIRECTIVES = [undefined, "max-age=0", "no-store", "private", "max-age=5"] as const;

/** The date at which virtual time begins. */
export const EPOCH = Date.UTC(2026, 0, 1);

export const tagsOf = (object: number): readonly string[] => ["all", `object-${object}`];

function cacheControlOf(kind: ObjectKind, isPrivate: boolean): string {
  if (isPrivate) return "private";
  switch (kind) {
    case "brief":
      return "max-age=1, stale-while-revalidate=5, stale-if-error=60";
    case "tagged":
    case "members":
    case "public-by-customer":
      return "max-age=600, public, stale-while-revalidate=30, stale-if-error=600";
    case "dated":
      return "max-age=3";
    case "page":
      return "public, max-age=0, must-revalidate";
    case "nonce-shop":
      return "max-age=2";
    case "file":
    case "immutable-page":
      return "max-age=600, immutable";
    case "missing":
      return "max-age=60, stale-while-revalidate=30";
    default:
      return "max-age=600, stale-while-revalidate=30, stale-if-error=600";
  }
}

const isConfirmed = (request: HeadersList, kind: ObjectKind, tag: string): boolean =>
  kind === "dated" ? request.has("if-modified-since") : request.get("if-none-match")?.includes(tag) === true;

/** Chunks that arrive one after the other, each after a `pause`. Rejects if the reader's node has ended. */
export class Arriving implements ByteSource {
  readonly #pieces: Uint8Array[];
  readonly #breaks: boolean;
  readonly #after: (act: () => void) => void;
  #failed: Error | undefined;
  #reject: ((cause: Error) => void) | undefined;

  constructor({ pieces, breaks }: OriginResponse, after: (act: () => void) => void) {
    this.#pieces = [...pieces];
    this.#breaks = breaks;
    this.#after = after;
  }

  read(): Promise<Uint8Array | undefined> {
    return new Promise((resolve, reject) => {
      if (this.#failed !== undefined) {
        reject(this.#failed);
        return;
      }
      this.#reject = reject;
      this.#after(() => {
        this.#reject = undefined;
        if (this.#failed !== undefined) reject(this.#failed);
        else if (this.#breaks && this.#pieces.length <= 1) reject(new Error("the origin broke off"));
        else resolve(this.#pieces.shift());
      });
    });
  }

  cancel(): void {
    this.fail("cancelled");
  }

  fail(reason: string): void {
    this.#failed ??= new Error(reason);
    this.#reject?.(this.#failed);
  }

  body(length: number | undefined): Body {
    return { kind: "stream", length, open: () => this };
  }
}
