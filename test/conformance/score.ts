// The result of a run: passed tests by kind and by group, and the differences from the list of expected failures. As on
// the suite's own page, a test counts only if the tests that it depends on pass, too.

/** How strict a test of the suite is: the RFC's MUST, what a good cache does, and questions without a right answer. */
export type Kind = "required" | "optimal" | "check";
export const KINDS: readonly Kind[] = ["required", "optimal", "check"];

/** A test with its result. */
export interface Outcome {
  readonly id: string;
  readonly group: string;
  readonly kind: Kind;
  readonly dependsOn: readonly string[];
  /** The suite's message for a failure; undefined if the test passed. */
  readonly problem: string | undefined;
}

/** Why a test is expected to fail. */
export interface Expected {
  readonly reason: string;
  /** The basis of the reason: a section of an RFC, or the runtime. */
  readonly section: string;
}

export interface Counts {
  readonly passed: number;
  readonly all: number;
}

export interface Score {
  readonly kinds: Readonly<Record<Kind, Counts>>;
  /** In the suite's order. */
  readonly groups: readonly { readonly group: string; readonly kinds: Readonly<Record<Kind, Counts>> }[];
}

/** The tests that do not count as passed, each with the reason. */
export function failuresOf(outcomes: readonly Outcome[]): Map<string, string> {
  const byId = new Map(outcomes.map((outcome) => [outcome.id, outcome]));
  const problemOf = (id: string): string | undefined => {
    const outcome = byId.get(id);
    if (outcome === undefined) return "is no test of this run";
    if (outcome.problem !== undefined) return outcome.problem;
    const missing = outcome.dependsOn.find((other) => problemOf(other) !== undefined);
    return missing === undefined ? undefined : `depends on ${missing}`;
  };
  const failures = new Map<string, string>();
  for (const { id } of outcomes) {
    const problem = problemOf(id);
    if (problem !== undefined) failures.set(id, problem);
  }
  return failures;
}

/** Counts passed tests by kind, in total and for each group. */
export function scoreOf(outcomes: readonly Outcome[]): Score {
  const failures = failuresOf(outcomes);
  const count = (these: readonly Outcome[]): Record<Kind, Counts> => {
    const countsOf = (kind: Kind): Counts => {
      const ofKind = these.filter((outcome) => outcome.kind === kind);
      return { passed: ofKind.filter(({ id }) => !failures.has(id)).length, all: ofKind.length };
    };
    return { required: countsOf("required"), optimal: countsOf("optimal"), check: countsOf("check") };
  };
  const names = [...new Set(outcomes.map(({ group }) => group))];
  return {
    kinds: count(outcomes),
    groups: names.map((group) => ({ group, kinds: count(outcomes.filter((outcome) => outcome.group === group)) })),
  };
}

/** The differences from the list of expected failures. Empty in a good run. */
export interface Surprises {
  readonly failed: readonly { readonly id: string; readonly problem: string }[];
  readonly passed: readonly string[];
  /** Names in the list that no test has. */
  readonly unknown: readonly string[];
}

/** Compares a run with the list of expected failures. */
export function surprisesOf(outcomes: readonly Outcome[], expected: Readonly<Record<string, Expected>>): Surprises {
  const failures = failuresOf(outcomes);
  const ids = new Set(outcomes.map(({ id }) => id));
  return {
    failed: [...failures].filter(([id]) => expected[id] === undefined).map(([id, problem]) => ({ id, problem })),
    passed: Object.keys(expected).filter((id) => ids.has(id) && !failures.has(id)),
    unknown: Object.keys(expected).filter((id) => !ids.has(id)),
  };
}
