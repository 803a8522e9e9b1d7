import { chainAt, parseBatches, previousChainAt } from '../../../src/commitlog/format/batch.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { BatchInfo } from '../../../src/raft/driver/raft-log.ts';

/** A committed log entry. */
export interface Entry {
  readonly batch: BatchInfo;
  /** Undefined for the first entry of a log. */
  readonly previous: Entry | undefined;
  /** When a broker first applied the entry, in simulated µs. */
  readonly appliedUs: number;
}

/** Keeps every entry that any broker has applied. The entries form a tree, in which each recovery or restore starts a branch. */
export class EntryLedger {
  /** The entries by their chain checksum. */
  readonly #entries = new Map<string, Entry>();

  add({ data, index }: BatchInfo, nowUs: number): Entry {
    const known = this.find(chainAt(data));
    if (known !== undefined) return known;
    const [batch] = parseBatches(Buffer.from(data));
    const previous = this.find(previousChainAt(data));
    assert(
      batch !== undefined && (previous?.batch.index ?? 0) === index - 1,
      `entry ${index} follows an entry that was never committed (C42)`,
    );
    const entry = { batch, previous, appliedUs: nowUs };
    this.#entries.set(chainAt(data).toString('hex'), entry);
    return entry;
  }

  find(chain: Buffer): Entry | undefined {
    return this.#entries.get(chain.toString('hex'));
  }
}

/** Returns the whole log that ends with this entry. */
export function logUpTo(last: Entry | undefined): readonly Entry[] {
  const entries: Entry[] = [];
  for (let entry = last; entry !== undefined; entry = entry.previous) entries.push(entry);
  return entries.toReversed();
}

/** Returns the CommitLog position after the entry. */
export function endOf({ batch }: Entry): number {
  return batch.offset + batch.bytes;
}
