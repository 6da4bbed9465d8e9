// Previews how a new version of the configuration would affect URLs, by explaining each under both versions. The
// explanations come from the edge, which computes them with the functions that serve requests. No origin is contacted,
// and nothing is stored.

import type { ExplainQuery } from "../../../config/runtime/explain/explanation.ts";
import type { Explained, Explanation } from "../../../config/runtime/explain/explanation-schema.ts";
import type { VersionContent, VersionId } from "../../../config/runtime/version.ts";
import type { Preview } from "./schemas.ts";

type Identified = VersionContent & { readonly id: VersionId };
type ChangedUrl = Preview["changed"][number];

/** Lists the URLs that `next` would handle differently from `before`, with the differences. */
export async function changesOf(
  ports: { explain(query: ExplainQuery): Promise<Explained> },
  urls: readonly string[],
  { before, next }: { readonly before: Identified; readonly next: Identified },
): Promise<ChangedUrl[]> {
  const changed: ChangedUrl[] = [];
  for (const url of urls) {
    const explain = (version: Identified): Promise<Explained> => ports.explain({ url, method: "GET", version });
    const changes = compare(await explain(before), await explain(next));
    if (changes.length > 0) changed.push({ url, changes });
  }
  return changed;
}

function compare(before: Explained, after: Explained): ChangedUrl["changes"] {
  if (before.kind === "invalid" || after.kind === "invalid") {
    const [from, to] = [before, after].map((one) => (one.kind === "invalid" ? one.detail : "served"));
    return from === to ? [] : [{ of: "answer", from: from as string, to: to as string }];
  }
  const pairs = [
    ["route", (one: Explanation) => one.route],
    ["origin", (one: Explanation) => `${one.origin.name} ${one.origin.url}`],
    ["ttl", (one: Explanation) => (one.mode === "cache" ? ttlText(one) : "not cached")],
    ["key", (one: Explanation) => keyText(one)],
  ] as const;
  const changes = pairs.map(([of, read]) => ({ of, from: read(before.explanation), to: read(after.explanation) }));
  const real = changes.filter(({ from, to }) => from !== to);
  if (real.length > 0 || before.explanation.key === after.explanation.key) return real;
  // Only the key's first word (the route's key rules) differs, so the URL's stored responses will not be reused.
  return [{ of: "key", from: keyText(before.explanation), to: `${keyText(after.explanation)} (fetched again)` }];
}

/** A cache key without its first word, which identifies the route's key rules. */
const keyText = ({ key }: Explanation): string => (key === undefined ? "none" : key.slice(key.indexOf(" ") + 1));

const ttlText = ({ rules }: Explanation): string =>
  Object.entries(rules.ttl)
    .map(([name, value]) => `${name} ${JSON.stringify(value)}`)
    .join(", ");
