import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { chainAt, parseBatches, previousChainAt } from '../format/batch.ts';
import type { LogEnd } from '../read/log-facts.ts';
import { damagedObject, type ArchiveFolder, type Extent, type LogObject } from './folder.ts';

const prefetchMax = { objects: 32, bytes: 64 * 1024 * 1024 } as const;

export function endOf({ index, term, offset, bytes, data }: BatchInfo): LogEnd {
  return { index, term, end: offset + bytes, chain: Buffer.from(chainAt(data)) };
}

/** Downloads and verifies the entries of one object. There is at least one. @throws FlotillaError DATA_CORRUPT */
export async function readEntries(
  folder: ArchiveFolder,
  object: LogObject,
  signal: AbortSignal,
): Promise<BatchInfo[]> {
  const data = await folder.read(object.key, signal);
  try {
    const batches = parseBatches(data);
    const last = batches.at(-1);
    if (last !== undefined && endOf(last).end === object.end) return batches;
  } catch (error) {
    if (!FlotillaError.is(error, 'DATA_CORRUPT')) throw error;
    throw damagedObject(object.key, `is damaged: ${error.message}`);
  }
  throw damagedObject(object.key, 'is damaged: it does not end at the position in its name');
}

/** Follows the archived log from a position up to its first hole or its end. It never skips a hole (S77). */
export class LogChain {
  /** The positions between the end of the chain and the next object, if a later object exists. */
  hole: Extent | undefined;
  readonly #folder: ArchiveFolder;
  readonly #from: LogEnd;
  readonly #signal: AbortSignal;

  constructor(folder: ArchiveFolder, from: LogEnd, signal: AbortSignal) {
    this.#folder = folder;
    this.#from = from;
    this.#signal = signal;
  }

  /** Yields objects that each continue the previous one. */
  async *objects(): AsyncGenerator<LogObject> {
    let position = this.#from.end;
    for await (const object of this.#folder.logObjects(position, this.#signal)) {
      if (object.end <= position) continue;
      if (object.start > position) {
        // A longer object, which is listed later, may still cover the hole.
        this.hole = { start: position, end: Math.min(object.start, this.hole?.end ?? Infinity) };
        continue;
      }
      this.hole = undefined;
      position = object.end;
      yield object;
    }
  }

  /** Yields the verified entries, one object at a time. @throws FlotillaError DATA_CORRUPT */
  async *entries(): AsyncGenerator<{ object: LogObject; batches: readonly BatchInfo[] }> {
    let last = this.#from;
    for await (const { object, reading } of this.#prefetched()) {
      const batches = (await reading).filter(({ index }) => index > last.index);
      const [first, newest] = [batches[0], batches.at(-1)];
      if (
        newest === undefined ||
        first?.index !== last.index + 1 ||
        !previousChainAt(first.data).equals(last.chain)
      )
        throw damagedObject(object.key, `does not continue the log after entry ${last.index}`);
      last = endOf(newest);
      yield { object, batches };
    }
  }

  async *#prefetched(): AsyncGenerator<{ object: LogObject; reading: Promise<BatchInfo[]> }> {
    const ahead: { object: LogObject; reading: Promise<BatchInfo[]> }[] = [];
    const isFull = (): boolean =>
      ahead.length >= prefetchMax.objects ||
      ahead.reduce((sum, { object }) => sum + object.bytes, 0) >= prefetchMax.bytes;
    for await (const object of this.objects()) {
      const read = (): Promise<BatchInfo[]> => readEntries(this.#folder, object, this.#signal);
      // The damage may be in the response and not in the object.
      const reading = read().catch((error: unknown) => {
        if (FlotillaError.is(error, 'DATA_CORRUPT')) return read();
        throw error;
      });
      // The error is reported when the caller reaches this object, which it may never do.
      reading.catch(() => undefined);
      ahead.push({ object, reading });
      while (isFull()) yield* ahead.splice(0, 1);
    }
    yield* ahead;
  }
}
