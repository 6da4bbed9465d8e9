// Names use the standard words of HTTP and of other caches. The table lists the words that they replace. The rule reads
// declarations and paths. It ignores comments, strings, uses of a name and the keys of object literals.

import { type Node, parseSync } from "oxc-parser";
import { type Rule, type SourceFile, withoutComments } from "./source-tree.ts";

export interface RetiredWord {
  readonly forms: string;
  /** What to write instead. */
  readonly standard: string;
  /** Released keys of JSON or of messages between nodes. A variable that holds one may have its name. */
  readonly keys?: string;
  /** Beginnings of the paths in which the word has its usual meaning, or is a released key that is translated there. */
  readonly rightIn?: string;
}

/** All lists are separated by white space. */
export const RETIRED_WORDS: readonly RetiredWord[] = [
  {
    forms: "field fields",
    standard: "header",
    // Settings, forms, JSON and log lines have fields. Probes, rows, records and a slot's report store headers as `fields`.
    rightIn: `config/deployment/origin-reach config/runtime/http/zstd-frames config/schema/schema-errors config/schema/telemetry-schema
      control-plane/api/observe/caches-schema control-plane/api/observe/stats control-plane/api/purges/purge-body
      control-plane/api/list-batches control-plane/api/schemas control-plane/cli/commands/purge control-plane/dashboard/ control-plane/deploy/checks/
      control-plane/doctor/site/shared-tokens control-plane/latency/probes/globalping control-plane/lists/
      control-plane/meter/origin-health control-plane/operations/batch-results control-plane/purge/scope
      edge/advice/form-token edge/observe/log-entry test/manual/settings-page test/sites/app.node
      config/rpc/probes config/runtime/metrics/miss edge/copies/stored-copies edge/shard/disk-cache/row origin/ports
      test/package/own-code-page test/scenario/actions test/scenario/local/launcher
      test/sim/changed-keys test/sim/customers test/sim/variants`,
  },
  {
    forms: "answer answers answered answering unanswered",
    standard: "response, respond or serve",
    keys: "answered Answered answeredBy edgeAnswer unansweredSince",
    // People answer questions.
    rightIn: `control-plane/cli/commands/init control-plane/cli/terminal control-plane/deploy/deploy control-plane/deploy/hosts/
      control-plane/init/ test/control-plane/cli/run-command test/control-plane/deploy/hosts/ test/control-plane/init/
      test/package/first-deployment test/package/pseudo-terminal test/releases/surface/record test/sim/plan`,
  },
  {
    forms: "ask asks asked asking asker unasked",
    standard: "fetch, call or request",
    keys: "askedAs",
    // People are asked.
    rightIn: `control-plane/cli/commands/init control-plane/cli/terminal control-plane/dashboard/view/ control-plane/deploy/deploy
      control-plane/deploy/hosts/ control-plane/init/ test/sim/plan`,
  },
  {
    forms: "fault faults faulty",
    standard: "error",
    // Chaos, the simulator and scenarios inject faults. Probes report an error as `fault`.
    rightIn: `control-plane/chaos/ control-plane/cli/commands/chaos control-plane/local/cluster control-plane/local/supervision/run-waits
      control-plane/testing/ test/control-plane/chaos/ test/control-plane/client/client test/control-plane/hub/network
      test/control-plane/local/supervision/run-waits test/cost/ test/deployed/ test/scenario/ test/sim/ config/rpc/probes`,
  },
  {
    forms: "trial trials",
    standard: "canary, unless it is the deployment of `deploy --trial`",
    keys: "isTrial endsTrial trialSeconds",
    rightIn: `config/deployment/ config/rpc/ control-plane/api/observe/diagnosis control-plane/api/ports control-plane/cli/commands/
      control-plane/deploy/ control-plane/doctor/ control-plane/hub/rollout/messages edge/trial/ test/bench/free-day
      test/control-plane/deploy/ test/control-plane/doctor/ test/package/ test/platform/doctor-trial test/sim/plan test/sim/versions`,
  },
  {
    forms: "news",
    standard: "delta, event or warm hint",
    keys: "isNews",
    // The tests' sites have news pages.
    rightIn: `control-plane/purge/wire test/control-plane/access/token-limits test/control-plane/api/refill test/deployed/replicas
      test/scenario/region-shards test/sites/`,
  },
  {
    forms: "kept unkept",
    standard: "stored, remaining or unchanged",
    keys: "keptIn",
    rightIn: "config/runtime/version test/releases/state/",
  },
  { forms: "fact facts", standard: "meta or info", rightIn: "test/releases/surface/" },
  { forms: "terms", standard: "freshness", rightIn: "edge/shard/disk-cache/row edge/tier/wire" },
  { forms: "standing", standard: "health, active or status", rightIn: "control-plane/hub/log/log.ts" },
  { forms: "tally tallies tallied", standard: "counters" },
  { forms: "knowledge", standard: "purge state" },
  { forms: "judge judges judged", standard: "reuse check or evaluate" },
  { forms: "patience patient impatient", standard: "timeout" },
  { forms: "sought", standard: "lookup or expected" },
  { forms: "entrance entrances", standard: "ingress" },
  { forms: "pace paced", standard: "rate or throttled" },
];

