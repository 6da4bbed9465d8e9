// Defines the faults of `meridian chaos`. Each is a list of calls that begin it and end it, to the launcher's endpoint
// (local/admin.node.ts).

import { isRegionId } from "../../config/runtime/geo/regions.ts";

/**
 * The run that faults are caused in: its regions, and its links as `FROM>TO`, where TO is a region or `origin:NAME`.
 */
export interface Targets {
  readonly regions: readonly string[];
  readonly links: readonly string[];
}

export interface LocalFault {
  /** The fault as the user wrote it, such as `kill:weur`. */
  readonly name: string;
  /** The paths to POST to at the launcher's endpoint, in order to begin the fault. */
  readonly begin: readonly string[];
  readonly end: readonly string[];
}

export type ParsedFault =
  { readonly kind: "fault"; readonly fault: LocalFault } | { readonly kind: "invalid"; readonly detail: string };

/** The kinds of faults, with their arguments, as the help lists them. */
export const FAULT_KINDS: Readonly<Record<string, string>> = {
  "kill:REGION": "its process is killed, and restarts afterwards",
  "freeze:REGION": "its process stops responding, but keeps its connections",
  "isolate:REGION": "it loses all other regions; clients and origins still reach it",
  "slow:REGION:MILLISECONDS": "its links to regions and origins take this much longer",
  "lossy:REGION:PERCENT": "its links lose packets, which arrive 200 ms later",
  "disk-full:REGION": "its process can write nothing to its disk (Linux only)",
  "clock:REGION:SECONDS": "its clock is this far ahead, or behind if negative",
  "cut:REGION:REGION": "requests from the first to the second are lost",
  "origin-down": "origins refuse all connections",
  "origin-down:NAME": "one origin refuses them; if its site has others, they respond",
  "origin-silent": "origins do not respond",
  "origin-slow:MILLISECONDS": "origins take this much longer",
};

/**
 * Returns the faults to cause if the user names none: in the first region and at the origins. Empty if none applies to
 * this run.
 */
export function defaultFaults({ regions, links }: Targets): string[] {
  const [region = ""] = regions;
  const ofRegion = [`kill:${region}`, `freeze:${region}`, `isolate:${region}`, `lossy:${region}:5`];
  const ofOrigins = links.some(isToOrigin) ? ["origin-slow:2000", "origin-silent", "origin-down"] : [];
  return [...(regions.length > 1 ? ofRegion : []), ...ofOrigins];
}

const isToOrigin = (link: string): boolean => link.includes(">origin:");

/** Reads one fault, like `slow:weur:300`. */
export function parseFault(name: string, targets: Targets): ParsedFault {
  const [kind = "", ...values] = name.split(":");
  const usages = Object.keys(FAULT_KINDS).filter((known) => known.split(":")[0] === kind);
  if (usages.length === 0) {
    const kinds = new Set(Object.keys(FAULT_KINDS).map((known) => known.split(":")[0]));
    return { kind: "invalid", detail: `there is no fault "${kind}"; the faults are ${[...kinds].join(", ")}` };
  }
  const usage = usages.find((known) => known.split(":").length === values.length + 1);
  if (usage === undefined) return { kind: "invalid", detail: `"${name}" must have the form ${usages.join(" or ")}` };
  const wanted = usage.split(":").slice(1);
  for (const [index, role] of wanted.entries()) {
    const detail = whyInvalid(role, values[index] ?? "", targets);
    if (detail !== undefined) return { kind: "invalid", detail: `"${name}": ${detail}` };
  }
  const [begin, end] = callsOf(kind, values, targets);
  if (begin.length === 0) return { kind: "invalid", detail: `"${name}": this run has no link that it could affect` };
  return { kind: "fault", fault: { name, begin, end } };
}

/** The allowed range of a fault's numeric argument, by its placeholder. The ranges are within the launcher's limits. */
const RANGES: Readonly<Record<string, readonly [min: number, max: number]>> = {
  PERCENT: [1, 99],
  SECONDS: [-3_600, 3_600],
};

function whyInvalid(role: string, value: string, { regions, links }: Targets): string | undefined {
  if (role === "NAME") {
    const names = new Set(links.filter(isToOrigin).map((link) => link.split(">origin:")[1]));
    return names.has(value)
      ? undefined
      : `"${value}" is not an origin that this run can cut off (${[...names].join(", ")})`;
  }
  if (role === "REGION") {
    return isRegionId(value) && regions.includes(value)
      ? undefined
      : `"${value}" is not a region of this run (${regions.join(", ")})`;
  }
  const [min, max] = RANGES[role] ?? [1, 60_000];
  const isWhole = /^-?\d+$/.test(value) && Number(value) >= min && Number(value) <= max;
  return isWhole ? undefined : `${role.toLowerCase()} must be a whole number from ${min} to ${max}`;
}

function callsOf(kind: string, [first = "", second = ""]: readonly string[], { links }: Targets): [string[], string[]] {
  const calls = (chosen: readonly string[], action: string): string[] =>
    chosen.map((link) => `/links/${link.split(">").map(encodeURIComponent).join("/")}/${action}`);
  const fail = (chosen: readonly string[], action: string): [string[], string[]] => [
    calls(chosen, action),
    calls(chosen, "heal"),
  ];
  const ofRegion = links.filter((link) => link.split(">").includes(first));
  const firstToSecond = links.filter((link) => link === `${first}>${second}`);
  const toOrigins = links.filter(isToOrigin);
  const toNamedOrigin = links.filter((link) => link.endsWith(`>origin:${first}`));
  switch (kind) {
    case "kill":
      return [[`/regions/${first}/stop`], [`/regions/${first}/start`]];
    case "freeze":
      return [[`/regions/${first}/freeze`], [`/regions/${first}/thaw`]];
    case "isolate":
      return [[`/regions/${first}/isolate`], [`/regions/${first}/rejoin`]];
    case "disk-full":
      return [[`/regions/${first}/fill-disk`], [`/regions/${first}/free-disk`]];
    case "clock":
      return [[`/regions/${first}/clock?ahead=${1000 * Number(second)}`], [`/regions/${first}/clock`]];
    case "slow":
      return fail(ofRegion, `impair?delay=${second}`);
    case "lossy":
      return fail(ofRegion, `impair?loss=${second}`);
    case "cut":
      return fail(firstToSecond, "cut");
    case "origin-down":
      return fail(first === "" ? toOrigins : toNamedOrigin, "cut?how=reset");
    case "origin-silent":
      return fail(toOrigins, "cut");
    default:
      return fail(toOrigins, `impair?delay=${first}`);
  }
}
