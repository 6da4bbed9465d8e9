// Tests of targeted cache control (RFC 9213) over real sockets. The released suite only covers its predecessor,
// `Surrogate-Control`. So these are Meridian's own tests, in the suite's form and run by its client. Each stores a
// response and repeats the request three seconds later.

/** The response headers of the first request, and whether the second must be served from the cache. */
interface Row {
  readonly id: string;
  readonly headers: readonly (readonly [name: string, value: string | number])[];
  readonly expect: "cached" | "not_cached";
}

const targeted = (value: string) => ["CDN-Cache-Control", value] as const;
const general = (value: string) => ["Cache-Control", value] as const;

const ROWS: readonly Row[] = [
  { id: "max-age", headers: [targeted("max-age=3600")], expect: "cached" },
  { id: "max-age-32-bit", headers: [targeted("max-age=2147483648")], expect: "cached" },
  { id: "max-age-beyond", headers: [targeted("max-age=99999999999")], expect: "cached" },
  { id: "max-age-0", headers: [targeted("max-age=0")], expect: "not_cached" },
  { id: "age", headers: [targeted("max-age=3600"), ["Age", "7200"]], expect: "not_cached" },
  { id: "extension", headers: [targeted("foobar, max-age=3600")], expect: "cached" },
  { id: "over-past-expires", headers: [targeted("max-age=3600"), ["Expires", -10_000], ["Date", 0]], expect: "cached" },
  { id: "over-bad-expires", headers: [targeted("max-age=3600"), ["Expires", "0"]], expect: "cached" },
  { id: "0-over-expires", headers: [targeted("max-age=0"), ["Expires", 10_000], ["Date", 0]], expect: "not_cached" },
  { id: "longer-than-general", headers: [general("max-age=1"), targeted("max-age=3600")], expect: "cached" },
  { id: "shorter-than-general", headers: [general("max-age=3600"), targeted("max-age=1")], expect: "not_cached" },
  { id: "private", headers: [general("max-age=3600"), targeted("private")], expect: "not_cached" },
  { id: "no-cache", headers: [general("max-age=3600"), targeted("no-cache")], expect: "not_cached" },
  { id: "no-store", headers: [general("max-age=3600"), targeted("no-store")], expect: "not_cached" },
  { id: "opens-no-store", headers: [general("no-store"), targeted("max-age=3600")], expect: "cached" },
  { id: "invalid-is-ignored", headers: [general("max-age=3600"), targeted("no-store, &&&")], expect: "cached" },
  { id: "invalid-opens-nothing", headers: [general("no-store"), targeted("max-age=3600, &&&")], expect: "not_cached" },
  { id: "text-is-no-lifetime", headers: [general("no-store"), targeted('max-age="3600"')], expect: "not_cached" },
  {
    id: "ours-comes-first",
    headers: [["Meridian-CDN-Cache-Control", "max-age=3600"], targeted("no-store")],
    expect: "cached",
  },
];

/**
 * The rows as tests of the suite. The third member of a header says whether the client must see it. The edge removes
 * Meridian's own.
 */
export const TARGETED = ROWS.map(({ id, headers, expect }) => ({
  id: `targeted-${id}`,
  name: `targeted cache control: ${id}`,
  requests: [
    {
      response_headers: headers.map(([name, value]) => [name, value, name === "CDN-Cache-Control"]),
      setup: true,
      pause_after: true,
    },
    { expected_type: expect },
  ],
}));
