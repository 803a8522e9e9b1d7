import { assert } from '../../errors/flotilla-error.ts';
import { refused, unknown, type Outcome } from '../../errors/outcome.ts';
import type { ErrorCode } from '../../errors/codes.ts';
import type { Index } from '../../raft/core/types.ts';
import type { Refusals } from '../../metrics/refusals.ts';
import type { BatchDraft } from '../../raft/driver/raft-log.ts';
import { LatencyWindow } from '../../runtime/latency-window.ts';
import type { Reply } from '../api.ts';
import { maySpend, type Share } from '../share.ts';
import { expired, noFormat, notLeader, overloaded } from './refusals.ts';
import { SendBacklog, waitMsMin, type QueuedSend, type SendTiming } from './send-backlog.ts';
import type { LeaderHost } from './host.ts';

/** Collects the records of a draft, which is a log entry that has not been proposed yet. */
export interface DraftBuilder {
  readonly parts: Buffer[];
  recordCount: number;
  bytes: number;
  /**
   * Whether the log entry must be written even if the disk is full (see `BatchDraft.essential`). The flag starts as true, and is
   * set to false when a producer's messages are added to the entry.
   */
  essential: boolean;
  /** The time on the leader's clock, from which deadlines are calculated. */
  readonly nowMs: number;
  /** The store time of the log entry and its messages. */
  readonly storeMs: number;
}

/**
 * A request that must be written to the log. Once it is queued, exactly one of `applied` and `failed` is called, unless
 * `emit` returns false.
 */
export interface Work {
  /** The approximate number of bytes that the request adds to the log. These bytes count against `maxPendingBytes`. */
  readonly bytes: number;
  /** Tracks how much of `maxPendingBytes` the request's topic uses. Absent if the request does not store messages. */
  readonly share?: Share;
  /** The oldest data format that can store the request's records. Absent if every format can, or if the caller has checked. */
  readonly since?: number;
  /** Set only for a producer's send. Other requests may overtake such a send, and it may be shed. */
  readonly timing?: SendTiming | undefined;
  /** The number of producers' sends, if the request combines several. */
  readonly sends?: number;
  /**
   * Returns one request for each of the combined sends. They take this request's place if it cannot be written whole, which includes
   * the case that `emit` returns false.
   */
  split?(): readonly Work[];
  /** Whether all messages of a producer's send are already stored or in flight. */
  isDuplicate?(): boolean;
  /**
   * Adds the request's records to the log entry that is being built. Returns false if the reply has already been sent and
   * nothing needs to be appended. To wait for all earlier log entries without writing anything, add no records and return true.
   */
  emit(draft: DraftBuilder): boolean;
  /** Reverts the effects of `emit` if the log entry could not be proposed. The requests in one entry are undone newest first. */
  undo?(): void;
  /** Called when the request's log entry has been assigned an index. Only the deliberate `ackEarly` bug uses this callback. */
  proposed?(): void;
  applied(): void;
  failed(outcome: Outcome<never>): void;
  /** If present, this method is called instead of `failed` when `submit` refuses the request, or when it is shed. */
  notQueued?(refusal: Outcome<never>): void;
}

type Send = Work & QueuedSend;

/** A log entry that is being built. */
interface Entry {
  readonly builder: DraftBuilder;
  readonly works: Work[];
  readonly bytesMax: number;
  readonly startedMs: number;
  sendBytes: number;
}

/** A log entry that has been proposed but not yet applied. */
interface Flight {
  readonly works: Work[];
  readonly index: Index;
  readonly parts: readonly Buffer[];
  readonly proposedMs: number;
  readonly bytes: number;
  /** The size of this entry and of those that were in flight before it. */
  readonly windowBytes: number;
}

/** A reply that waits for the sends that were in the backlog at `sinceMs`. */
interface Fence {
  readonly work: Work;
  readonly share: Share | undefined;
  readonly sinceMs: number;
}

