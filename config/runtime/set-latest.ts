// Limits a map that only has to remember what was set last. A map lists its keys in the order in which they were added.

/** Sets a value as the latest one, and deletes the oldest ones beyond `max`. */
export function setLatest<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, max: number): void {
  map.delete(key);
  map.set(key, value);
  for (const oldest of map.keys()) {
    if (map.size <= max) return;
    map.delete(oldest);
  }
}
