import { Worker } from 'node:worker_threads';
import { assert } from '../../errors/flotilla-error.ts';
import type { DurationHistogram } from '../../metrics/duration-histogram.ts';
import { toSeq } from '../../raft/core/types.ts';
import { systemDisk } from '../../runtime/disk.ts';
import { paths } from '../format/paths.ts';
import { deferralFactor, idleSyncMs } from './log-executor.ts';
import {
  newWriterMemory,
  openChannel,
  opField as F,
  opSlots,
  word,
  type WriterChannel,
  type WriterReport,
  type WriterThreadStart,
} from './writer-channel.ts';
import {
  counter,
  emptyOp,
  opKind,
  storageFailed,
  syncTimesOf,
  writerFailure,
  type LogWriterEvents,
  type LogWriterFactory,
  type LogWriterPort,
  type WriterOp,
  type WriterStart,
} from './writer-port.ts';

/**
 * The size of the staging ring, a shared ring buffer that passes data to the writer thread. Data that does not fit yet waits on
 * the main thread.
 */
const stagingBytes = 8 * 1024 * 1024;
const closeTimeoutMs = 30_000;
/** The size of the writer thread's V8 young generation. The thread allocates little, so a larger size would waste memory. */
const writerYoungMebibytes = 4;

/** Creates a log writer that runs in a worker thread and uses the real file system. */
export const threadWriter: LogWriterFactory = (start, events) => new LogWriter(start, events);

/** The main thread's interface to the writer thread. It copies data into shared memory and receives progress reports. */
class LogWriter implements LogWriterPort {
  readonly #channel: WriterChannel;
  readonly #events: LogWriterEvents;
  readonly #worker: Worker;
  readonly #exited: Promise<void>;
  /**
   * The ring buffer position at which each submitted operation's data ends. Once the writer thread has executed an operation, the
   * main thread can reuse the ring buffer up to that position.
   */
  readonly #stagedEnd = new Float64Array(opSlots);
  #waiting: WriterOp[] = [];
  #waitingFrom = 0;
  /** How many bytes of the first waiting operation have already been passed to the writer thread. */
  #partDone = 0;
  #waitingBytes = 0;
  #published = 0;
  #consumed = 0;
  #stageHead = 0;
  #stageTail = 0;
  #writtenSeq = 0;
  #state: 'open' | 'closing' | 'closed' | 'failed' = 'open';
  /** Fires when no operation has been queued for `idleSyncMs`, and makes the writer thread perform its deferred syncs. */
  readonly #quiet: NodeJS.Timeout;
  #quietMs = 0;
  readonly #markPath: string;
  #markSync: Promise<void> | undefined;

