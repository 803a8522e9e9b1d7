import { hash } from 'node:crypto';

/**
 * Inputs of at least this many bytes are hashed with node:crypto. Although node:crypto allocates memory, it is faster than this
 * module for long inputs.
 */
const longBytes = 128;
const blockBytes = 64;
/** The byte offset in the final MD5 block at which the padding stores the input's length. */
const lengthAt = 56;

/**
 * The step indexes 0 to 63 of MD5, which runs four rounds of 16 steps. The tables below give the additive constant, the rotation
 * and the input word index for each step (RFC 1321).
 */
const steps = Array.from({ length: 64 }, (_, i) => i);
const addends = Int32Array.from(steps, (i) => Math.floor(Math.abs(Math.sin(i + 1)) * 2 ** 32));
const shiftsOfRounds = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];
const shifts = Uint8Array.from(steps, (i) => shiftsOfRounds[(i >> 4) * 4 + (i & 3)] ?? 0);
const order = Uint8Array.from(steps, (i) => ([i, 5 * i + 1, 3 * i + 5, 7 * i][i >> 4] ?? 0) & 15);

/** Scratch buffers shared by all calls. MD5 is little-endian, and this code assumes that the machine is too. */
const words = new Int32Array(blockBytes / 4);
const block = new Uint8Array(words.buffer);
const initialState = Int32Array.of(0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476);
const state = new Int32Array(4);
const digest = new Uint8Array(state.buffer);

/** Returns the 16-byte MD5 of `source` in [from, to). The next call overwrites the returned buffer. */
export function md5(source: Uint8Array, from: number, to: number): Uint8Array {
  if (to - from >= longBytes) {
    const text = hash('md5', source.subarray(from, to), 'binary');
    for (let i = 0; i < digest.length; i += 1) digest[i] = text.charCodeAt(i);
    return digest;
  }
  state.set(initialState);
  let at = from;
  for (; to - at >= blockBytes; at += blockBytes) {
    fill(source, at, blockBytes);
    addBlock();
  }
  const rest = to - at;
  fill(source, at, rest);
  block[rest] = 0x80;
  block.fill(0, rest + 1);
  if (rest >= lengthAt) {
    addBlock();
    block.fill(0);
  }
  words[lengthAt / 4] = (to - from) * 8;
  addBlock();
  return digest;
}

function fill(source: Uint8Array, at: number, bytes: number): void {
  for (let i = 0; i < bytes; i += 1) block[i] = source[at + i] ?? 0;
}

function addBlock(): void {
  let a = state[0] ?? 0;
  let b = state[1] ?? 0;
  let c = state[2] ?? 0;
  let d = state[3] ?? 0;
  for (let i = 0; i < 64; i += 1) {
    const sum = (a + mixed(i, b, c, d) + (addends[i] ?? 0) + (words[order[i] ?? 0] ?? 0)) | 0;
    const shift = shifts[i] ?? 0;
    a = d;
    d = c;
    c = b;
    b = (b + ((sum << shift) | (sum >>> (32 - shift)))) | 0;
  }
  add(0, a);
  add(1, b);
  add(2, c);
  add(3, d);
}

function add(word: number, value: number): void {
  state[word] = (state[word] ?? 0) + value;
}

function mixed(step: number, b: number, c: number, d: number): number {
  if (step < 16) return d ^ (b & (c ^ d));
  if (step < 32) return c ^ (d & (b ^ c));
  return step < 48 ? b ^ c ^ d : c ^ (b | ~d);
}
