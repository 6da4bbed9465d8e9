// Applies a mutant's change to the tagged statement. It understands only as much TypeScript as formatted statements
// need: the end of a statement, its condition or value, and the operands. A statement of another form is an error, so
// nothing is changed partially.

import type { Change, Mutation } from "./mutants.ts";
import type { Tag } from "./tags.node.ts";

/** A range of the source: from `from` up to but not including `to`. */
interface Span {
  readonly from: number;
  readonly to: number;
}

/** Operators, from the lowest precedence. The operands are the texts between operators of one line. */
const OPERATORS = [/ \? | : /g, / \?\? /g, / \|\| /g, / && /g, / [+-] /g];

/** `source` with `change` made at `tag`. Throws if the statement has no such part. */
export function mutated(source: string, tag: Tag, change: Change): string {
  const code = masked(source, tag.at);
  const { from, to } = spanOf(code, change.part, tag);
  const instead = replacementOf(tag, change);
  const before = source.slice(from, to);
  const parts = operands(code.slice(from, to)).map((part) => before.slice(part.from, part.to));
  const after = instead.replace(/\$(\d?)/g, (_, index: string) => {
    if (index === "") return change.part === "statement" ? before : `(${before})`;
    const part = parts[Number(index) - 1];
    if (part === undefined) throw new Error(`mutant ${tag.name}: ${before} has no operand ${index}`);
    return `(${part})`;
  });
  return source.slice(0, from) + after + source.slice(to);
}

/** The variable that names the active mutant in a source with switches. */
export const SWITCH = "ACTIVE_MUTANT";

/** `source` with the change at each of its `tags` beside the original code. `SWITCH` chooses between them at run time. */
export function withSwitches(source: string, tags: readonly Tag[], mutants: readonly Mutation[]): string {
  // From the end, so that the positions of the remaining tags stay right.
  return tags.reduceRight((text, tag) => {
    const change = mutants.find(({ name }) => name === tag.name)?.change;
    if (change === undefined) throw new Error(`no mutant is called ${tag.name}`);
    const [isActive, instead] = [`${SWITCH} === "${tag.name}"`, replacementOf(tag, change)];
    const to =
      change.part === "statement" ? `if (${isActive}) { ${instead} } else { $ }` : `${isActive} ? (${instead}) : $`;
    return mutated(text, { ...tag, code: undefined }, { part: change.part, to });
  }, source);
}

function replacementOf(tag: Tag, change: Change): string {
  if (change.to !== undefined && tag.code !== undefined)
    throw new Error(`mutant ${tag.name}: both it and its tag have code`);
  const instead = change.to ?? tag.code;
  if (instead === undefined) throw new Error(`mutant ${tag.name}: neither it nor its tag has the code to put there`);
  return instead;
}

/**
 * The source at the same length, with strings, comments and everything before `at` blanked, so that all brackets are
 * code.
 */
const masked = (source: string, at: number): string =>
  " ".repeat(at) +
  source
    .slice(at)
    .replace(/\/\/.*|\/\*[\s\S]*?\*\/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`/g, (text) =>
      "_".repeat(text.length),
    );

function spanOf(code: string, part: Change["part"], { name, at }: Tag): Span {
  if (part === "condition") {
    if (!code.startsWith("if (", at)) throw new Error(`mutant ${name}: its tag is not on a condition`);
    const from = at + "if (".length;
    return { from, to: ending(code, from, ")") };
  }
  const to = ending(code, at, ";");
  if (part === "statement") return { from: at, to: to + 1 };
  const head = /^return |^[^;(){}]*? =\s+/.exec(
    code.slice(at, to).replace(/^(const|let) \{[^}]*\}/, (text) => "_".repeat(text.length)),
  );
  if (head === null) throw new Error(`mutant ${name}: its tag is not on a value`);
  return { from: at + head[0].length, to };
}

/** The position of the first `mark` outside of brackets. */
function ending(code: string, from: number, mark: string): number {
  let depth = 0;
  for (let index = from; index < code.length; index += 1) {
    const letter = code[index] as string;
    if (depth === 0 && letter === mark) return index;
    if ("([{".includes(letter)) depth += 1;
    if (")]}".includes(letter)) depth -= 1;
    if (depth < 0) break;
  }
  throw new Error(`no ${mark} ends what begins with ${code.slice(from, from + 40)}`);
}

/** The operands of the operator with the lowest precedence outside of brackets; the whole text if there is none. */
function operands(code: string): readonly Span[] {
  let depth = 0;
  const flat = [...code]
    .map((letter) => {
      if (")]}".includes(letter)) depth -= 1;
      const shown = depth === 0 ? letter : "_";
      if ("([{".includes(letter)) depth += 1;
      return shown;
    })
    .join("");
  for (const operator of OPERATORS) {
    const found = [...flat.matchAll(operator)];
    if (found.length === 0) continue;
    const starts = [0, ...found.map(({ 0: text, index }) => index + text.length)];
    return starts.map((from, index) => ({ from, to: found[index]?.index ?? code.length }));
  }
  return [{ from: 0, to: code.length }];
}
