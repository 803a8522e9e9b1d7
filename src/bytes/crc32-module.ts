/** The size of one SIMD word. */
const wordBytes = 16;
/** `fold` combines each word with the words that lie this many places before it. */
const distances = [145, 183, 211, 300];
/** How far `fold` looks back. */
export const historyBytes = wordBytes * Math.max(...distances);
/** The bytes that one iteration of the loop processes. `fold` requires a positive multiple of this size. */
export const stepBytes = 4 * wordBytes;

export interface FoldModule {
  /** The module's 64 KiB of memory. The arguments of `fold` are positions in it. */
  readonly memory: { readonly buffer: ArrayBuffer };
  /** XORs four earlier words into each word from `data` to `end`. The words that precede `data` start at `history`. */
  readonly fold: (data: number, history: number, end: number) => void;
}

/** TypeScript declares this global only for browsers. */
declare const WebAssembly: {
  readonly Module: new (binary: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: FoldModule };
};

type Code = readonly number[];

// The constants of WebAssembly's binary format.
const magicAndVersion = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
const sections = { type: 1, function: 3, memory: 5, export: 7, code: 10 } as const;
const types = { i32: 0x7f, function: 0x60, none: 0x40 } as const;
const exportKinds = { function: 0, memory: 2 } as const;
const op = { loop: 0x03, end: 0x0b, brIf: 0x0d, localGet: 0x20, localSet: 0x21, simd: 0xfd } as const;
const i32 = { const: 0x41, ltU: 0x49, add: 0x6a } as const;
const v128 = { load: 0x00, store: 0x0b, xor: 0x51 } as const;
const anyAlignment = 0;
const noMaximum = 0;

/** Encodes a natural number as LEB128, so that it is valid both as a signed and as an unsigned number. */
const leb = (n: number): Code => (n < 0x40 ? [n] : [(n & 0x7f) | 0x80, ...leb(n >> 7)]);
const vector = (items: readonly (Code | number)[]): Code => [...leb(items.length), ...items.flat()];
const section = (id: number, ...items: Code[]): Code => [id, ...vector(vector(items))];
const exported = (name: string, kind: number): Code => [...vector([...Buffer.from(name)]), kind, 0];

const get = (local: number): Code => [op.localGet, local];
const advance = (local: number): Code => [
  ...get(local),
  i32.const,
  ...leb(stepBytes),
  i32.add,
  op.localSet,
  local,
];
const load = (local: number, offset: number): Code => [
  ...get(local),
  op.simd,
  v128.load,
  anyAlignment,
  ...leb(offset),
];
const store = (local: number, offset: number, value: Code): Code =>
  get(local).concat(value, op.simd, v128.store, anyAlignment, leb(offset));
const xor = (a: Code, b: Code): Code => [...a, ...b, op.simd, v128.xor];
const isBelow = (a: Code, b: Code): Code => [...a, ...b, i32.ltU];
const doWhile = (body: Code, condition: Code): Code => [
  op.loop,
  types.none,
  ...body,
  ...condition,
  op.brIf,
  0,
  op.end,
];

function foldBody(): Code {
  const [data, history, end] = [0, 1, 2];
  const step: number[] = [];
  for (let at = 0; at < stepBytes; at += wordBytes) {
    let word = load(data, at);
    for (const distance of distances)
      word = xor(word, load(history, historyBytes + at - distance * wordBytes));
    step.push(...store(data, at, word));
  }
  const locals = vector([]);
  const loop = doWhile([...step, ...advance(data), ...advance(history)], isBelow(get(data), get(end)));
  return [...locals, ...loop, op.end];
}

/**
 * Assembles the inner loop of `crc32`. Returns undefined if this process cannot run it, for example with `--jitless`, on a
 * processor without SIMD, or with a limit on its address space.
 */
export function loadFoldModule(): FoldModule | undefined {
  const binary = Uint8Array.from([
    ...magicAndVersion,
    ...section(sections.type, [types.function, ...vector([types.i32, types.i32, types.i32]), ...vector([])]),
    ...section(sections.function, [0]),
    ...section(sections.memory, [noMaximum, 1]),
    ...section(
      sections.export,
      exported('fold', exportKinds.function),
      exported('memory', exportKinds.memory),
    ),
    ...section(sections.code, vector(foldBody())),
  ]);
  try {
    return new WebAssembly.Instance(new WebAssembly.Module(binary)).exports;
  } catch {
    return undefined;
  }
}
