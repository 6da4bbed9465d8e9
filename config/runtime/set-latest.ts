// Limits a map that only has to remember what was set last. A map lists its keys in the order in which they were added.

/** Sets a value as the latest one, and deletes the oldest ones beyond `most`. */
export function setLatest<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, most: number): void {
  map.delete(key);
  map.set(key, value);
  for (const oldest of map.keys()) {
    if (map.size <= most) return;
    map.delete(oldest);
  }
}
