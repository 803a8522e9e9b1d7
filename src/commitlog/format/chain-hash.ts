/**
 * SHA-256 (FIPS 180-4) of exactly 16 bytes, truncated to 8. Every read of a batch verifies one such hash, and for an input
 * this small a call of `node:crypto` costs several times as much as the hash itself.
 */
const rounds = 64;
const primes: number[] = [];
for (let n = 2; primes.length < rounds; n++) if (primes.every((prime) => n % prime !== 0)) primes.push(n);

/** The standard defines its constants as the first 32 bits of the fractional parts of roots of primes. */
const fraction = (root: number): number => Math.floor((root % 1) * 2 ** 32);
const initial = Int32Array.from(primes.slice(0, 8), (prime) => fraction(Math.sqrt(prime)));
const constants = Int32Array.from(primes, (prime) => fraction(Math.cbrt(prime)));

/** The message schedule. Words 4 to 15 are the padding of a 128-bit message and never change. */
const words = new Int32Array(rounds);
words[4] = 1 << 31;
words[15] = 128;

/** Returns the first 8 bytes of the SHA-256 of the first 16 bytes of `input`. */
export function chainHash(input: Buffer): Buffer {
  expand(input);
  let a = initial[0] ?? 0;
  let b = initial[1] ?? 0;
  let c = initial[2] ?? 0;
  let d = initial[3] ?? 0;
  let e = initial[4] ?? 0;
  let f = initial[5] ?? 0;
  let g = initial[6] ?? 0;
  let h = initial[7] ?? 0;
  for (let i = 0; i < rounds; i++) {
    const mixed = (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g));
    const first = (h + mixed + (constants[i] ?? 0) + (words[i] ?? 0)) | 0;
    const second = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
    h = g;
    g = f;
    f = e;
    e = (d + first) | 0;
    d = c;
    c = b;
    b = a;
    a = (first + second) | 0;
  }
  return digestOf(a, b);
}

function expand(input: Buffer): void {
  for (let i = 0; i < 4; i++) words[i] = input.readInt32BE(4 * i);
  for (let i = 16; i < rounds; i++) {
    const far = words[i - 15] ?? 0;
    const near = words[i - 2] ?? 0;
    words[i] =
      (words[i - 16] ?? 0) +
      (rotate(far, 7) ^ rotate(far, 18) ^ (far >>> 3)) +
      (words[i - 7] ?? 0) +
      (rotate(near, 17) ^ rotate(near, 19) ^ (near >>> 10));
  }
}

function digestOf(a: number, b: number): Buffer {
  const digest = Buffer.allocUnsafe(8);
  digest.writeInt32BE((a + (initial[0] ?? 0)) | 0, 0);
  digest.writeInt32BE((b + (initial[1] ?? 0)) | 0, 4);
  return digest;
}

function rotate(word: number, bits: number): number {
  return (word >>> bits) | (word << (32 - bits));
}