export interface WorkQueueOptions {
  readonly groupName: string;
  readonly maxPendingBytes: number;
  readonly format: () => number;
  readonly clock: () => number;
  readonly elapsedMs: () => number;
  readonly time: { storeMs(leaderMs: number): number; correction(): Work | undefined };
  readonly refusals: Refusals;
  readonly host: Pick<LeaderHost, 'onWork'>;
  /**
   * Called when all waiting requests have been added to a log entry that still has `roomBytes` of space. Returns further requests
   * to add to that entry.
   */
  readonly onClosing: (draft: DraftBuilder, roomBytes: number) => readonly Work[];
}

/**
 * The fraction of `maxPendingBytes` that is reserved for requests other than sends, so that fast producers cannot block leases
 * and acks.
 */
const reservedPart = 1 / 8;
/** The requests of one entry complete in one event loop turn. */
export const worksPerEntry = 512;
/** The waiting sends move to the backlog when one that has waited this long does not fit in the next log entry. */
const backlogAfterMs = 100;
/** A new leader often finds many sends waiting, before it knows how fast its log is. */
const initialWindowBytes = 512 * 1024;
const unfenced = unknown('the change took effect, but the leader could not complete the sends before it');

/**
 * Queues the leader's requests for the log, batches them into log entries, and completes each request when its entry is applied.
 * Requests are written in arrival order, except that sends wait in a `SendBacklog` while the log cannot keep up with them.
 */
