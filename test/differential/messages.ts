// Requests and responses as plain data. Generated sites, the caches under test and the checks exchange nothing else.

/** Headers by lower-case name. No generated message repeats a header. */
export type HeaderRecord = Readonly<Record<string, string>>;

export interface Request {
  readonly method: string;
  /** The path and query, exactly as written. */
  readonly target: string;
  readonly headers: HeaderRecord;
  /** The visitor's address. An origin learns it from `X-Forwarded-For`, so a cache can withhold it, as a fill does. */
  readonly address?: string | undefined;
  /** The visitor's country. An origin learns it from `Meridian-Country`. */
  readonly country?: string | undefined;
}

export interface Response {
  readonly status: number;
  readonly headers: HeaderRecord;
  /** Without a content encoding. It is ASCII, so that a character is a byte. */
  readonly body: string;
}

/** The value of a request's cookie. */
export const cookieOf = ({ headers }: Request, name: string): string | undefined =>
  headers.cookie
    ?.split(/;\s*/)
    .find((pair) => pair.startsWith(`${name}=`))
    ?.slice(name.length + 1);

/** Joins sets of headers. Later values replace earlier ones, but cookies add up. */
export function joined(...sets: readonly HeaderRecord[]): HeaderRecord {
  const cookie = sets.flatMap((headers) => headers.cookie ?? []).join("; ");
  return Object.assign({}, ...sets, cookie === "" ? {} : { cookie });
}

/** Whether a response forbids shared caches to store it. */
export const isPrivate = ({ headers }: Response): boolean => /private|no-store/.test(headers["cache-control"] ?? "");

/** Whether a response says for how long caches may serve it, and that time is above zero. */
export const statesTtl = ({ headers }: Response): boolean => /max-?age=[1-9]/.test(headers["cache-control"] ?? "");

/** A short hash, for tags and tokens. */
export const digest = (text: string): string =>
  [...text].reduce((hash, character) => (hash * 31 + character.charCodeAt(0)) % 2 ** 40, 7).toString(36);