  constructor(start: WriterStart, events: LogWriterEvents) {
    const memory = newWriterMemory(stagingBytes);
    this.#channel = openChannel(memory);
    this.#events = events;
    this.#markPath = paths.flushMark(start.dir);
    const workerData: WriterThreadStart = { ...start, memory };
    this.#worker = new Worker(new URL('./writer-thread.js', import.meta.url), {
      workerData,
      name: 'log-writer',
      resourceLimits: { maxYoungGenerationSizeMb: writerYoungMebibytes },
    });
    this.#worker.on('message', (report: WriterReport) => this.#onReport(report));
    this.#worker.on('error', (error: Error) => this.#fail(error));
    this.#quiet = setTimeout(() => this.#onQuiet(), idleSyncMs);
    this.#exited = new Promise((resolve) => {
      this.#worker.once('exit', () => {
        this.#fail(new Error('the log writer thread exited'));
        resolve();
      });
    });
  }

  get writtenSeq(): number {
    return this.#writtenSeq;
  }

  get pendingBytes(): number {
    return this.#waitingBytes + this.#stageHead - this.#stageTail;
  }

  counterValue(which: keyof typeof counter): number {
    return this.#channel.counters[counter[which]] ?? 0;
  }

  get syncTimes(): DurationHistogram {
    return syncTimesOf(this.#channel.counters);
  }

  push(op: WriterOp): void {
    if (this.#state === 'failed') return;
    assert(this.#state === 'open', 'the log writer is closed');
    this.#quiet.refresh();
    this.#quietMs = 0;
    this.#enqueue(op);
  }

  /** On a slow disk, a pause between operations usually means that their senders are waiting for the disk, and will soon continue. */
  #onQuiet(): void {
    this.#quietMs += idleSyncMs;
    const isBusy = this.#published !== this.#consumed;
    if (isBusy || this.#quietMs < deferralFactor * this.counterValue('lastSyncMs')) this.#quiet.refresh();
    else this.#enqueue({ ...emptyOp, kind: opKind.idle });
  }

  #enqueue(op: WriterOp): void {
    this.#waiting.push(op);
    this.#waitingBytes += op.data.length;
    this.#pump();
  }

  async close(): Promise<void> {
    if (this.#state === 'open') {
      this.push({ ...emptyOp, kind: opKind.close });
      this.#state = 'closing';
    }
    clearTimeout(this.#quiet);
    const timer = setTimeout(() => void this.#worker.terminate(), closeTimeoutMs);
    await this.#exited;
    clearTimeout(timer);
    await this.#markSync;
  }

  #pump(): void {
    const before = this.#published;
    while (this.#waitingFrom < this.#waiting.length && this.#slotsFree() > 0) {
      const op = this.#waiting[this.#waitingFrom];
      if (op === undefined || !this.#publish(op)) break;
      this.#waitingFrom += 1;
    }
    if (this.#waitingFrom === this.#waiting.length || this.#waitingFrom > 1024) {
      this.#waiting = this.#waiting.slice(this.#waitingFrom);
      this.#waitingFrom = 0;
    }
    if (this.#published === before) return;
    Atomics.store(this.#channel.words, word.published, this.#published);
    Atomics.notify(this.#channel.words, word.published);
  }

  #slotsFree(): number {
    return opSlots - ((this.#published - this.#consumed) | 0);
  }

  /**
   * Copies an operation's data into the ring buffer shared with the writer thread, in several parts if necessary. Returns false
   * if some of the data does not fit yet, in which case the next call continues with the rest.
   */
  #publish(op: WriterOp): boolean {
    const { staging } = this.#channel;
    do {
      const rest = op.data.length - this.#partDone;
      const at = this.#stageHead % staging.length;
      const free = staging.length - (this.#stageHead - this.#stageTail);
      if (op.kind !== opKind.data && rest > staging.length - at) {
        // This operation would wrap around the end of the ring buffer. Only `data` operations may be split, so skip to the start.
        if (free < staging.length - at) return false;
        this.#stageHead += staging.length - at;
        continue;
      }
      if (op.kind !== opKind.data && rest > free) return false;
      const part = Math.min(rest, free, staging.length - at);
      if ((rest > 0 && part === 0) || this.#slotsFree() === 0) return false;
      // `fill` is used because `copy` writes to shared memory byte by byte, which takes seven times as long.
      staging.fill(op.data.subarray(this.#partDone, this.#partDone + part), at, at + part);
      this.#writeSlot(op, at, part);
      this.#partDone += part;
      this.#waitingBytes -= part;
    } while (this.#partDone < op.data.length);
    this.#partDone = 0;
    return true;
  }

  #writeSlot(op: WriterOp, staged: number, part: number): void {
    const { ops } = this.#channel;
    const slot = (this.#published >>> 0) % opSlots;
    const at = slot * F.count;
    const complete = this.#partDone + part === op.data.length;
    ops[at + F.kind] = op.kind;
    ops[at + F.seq] = complete ? op.seq : 0;
    ops[at + F.staged] = staged;
    ops[at + F.bytes] = part;
    ops[at + F.position] = op.position + this.#partDone;
    ops[at + F.index] = complete ? op.index : 0;
    ops[at + F.term] = op.term;
    ops[at + F.end] = op.end;
    ops[at + F.chainLow] = op.chain.length === 8 ? op.chain.readUInt32LE(0) : 0;
    ops[at + F.chainHigh] = op.chain.length === 8 ? op.chain.readUInt32LE(4) : 0;
    ops[at + F.commit] = op.commit;
    ops[at + F.extra] = op.extra;
    this.#stageHead += part;
    this.#stagedEnd[slot] = this.#stageHead;
    this.#published = (this.#published + 1) | 0;
  }

  #onReport(report: WriterReport): void {
    switch (report.kind) {
      case 'progress':
        this.#progress();
        break;
      case 'rolled':
        this.#events.onRolled(report.base);
        break;
      case 'floor':
        this.#events.onFloor(report.position);
        break;
      case 'syncMark':
        this.#markSync ??= this.#syncMark()
          .catch((error: unknown) => this.#fail(storageFailed(writerFailure(error))))
          .finally(() => (this.#markSync = undefined));
        break;
      case 'failed':
        this.#fail(storageFailed(report));
        break;
      case 'closed':
        this.#progress();
        if (this.#state === 'closing') this.#state = 'closed';
        break;
    }
  }

  /** If the file cannot be opened, for example for lack of descriptors, the writer thread syncs it through its own descriptor. */
  async #syncMark(): Promise<void> {
    const file = await systemDisk.openAsync(this.#markPath, 'write').catch(() => undefined);
    if (file === undefined && this.#state === 'open') this.#enqueue({ ...emptyOp, kind: opKind.idle });
    try {
      await file?.sync();
    } finally {
      await file?.close();
    }
  }

  #progress(): void {
    const { words, counters } = this.#channel;
    // Clear `notified` before reading the counters, so that the writer thread sends a new message for any later progress.
    Atomics.store(words, word.notified, 0);
    if (this.#state === 'failed') return;
    const consumed = Atomics.load(words, word.consumed);
    if (consumed !== this.#consumed) {
      this.#consumed = consumed;
      this.#stageTail = this.#stagedEnd[((consumed - 1) >>> 0) % opSlots] ?? this.#stageTail;
      this.#pump();
    }
    const seq = counters[counter.writtenSeq] ?? 0;
    if (seq <= this.#writtenSeq) return;
    this.#writtenSeq = seq;
    this.#events.onWritten(toSeq(seq));
  }

  #fail(error: Error): void {
    if (this.#state === 'failed' || this.#state === 'closed') return;
    this.#state = 'failed';
    clearTimeout(this.#quiet);
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#events.onFailed(error);
  }
}