export class WorkQueue {
  readonly #waiting: Work[] = [];
  /**
   * The index of the first request in `#waiting` that is not in a log entry yet. Earlier elements are removed from the array in
   * bulk.
   */
  #head = 0;
  #gathered: { readonly draft: BatchDraft; readonly works: Work[] } | undefined;
  readonly #flights: Flight[] = [];
  readonly #backlog = new SendBacklog<Send>();
  readonly #fences: Fence[] = [];
  /** Set if the latest entry had no room for the backlog, which other requests could otherwise starve. */
  #isBacklogFirst = false;
  /** Limits the sends in flight, because a quiet topic cannot overtake them. */
  readonly #window = new LatencyWindow(initialWindowBytes);
  /** The time from the proposal of the latest applied entry until it was applied. */
  #commitMs = 0;
  #pendingBytes = 0;
  #waitingBytes = 0;
  #closed = false;
  readonly #options: WorkQueueOptions;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  get pendingBytes(): number {
    return this.#pendingBytes;
  }
  /** The total size of the queued requests that have not been added to a log entry yet. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }
  /** The records of each log entry that has been proposed but not yet applied. */
  get partsInFlight(): readonly (readonly Buffer[])[] {
    return this.#flights.map(({ parts }) => parts);
  }
  /**
   * Whether more requests are waiting or in flight than two log entries hold. The backlog does not count, as it delays only sends.
   * Combined sends count once, because they take one of an entry's `worksPerEntry` places.
   */
  get isCongested(): boolean {
    const waiting = this.#waiting.length - this.#head;
    return this.#flights.reduce((sum, { works }) => sum + works.length, waiting) > 2 * worksPerEntry;
  }
  get hasWork(): boolean {
    return this.#head < this.#waiting.length || this.#backlog.size > 0;
  }

  /**
   * Queues a request for the log, and returns true. Fails the request and returns false if leadership has ended, the data format
   * is too old, or the request would exceed `maxPendingBytes` or its topic's share of that limit.
   */
  submit(work: Work): boolean {
    const refusal = this.refusal(work.since) ?? this.#overload(work);
    if (refusal !== undefined) {
      refuse(work, refusal);
      return false;
    }
    this.#pendingBytes += work.bytes;
    if (work.share !== undefined) work.share.held += work.bytes;
    this.#waitingBytes += work.bytes;
    const wasIdle = !this.hasWork;
    if (this.#backlog.size > 0 && isNewSend(work)) this.#backlog.add(work, work.timing.arrivedMs);
    else this.#waiting.push(work);
    if (wasIdle) this.#options.host.onWork();
    return true;
  }

  /** Whether `submit` would accept a topic's sends of this total size one by one, without putting any in the backlog. */
  keepsUpWith(share: Share, bytes: number): boolean {
    // Each send raises its topic's share and lowers the remaining room, so it counts twice.
    return this.#backlog.size === 0 && maySpend(share, 2 * bytes, this.#sendRoom);
  }

  /**
   * Returns a reply that holds back a success until no earlier send can still be stored. A change that forbids sends must be confirmed
   * this way, because it overtakes the backlog. The earlier sends that are still there after `waitMsMin` are shed.
   * @param share selects the sends of one topic instead of all
   */
  afterSends<T>(reply: Reply<T>, share?: Share): Reply<T> {
    return (outcome) => {
      if (outcome.kind !== 'done' || this.#pendingBytes === 0) return reply(outcome);
      const work: Work = {
        bytes: 0,
        emit: () => true,
        applied: () => reply(outcome),
        failed: () => reply(unfenced),
      };
      const emit = (): boolean => {
        if (!this.#backlog.has(share)) return true;
        this.#fences.push({ work, share, sinceMs: this.#options.elapsedMs() });
        return false;
      };
      return void this.submit({ ...work, emit });
    };
  }

  /** Refuses the sends that have waited too long under overload. Called about every 50 ms. */
  shed(): void {
    const nowMs = this.#options.elapsedMs();
    for (let fence = this.#fences[0]; fence !== undefined; fence = this.#fences[0]) {
      if (nowMs - fence.sinceMs < waitMsMin) break;
      this.#fences.shift();
      this.#shed(this.#backlog.remove(fence.sinceMs, fence.share));
      this.submit(fence.work);
    }
    if (this.#backlog.size === 0) return;
    const commitMs = Math.max(this.#commitMs, nowMs - (this.#flights[0]?.proposedMs ?? nowMs));
    this.#shed(this.#backlog.shed(nowMs, commitMs));
  }

  #shed(sends: readonly Send[]): void {
    for (const send of sends) {
      if (send.isDuplicate?.() === true) {
        this.#waiting.push(send);
        continue;
      }
      this.#waitingBytes -= send.bytes;
      this.#release(send);
      this.#options.refusals.count('overload');
      refuse(send, overloaded);
    }
  }

  /** Returns a refusal if leadership has ended, or if the broker group does not use the data format `since` yet. */
  refusal(since: number | undefined): Outcome<never> | undefined {
    if (this.#closed) return notLeader;
    const { format, groupName } = this.#options;
    return since !== undefined && format() < since ? noFormat(groupName, since) : undefined;
  }

  #overload(work: Work): Outcome<never> | undefined {
    if (this.#hasRoom(work)) return undefined;
    if (work.isDuplicate?.() !== true) this.#options.refusals.count('log');
    return overloaded;
  }

  #hasRoom({ bytes, share }: Work): boolean {
    if (this.#pendingBytes === 0 || bytes === 0) return true;
    if (share === undefined) return this.#pendingBytes + bytes <= this.#options.maxPendingBytes;
    return maySpend(share, bytes, this.#sendRoom);
  }

  get #sendRoom(): number {
    return this.#options.maxPendingBytes * (1 - reservedPart) - this.#pendingBytes;
  }

  #release({ bytes, share }: Work): void {
    this.#pendingBytes -= bytes;
    if (share !== undefined) share.held -= bytes;
  }

  /**
   * Builds the next log entry to propose. `bytesMax` is the entry's approximate size limit, but the entry always holds at least
   * one request. Returns undefined if there is nothing to propose, or if the previous draft has not been passed to `proposed` or
   * `refused` yet.
   */
  gather(bytesMax: number): BatchDraft | undefined {
    if (this.#gathered !== undefined || !this.hasWork) return undefined;
    const entry = this.#begin(bytesMax);
    const { builder, works } = entry;
    this.#fill(entry);
    if (builder.recordCount === 0) {
      this.#attach(works);
      return undefined;
    }
    if (this.#peek() === undefined && this.#backlog.size === 0)
      this.#close(builder, { works, roomBytes: bytesMax - builder.bytes });
    const { parts, recordCount, bytes, essential, storeMs } = builder;
    const draft = { parts, recordCount, bytes, essential, storeTimestampMs: storeMs };
    this.#gathered = { draft, works };
    return draft;
  }

  #fill(entry: Entry): void {
    if (this.#isBacklogFirst) this.#takeBacklog(entry);
    this.#takeWaiting(entry);
    if (entry.startedMs - (this.#peek()?.timing?.arrivedMs ?? Infinity) > backlogAfterMs) {
      this.#moveToBacklog(entry.startedMs);
      this.#takeWaiting(entry);
    }
    this.#takeBacklog(entry);
    this.#isBacklogFirst = this.#backlog.size > 0 && entry.sendBytes === 0;
    this.#compact();
  }

  #takeWaiting(entry: Entry): void {
    for (let work = this.#peek(); work !== undefined; work = this.#peek()) {
      if (work.split === undefined) {
        if (!this.#fits(entry, work)) return;
        this.#head += 1;
        this.#emit(entry, work);
      } else if (this.#emitWhole(entry, work)) this.#head += 1;
      else this.#waiting.splice(this.#head, 1, ...work.split());
    }
  }

  /** Adds combined sends to the entry if all of them fit and none has expired. Returns whether it did. */
  #emitWhole(entry: Entry, work: Work): boolean {
    const { builder, works, bytesMax, sendBytes, startedMs } = entry;
    const roomBytes = Math.min(bytesMax - builder.bytes, this.#window.bytes / 2 - sendBytes);
    const hasExpired = (work.timing?.expiresAtMs ?? Infinity) < startedMs;
    if (work.bytes > roomBytes || works.length >= worksPerEntry || hasExpired || !work.emit(builder))
      return false;
    works.push(work);
    this.#waitingBytes -= work.bytes;
    entry.sendBytes += work.bytes;
    return true;
  }

  #takeBacklog(entry: Entry): void {
    const backlog = this.#backlog;
    for (let send = backlog.peek(); send !== undefined && this.#fits(entry, send); send = backlog.peek()) {
      backlog.shift();
      this.#emit(entry, send);
    }
  }

  #moveToBacklog(nowMs: number): void {
    for (const work of this.#waiting.splice(this.#head).flatMap((each) => each.split?.() ?? each))
      if (isNewSend(work)) this.#backlog.add(work, nowMs);
      else this.#waiting.push(work);
  }

  /** Two entries are in flight at a time, so each may hold half of the window. */
  #fits({ builder, works, bytesMax, sendBytes }: Entry, work: Work): boolean {
    if (builder.bytes === 0) return true;
    if (builder.bytes + work.bytes > bytesMax || works.length >= worksPerEntry) return false;
    return work.timing === undefined || sendBytes < this.#window.bytes / 2;
  }

  #emit(entry: Entry, work: Work): void {
    const { builder, works, startedMs } = entry;
    const { timing } = work;
    const before = builder.bytes;
    this.#waitingBytes -= work.bytes;
    if (timing !== undefined && timing.expiresAtMs < startedMs && isNewSend(work)) {
      this.#options.refusals.count('expired');
      this.#fail([work], expired);
    } else if (work.emit(builder)) works.push(work);
    else this.#release(work);
    if (timing !== undefined) entry.sendBytes += builder.bytes - before;
  }

  #begin(bytesMax: number): Entry {
    const { clock, elapsedMs, time } = this.#options;
    const nowMs = clock();
    const storeMs = time.storeMs(nowMs);
    const builder: DraftBuilder = { parts: [], recordCount: 0, bytes: 0, essential: true, nowMs, storeMs };
    const correction = time.correction();
    const works = correction?.emit(builder) === true ? [correction] : [];
    return { builder, works, bytesMax, startedMs: elapsedMs(), sendBytes: 0 };
  }

  #close(
    builder: DraftBuilder,
    { works, roomBytes }: { readonly works: Work[]; readonly roomBytes: number },
  ): void {
    for (const work of this.#options.onClosing(builder, roomBytes)) {
      if (!work.emit(builder)) continue;
      works.push(work);
      this.#pendingBytes += work.bytes;
    }
  }

  proposed(draft: BatchDraft, index: Index): void {
    const works = this.#decide(draft);
    const { parts, bytes } = draft;
    const windowBytes = this.#flights.reduce((sum, flight) => sum + flight.bytes, bytes);
    this.#flights.push({ works, index, parts, bytes, windowBytes, proposedMs: this.#options.elapsedMs() });
    for (const work of works) work.proposed?.();
  }

  refused(draft: BatchDraft, code: ErrorCode, message: string): void {
    const works = this.#decide(draft);
    for (const work of works.toReversed()) work.undo?.();
    this.#fail(works, refused(code, message));
  }

  /** Completes the requests of every log entry up to `index`. */
  applied(index: Index): void {
    for (let flight = this.#flights[0]; flight !== undefined && flight.index <= index;) {
      this.#flights.shift();
      this.#commitMs = this.#options.elapsedMs() - flight.proposedMs;
      const sends = flight.works.reduce(
        (count, work) => count + (work.timing === undefined ? 0 : (work.sends ?? 1)),
        0,
      );
      this.#window.record(flight.windowBytes, sends, this.#commitMs);
      for (const work of flight.works) {
        this.#release(work);
        work.applied();
      }
      flight = this.#flights[0];
    }
  }

  /**
   * Fails every request when leadership ends. A request that was proposed gets an unknown outcome, because it may still commit. A
   * request that was still waiting is refused.
   */
  resign(): void {
    this.#closed = true;
    const flights = this.#flights.splice(0);
    const maybe = [...flights.flatMap((flight) => flight.works), ...(this.#gathered?.works ?? [])];
    const waiting = [
      ...this.#waiting.splice(0).slice(this.#head),
      ...this.#backlog.remove(Infinity),
      ...this.#fences.splice(0).map(({ work }) => work),
    ];
    this.#gathered = undefined;
    this.#head = 0;
    this.#waitingBytes = 0;
    this.#fail(maybe, unknown('the leader lost its leadership before the request was applied'));
    this.#fail(waiting, notLeader);
  }

  #peek(): Work | undefined {
    return this.#waiting[this.#head];
  }

  #compact(): void {
    if (this.#head === this.#waiting.length || this.#head > 4096) {
      this.#waiting.splice(0, this.#head);
      this.#head = 0;
    }
  }

  /**
   * Handles requests that added no records to the log. They complete when the newest log entry in flight is applied, or
   * immediately if no entry is in flight.
   */
  #attach(works: readonly Work[]): void {
    const newest = this.#flights.at(-1);
    if (newest !== undefined) newest.works.push(...works);
    else for (const work of works) this.#finish(work);
  }

  #finish(work: Work): void {
    this.#release(work);
    work.applied();
  }

  #decide(draft: BatchDraft): Work[] {
    const gathered = this.#gathered;
    assert(gathered?.draft === draft, 'the proposed or refused draft is not the one that was gathered');
    this.#gathered = undefined;
    return gathered.works;
  }

  #fail(works: readonly Work[], outcome: Outcome<never>): void {
    for (const work of works) {
      this.#release(work);
      work.failed(outcome);
    }
  }
}

/** Whether a request is a producer's send that has new messages. A duplicate costs the log nothing, so it is never held or shed. */
function isNewSend(work: Work): work is Send {
  return work.timing !== undefined && work.share !== undefined && work.isDuplicate?.() !== true;
}

function refuse(work: Work, refusal: Outcome<never>): void {
  if (work.notQueued === undefined) work.failed(refusal);
  else work.notQueued(refusal);
}
