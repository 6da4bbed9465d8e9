// The bytes of the large file. Each byte is derived from its position alone, so any part can be generated and checked
// by itself.

/**
 * Fills `target` with the file's bytes from `offset` on. Each byte is one of the four bytes of a 32-bit hash of its
 * position, so the content differs everywhere and is repeatable.
 */
export function fillBytes(target: Uint8Array, offset: number): void {
  for (let index = 0; index < target.length; index++) {
    const position = offset + index;
    target[index] = mix(Math.floor(position / 4)) >>> ((position % 4) * 8);
  }
}

/** A 32-bit finaliser: each bit of the input changes about half of the output's. */
function mix(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x45d9f3b);
  hash = Math.imul(hash ^ (hash >>> 15), 0x119de1f3);
  return hash ^ (hash >>> 16);
}
