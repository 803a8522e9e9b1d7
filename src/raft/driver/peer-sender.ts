import { toError } from '../../errors/flotilla-error.ts';
import { mark } from '../../marks/marks.ts';
import type { Append, Index, Term } from '../core/types.ts';
import { toIndex } from '../core/types.ts';
import { isUnreadable, type BatchInfo, type RaftLog } from './raft-log.ts';
import type { Transport } from './transport/transport.ts';

interface SenderContext {
  currentTerm(): Term;
  /** Called when entries for the peer cannot be read. The queued appends are dropped, as if the network had lost them. */
  onDamaged(): void;
  onFailed(error: Error): void;
}

/**
 * Sends the leader's Append messages to one peer. The Raft core lists only the entries' indexes, so this class attaches their
 * bytes. Entries that are no longer cached are read from disk, and later Appends queue behind that read. The queue is bounded,
 * because the core limits the number of unacknowledged Appends.
 */
export class PeerSender {
  readonly #log: Pick<RaftLog, 'recent' | 'read'>;
  readonly #transport: Pick<Transport, 'send'>;
  readonly #context: SenderContext;
  readonly #queue: Append[] = [];
  #reading = false;
  #closed = false;

  constructor(
    log: Pick<RaftLog, 'recent' | 'read'>,
    transport: Pick<Transport, 'send'>,
    context: SenderContext,
  ) {
    this.#log = log;
    this.#transport = transport;
    this.#context = context;
  }

  send(message: Append): void {
    if (this.#reading) {
      this.#queue.push(message);
      return;
    }
    const batches = this.#fromMemory(message);
    if (batches !== undefined) return this.#transport.send(message, batches);
    this.#queue.push(message);
    this.#reading = true;
    this.#readQueue().then(
      () => {
        this.#reading = false;
      },
      (error: unknown) => this.#failed(error),
    );
  }

  close(): void {
    this.#closed = true;
    this.#queue.length = 0;
  }

  #failed(error: unknown): void {
    this.#reading = false;
    this.#queue.length = 0;
    if (isUnreadable(error)) {
      mark('readErrorOnLeader');
      this.#context.onDamaged();
    } else this.#context.onFailed(toError(error));
  }

  #fromMemory(message: Append): readonly BatchInfo[] | undefined {
    const range = rangeOf(message);
    return range === undefined ? [] : this.#log.recent(range.first, range.last);
  }

  async #readQueue(): Promise<void> {
    for (let message = this.#queue.shift(); message !== undefined; message = this.#queue.shift()) {
      // Skip an Append from an old term, because a truncation may have replaced its entries while it was queued.
      if (message.term !== this.#context.currentTerm()) continue;
      const batches = this.#fromMemory(message) ?? (await this.#fromDisk(message));
      if (this.#closed) return;
      if (batches === undefined) continue;
      if (message.term === this.#context.currentTerm()) this.#transport.send(message, batches);
    }
  }

  /** Reads an Append's entries from disk. Returns undefined if they were removed meanwhile, and the caller then drops the Append. */
  async #fromDisk(message: Append): Promise<readonly BatchInfo[] | undefined> {
    const batches: BatchInfo[] = [];
    const range = rangeOf(message);
    if (range === undefined) return batches;
    for (let next = range.first; next <= range.last;) {
      const part = await this.#log.read(next, range.last, Number.MAX_SAFE_INTEGER);
      if (part.length === 0) return undefined;
      for (const batch of part) batches.push(batch);
      next = toIndex(next + part.length);
    }
    return batches;
  }
}

function rangeOf(message: Append): { first: Index; last: Index } | undefined {
  const last = message.runs.at(-1);
  if (last === undefined) return undefined;
  return { first: toIndex(message.prevIndex + 1), last: toIndex(last.firstIndex + last.count - 1) };
}