export const listOf = (text = ""): string[] => text.match(/\S+/g) ?? [];

/** The words of a name or a path, in lower case: `readURLField` has `read`, `url` and `field`. */
const wordsOf = (name: string): string[] =>
  name.match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g)?.map((word) => word.toLowerCase()) ?? [];

/** The names that a parameter or the left side of a declaration binds. */
function boundBy(pattern: Node | null | undefined): string[] {
  switch (pattern?.type) {
    case "Identifier":
    case "PrivateIdentifier":
      return [pattern.name];
    case "AssignmentPattern":
      return boundBy(pattern.left);
    case "RestElement":
      return boundBy(pattern.argument);
    case "ArrayPattern":
      return pattern.elements.flatMap(boundBy);
    case "ObjectPattern":
      return pattern.properties.flatMap(boundBy);
    case "Property":
      // `const { a } = b` repeats a member's name, which is checked where it is declared.
      return pattern.shorthand ? [] : boundBy(pattern.value);
    default:
      return [];
  }
}

const MEMBERS = new Set(["TSPropertySignature", "TSMethodSignature", "PropertyDefinition", "MethodDefinition"]);

/** The variables, parameters, functions, types and members that a file declares. */
function declaredIn({ path, text }: SourceFile): Set<string> {
  const names = new Set<string>();
  const visit = (node: unknown): void => {
    if (typeof node !== "object" || node === null) return;
    const {
      type = "",
      key,
      id,
      param,
      params,
    } = node as { type?: string; key?: Node; id?: Node; param?: Node; params?: unknown };
    const patterns = [MEMBERS.has(type) ? key : id, param, ...(Array.isArray(params) ? params : [])];
    for (const name of patterns.flatMap(boundBy)) names.add(name);
    Object.values(node).forEach(visit);
  };
  visit(parseSync(path, text).program);
  return names;
}

/** Paths and declared names that have one of these words. */
export const retiredWords =
  (words: readonly RetiredWord[]): Rule =>
  (files) =>
    files.flatMap((file) => {
      const banned = words.filter(({ rightIn }) => !listOf(rightIn).some((path) => file.path.startsWith(path)));
      const breachesIn = (name: string): RetiredWord[] => {
        const parts = wordsOf(name);
        return banned.filter(
          ({ forms, keys }) => listOf(forms).some((form) => parts.includes(form)) && !listOf(keys).includes(name),
        );
      };
      // Parsing takes most of the time, and most files have none of the words.
      const names = breachesIn(withoutComments(file.text)).length > 0 ? declaredIn(file) : [];
      return [file.path, ...names].flatMap((name) =>
        breachesIn(name).map(
          ({ standard }) => `${file.path}: ${name} should say ${standard} (test/tidy/word-rules.ts)`,
        ),
      );
    });
