// What a release has left behind outside its state folder's sample (../state/): every form of its stored records, a
// saved latency run, and signed links. Unlike its messages, these must stay readable in every later release.

import type { Recorded, RecordedFormats } from "../compare.ts";
import type { ReleaseRecord } from "../surface/record.node.ts";

export interface StoredRecord extends Pick<ReleaseRecord, "latency" | "signed"> {
  readonly formats: RecordedFormats;
}

const isStored = (name: string): boolean =>
  name.startsWith("stored ") || ["event", "membership event", "purge record", "settles"].includes(name);

/** The formats that nodes store, with those that they refer to. */
export function storedFormats(formats: RecordedFormats): RecordedFormats {
  const names = new Set(Object.keys(formats).filter(isStored));
  const visit = (part: Recorded | undefined): void => {
    if (typeof part === "object") for (const inner of Object.values(part)) visit(inner);
    else if (typeof part === "string" && part in formats) names.add(part);
  };
  // The loop also reaches the names that it adds.
  for (const name of names) visit(formats[name]);
  return Object.fromEntries(Object.entries(formats).filter(([name]) => names.has(name)));
}

/** The places where a record of the format `old` is not one of the format `now`. Only this direction counts. */
export function unreadable(at: string, old: Recorded, now: Recorded | undefined): string[] {
  if (typeof old !== "object" || typeof now !== "object" || Array.isArray(old) !== Array.isArray(now))
    return old === now ? [] : [`${at} was stored as ${JSON.stringify(old)}`];
  const [before, after] = [new Map(Object.entries(old)), new Map(Object.entries(now))];
  const isChoice = (member: string, format: Recorded): boolean => format === "" || member.startsWith("kind ");
  const changed = [...before].flatMap(([member, format]) => {
    const name = member.replace("?", "");
    const present = after.get(name) ?? after.get(`${name}?`);
    // A member that nothing reads is harmless, but an unknown word or kind is not.
    return present === undefined && !isChoice(name, format) ? [] : unreadable(`${at} ${name}`, format, present);
  });
  const missing = [...after].filter(
    ([name, format]) => !(name.endsWith("?") || isChoice(name, format) || before.has(name)),
  );
  return [...changed, ...missing.map(([name]) => `${at} ${name} is required, but was not always stored`)];
}
