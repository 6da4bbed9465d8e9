// Shows what the reader makes of a list, in the short forms that its tests compare.

import { type ListOptions, type ReadList, readList } from "../../../control-plane/lists/read-list.ts";

export const H = "https://h.test";
export const PREFETCH = { site: H, isForRequests: true };

function accepted(text: string, options: ListOptions): Extract<ReadList, { kind: "list" }> {
  const list = readList(text, options);
  if (list.kind === "invalid") throw new Error(list.detail);
  return list;
}

/** URLs without their site, and other scopes with their kind. */
export const read = (text: string, options: ListOptions = { site: H }): string[] =>
  accepted(text, options).scopes.map(({ kind, value }) => (kind === "url" ? value.replace(H, "") : `${kind} ${value}`));

export const notes = (text: string, options: ListOptions = { site: H }): string[] =>
  accepted(text, options).notes.map(({ detail }) => detail);

export function refused(text: string, options: ListOptions = { site: H }): string {
  const list = readList(text, options);
  if (list.kind === "list") throw new Error(`read as ${read(text, options).join(" ")}`);
  return list.detail;
}
