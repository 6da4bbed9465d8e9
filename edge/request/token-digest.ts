// The digest that stands for a token in a cache key: SHA-256 (FIPS 180-4). Two tokens with one digest would read each
// other's responses, so the fast hash that places keys does not suffice. Keys are made synchronously in pure code, which
// has neither `crypto.subtle` nor `node:crypto`.

const PRIMES: number[] = [];
for (let number = 2; PRIMES.length < 64; number += 1) {
  if (PRIMES.every((prime) => number % prime !== 0)) PRIMES.push(number);
}

/** The constants are the first 32 bits of the fractions of primes' roots (sections 4.2.2 and 5.3.3). */
const fractionOf = (root: number): number => ((root % 1) * 2 ** 32) | 0;
const ROUNDS = PRIMES.map(Math.cbrt).map(fractionOf);
const INITIAL = PRIMES.slice(0, 8).map(Math.sqrt).map(fractionOf);

const rotated = (word: number, by: number): number => (word >>> by) | (word << (32 - by));

/** SHA-256 of a token's UTF-8 bytes, in hexadecimal. */
export function tokenDigest(token: string): string {
  const bytes = new TextEncoder().encode(token);
  const padded = new Uint8Array(Math.ceil((bytes.length + 9) / 64) * 64);
  padded.set(bytes);
  padded[bytes.length] = 0x80;
  const message = new DataView(padded.buffer);
  message.setUint32(padded.length - 4, bytes.length * 8);
  let state = INITIAL;
  for (let start = 0; start < padded.length; start += 64) state = compressed(state, scheduleOf(message, start));
  return state.map((word) => (word >>> 0).toString(16).padStart(8, "0")).join("");
}

/** The 64 words for the block at `start` (section 6.2.2, step 1). */
function scheduleOf(message: DataView, start: number): number[] {
  const words: number[] = [];
  const back = (by: number): number => words[words.length - by] ?? 0;
  while (words.length < 16) words.push(message.getInt32(start + 4 * words.length));
  while (words.length < 64) {
    const early = rotated(back(15), 7) ^ rotated(back(15), 18) ^ (back(15) >>> 3);
    const late = rotated(back(2), 17) ^ rotated(back(2), 19) ^ (back(2) >>> 10);
    words.push((back(16) + early + back(7) + late) | 0);
  }
  return words;
}

/** The state after one block (steps 2 to 4). */
function compressed(state: readonly number[], words: readonly number[]): number[] {
  let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = state;
  for (let round = 0; round < 64; round += 1) {
    const input = h + (ROUNDS[round] ?? 0) + (words[round] ?? 0);
    const first = input + (rotated(e, 6) ^ rotated(e, 11) ^ rotated(e, 25)) + ((e & f) ^ (~e & g));
    const second = (rotated(a, 2) ^ rotated(a, 13) ^ rotated(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
    [a, b, c, d, e, f, g, h] = [(first + second) | 0, a, b, c, (d + first) | 0, e, f, g];
  }
  return [a, b, c, d, e, f, g, h].map((word, index) => (word + (state[index] ?? 0)) | 0);
}
