// Makes messages of a recorded format: with everything that may be in them, or with as little as possible.

import type { Recorded, RecordedFormats } from "./compare.ts";

/** `min`: without optional members. `max`: with all of them, and with one of a later release. */
export type Extent = "least" | "most";

/** Texts that are valid for members of these names; any other text is a hub's name. */
const TEXTS: Readonly<Record<string, string>> = {
  source: "isolate-1",
  url: "http://site.test/a",
  route: "pages",
};
const KEYS: Readonly<Record<string, string>> = { "[text]": "weur.test01", "[number]": "1", "[region]": "weur" };

/** Messages of the format `name`: one for each kind, or one in all. */
export function samples(formats: RecordedFormats, name: string, extent: Extent): unknown[] {
  const format = formats[name];
  if (format === undefined) throw new Error(`there is no format ${name}`);
  return allOf(format, "");

  function allOf(part: Recorded, member: string): unknown[] {
    if (part === "text") return [TEXTS[member] ?? "weur.test01"];
    if (part === "region") return ["weur"];
    if (part === "boolean") return [false];
    if (["number", "instant", "milliseconds", "seconds", "bytes"].includes(part as string)) return [1];
    if (typeof part === "string") return samples(formats, part, extent);
    if (typeof part !== "object") return [part];
    if (Array.isArray(part)) return [allOf(part[0], member)];
    return ofMembers(Object.entries(part));
  }

  function ofMembers(members: readonly (readonly [string, Recorded])[]): unknown[] {
    if (members.some(([, part]) => part === "")) return members.map(([word]) => word);
    if (members.some(([name]) => name.startsWith("kind ")))
      return members.flatMap(([name, part]) =>
        allOf(part, "").map((one) => ({ kind: name.slice(5), ...(one as object) })),
      );
    const [[key = "", value] = []] = members;
    if (value !== undefined && key in KEYS) return [{ [KEYS[key] as string]: allOf(value, "")[0] }];
    const included = members.filter(([name]) => extent === "most" || !name.endsWith("?"));
    const message = included.map(([name, part]) => [name.replace("?", ""), allOf(part, name.replace("?", ""))[0]]);
    return [{ ...Object.fromEntries(message), ...(extent === "most" ? { ofALaterRelease: { is: "ignored" } } : {}) }];
  }
}
