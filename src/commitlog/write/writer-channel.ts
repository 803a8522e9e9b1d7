import { counter, type WriterFailure, type WriterStart } from './writer-port.ts';

/**
 * The memory shared by the main thread and the log writer thread. The main thread submits operations by advancing `published`,
 * and the writer advances `consumed` when it has executed them. Only the `notified` flag is written by both threads.
 */

/**
 * The positions of the shared values in the Int32 array `words`. `published` counts the operations that the main thread has
 * submitted, and `consumed` counts those that the writer thread has executed. Both wrap around on overflow.
 */
export const word = { published: 0, consumed: 1, notified: 2, count: 4 } as const;

/** The positions of one operation's fields in the shared Float64 array `ops`. WriterOp describes the fields. */
export const opField = {
  kind: 0,
  /** The operation's sequence number. If the operation is split into parts, this field is 0 in all parts but the last. */
  seq: 1,
  /** The offset of the operation's data in the shared ring buffer `staging`. `bytes` is the length of the data. */
  staged: 2,
  bytes: 3,
  position: 4,
  index: 5,
  term: 6,
  end: 7,
  chainLow: 8,
  chainHigh: 9,
  commit: 10,
  extra: 11,
  count: 12,
} as const;

export const opSlots = 8192;

export interface WriterChannel {
  readonly words: Int32Array;
  readonly counters: Float64Array;
  readonly ops: Float64Array;
  readonly staging: Buffer;
}

interface WriterMemory {
  readonly words: SharedArrayBuffer;
  readonly counters: SharedArrayBuffer;
  readonly ops: SharedArrayBuffer;
  readonly staging: SharedArrayBuffer;
}

export function newWriterMemory(stagingBytes: number): WriterMemory {
  return {
    words: new SharedArrayBuffer(word.count * 4),
    counters: new SharedArrayBuffer(counter.count * 8),
    ops: new SharedArrayBuffer(opSlots * opField.count * 8),
    staging: new SharedArrayBuffer(stagingBytes),
  };
}

export function openChannel(memory: WriterMemory): WriterChannel {
  return {
    words: new Int32Array(memory.words),
    counters: new Float64Array(memory.counters),
    ops: new Float64Array(memory.ops),
    staging: Buffer.from(memory.staging),
  };
}

/** The `workerData` with which the main thread starts the log writer thread. */
export interface WriterThreadStart extends WriterStart {
  readonly memory: WriterMemory;
}

/** Messages from the writer thread. `progress` only wakes the main thread, which then reads the shared counters. */
export type WriterReport =
  | { readonly kind: 'progress' }
  | { readonly kind: 'rolled'; readonly base: number }
  | { readonly kind: 'floor'; readonly position: number }
  | { readonly kind: 'syncMark' }
  | ({ readonly kind: 'failed' } & WriterFailure)
  | { readonly kind: 'closed' };
