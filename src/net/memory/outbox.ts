import type { Writable } from 'node:stream';
import { pin, unpin } from '../../bytes/slabs.ts';
import { largeBytes } from '../../bytes/shared-bytes.ts';
import { Account } from './account.ts';
import { deliveryMemory } from './delivery-memory.ts';
import { inLaterTurn } from './turns.ts';

interface Queued {
  readonly chunk: Buffer;
  readonly onWritten: (() => void) | undefined;
}

interface OutboxOwner {
  /** Called if the client stops reading while its memory is needed. */
  evict(): void;
  /** Called whenever some bytes have left this process. */
  onWritten?(): void;
}

/**
 * Holds a client's unsent bytes by reference, charges them to the memory budget, and writes them in slices. Slices bound the copies
 * that TLS and WebSocket make and the work of one event loop turn, and they reveal whether a slow client is still reading.
 */
export class Outbox {
  readonly account: Account;
  readonly #stream: Writable;
  readonly #owner: OutboxOwner;
  readonly #queue: Queued[] = [];
  /** How much of the first chunk has been passed to the stream. */
  #offset = 0;
  #queuedBytes = 0;
  #onFlushed: (() => void) | undefined;
  #isScheduled = false;

  /** The owner must call `close` when the stream has closed. */
  constructor(stream: Writable, owner: OutboxOwner) {
    this.#stream = stream;
    this.#owner = owner;
    this.account = new Account(owner.evict.bind(owner));
  }

  /** The number of bytes that have not left this process. */
  get bytes(): number {
    return this.#queuedBytes + this.#stream.writableLength;
  }

  /**
   * Queues chunks for the next `flush`, or discards them if the stream has ended. The caller must not modify them afterwards.
   * @param onWritten called when the last chunk has left this process. It is not called if the write fails.
   */
  add(chunks: readonly Buffer[], onWritten?: () => void): void {
    if (!this.#stream.writable) return;
    let left = chunks.length;
    for (const chunk of chunks) {
      left -= 1;
      const shared = this.account.share(chunk);
      // The account's pin is not enough, because an eviction closes the account during a write.
      pin(shared);
      this.#queue.push({ chunk: shared, onWritten: left === 0 ? onWritten : undefined });
      this.#setQueued(this.#queuedBytes + chunk.length);
    }
  }

  /** Writes the next slice. The remaining slices follow as the client reads. */
  flush(): void {
    const room = deliveryMemory.sliceBytes - this.#stream.writableLength;
    if (!this.#stream.writable) this.#discard();
    else if (room > 0 && this.#queue.length > 0) this.#writeSlice(room);
    if (this.#queue.length > 0) return;
    const onFlushed = this.#onFlushed;
    this.#onFlushed = undefined;
    onFlushed?.();
  }

  /** Flushes, and calls `end` once the stream has been given all bytes. */
  finish(end: () => void): void {
    this.#onFlushed = end;
    this.flush();
  }

  close(): void {
    this.#discard();
    this.account.close();
  }

  #setQueued(bytes: number): void {
    deliveryMemory.backlogs += Number(bytes >= largeBytes) - Number(this.#queuedBytes >= largeBytes);
    this.#queuedBytes = bytes;
  }

  #discard(): void {
    this.#queue.length = 0;
    this.#setQueued(0);
    this.#offset = 0;
  }

  #writeSlice(bytes: number): void {
    const pieces: Buffer[] = [];
    let room = bytes;
    for (const { chunk } of this.#queue) {
      const end = Math.min(chunk.length, this.#offset + room);
      pieces.push(end - this.#offset === chunk.length ? chunk : chunk.subarray(this.#offset, end));
      room -= end - this.#offset;
      this.#offset = end === chunk.length ? 0 : end;
      if (room === 0) break;
    }
    this.#setQueued(this.#queuedBytes - (bytes - room));
    const finished = this.#queue.splice(0, this.#offset === 0 ? pieces.length : pieces.length - 1);
    const last = pieces.pop();
    this.#stream.cork();
    for (const piece of pieces) this.#stream.write(piece);
    this.#stream.write(last, (error) => {
      if (error === undefined || error === null) this.#written(finished, bytes - room);
    });
    this.#stream.uncork();
  }

  #written(finished: readonly Queued[], bytes: number): void {
    this.account.progressed(bytes);
    for (const { chunk, onWritten } of finished) {
      this.account.release(chunk);
      // A destroyed stream also reports success for a write that its connection is still sending.
      if (!this.#stream.destroyed) unpin(chunk);
      onWritten?.();
    }
    this.#owner.onWritten?.();
    if (this.#queue.length === 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    inLaterTurn(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }
}
