// Replaces too many tags of one kind by their stem, such as `product-` for `product-7`, so that an import of products
// invalidates products and nothing else. A stem matches every tag that has it, so it covers more than was purged, never
// less. Stems are stored and sent: a later release may give a tag more stems, but must keep these.

/** A stem ends with a separator, or before the number in `p7-en` or `shop:p7`. */
const STEM_END = /[^a-z0-9]+|^[a-z]+(?=[0-9])|[a-z](?=[0-9]+$)/g;
/** The maximum number of stems of one tag. This and `STEM_CHARACTERS` bound the look-ups for a tag. */
const STEMS_PER_TAG = 8;
const STEM_CHARACTERS = 128;
/**
 * The minimum fraction of purged tags that must share a stem to be folded into it. Each fold rebuilds the purge set, so
 * it must free enough room.
 */
const MIN_SHARE = 1 / 16;

/** The stems of a tag in lower case, the shortest first: `shop:` and `shop:product-` for `shop:product-7`. */
export function stemsOf(tag: string): readonly string[] {
  const stems: string[] = [];
  for (const end of tag.slice(0, STEM_CHARACTERS).matchAll(STEM_END)) {
    if (stems.push(tag.slice(0, end.index + end[0].length)) === STEMS_PER_TAG) break;
  }
  return stems;
}

/** Tags with one stem, as indices into the given list. */
interface Kind {
  readonly stem: string;
  readonly members: readonly number[];
}

/**
 * The largest group of tags with a common stem; undefined if it has less than `MIN_SHARE` of all tags. Narrows the
 * group to a longer stem if at least a third of its tags remain.
 */
export function commonestKind(tags: readonly string[]): Kind | undefined {
  const stems = tags.map((tag) => stemsOf(tag.toLowerCase()));
  let found: Kind | undefined;
  let min = Math.max(2, tags.length * MIN_SHARE);
  for (let depth = 0; depth < STEMS_PER_TAG; depth++) {
    let largest: Kind | undefined;
    for (const [stem, members] of Map.groupBy(found?.members ?? tags.keys(), (index) => stems[index]?.[depth])) {
      if (stem !== undefined && members.length > (largest?.members.length ?? 0)) largest = { stem, members };
    }
    if (largest === undefined || largest.members.length < min) break;
    found = largest;
    min = Math.max(min, found.members.length / 3);
  }
  return found;
}
