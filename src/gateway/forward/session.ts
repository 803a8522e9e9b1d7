import { refused, type Outcome } from '../../errors/outcome.ts';
import { DecodeError } from '../../bytes/bytes.ts';
import { sizeOf } from '../../bytes/shared-bytes.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { isSmall } from '../../net/memory/admission.ts';
import type { GiveBackRequest } from '../../store/api.ts';
import type { BrokerGroupLeader } from '../../store/leader/leader.ts';
import { leaseLimits } from '../../store/consumers/lease-limits.ts';
import { operationsByCode } from '../operations/by-code.ts';
import type { AnyOperation } from '../operations/operation.ts';
import { giveBackLeases } from '../operations/receive.ts';
import { combinedSendsCode, readCombined, type ReceivedSends } from './combined-sends.ts';
import {
  noHint,
  noticeCode,
  packLeader,
  packOutcome,
  readEntries,
  whoLeadsCode,
  type Entry,
  type LeaderHint,
} from './frames.ts';
import { RecentResponses } from './recent-responses.ts';
import { ReplyFrames } from './reply-frames.ts';
import { RequestBudget, type Sized } from './request-budget.ts';
import type { ForwardLimits, ForwardServiceDeps } from './service-deps.ts';
import type { AcceptedStream, StreamEvents } from './streams.ts';

/** Counters summed over all streams on which gateways forward requests to this broker. */
export interface ForwardStats {
  streams: number;
  requests: number;
  overloaded: number;
  malformed: number;
}

/** The session yields after this many entries, because a gateway sends all its long polls to a new leader at once. */
const entriesPerTurn = 256;

interface Held {
  readonly bytes: number;
  cancel: (() => void) | undefined;
}

interface Forwarded {
  readonly operation: AnyOperation;
  readonly request: unknown;
  readonly id: number;
  readonly bytes: number;
  /** The room among the unsent replies that is reserved for the result of a retry. */
  readonly resultBytes?: number;
}

const unreadResponses = refused(
  'OVERLOADED',
  'the gateway is not reading responses from the leader fast enough; retry later',
);

export type SessionDeps = ForwardServiceDeps & {
  readonly limits: ForwardLimits;
  readonly stats: ForwardStats;
};

/**
 * The leader's end of the stream on which one gateway forwards requests. The session runs the requests, and sends all replies
 * from one event loop turn in one frame.
 */
export class ForwardSession implements StreamEvents {
  readonly #stream: AcceptedStream;
  readonly #deps: SessionDeps;
  /** Requests that await a response, keyed by id. */
  readonly #held = new Map<number, Held>();
  readonly #budget: RequestBudget;
  readonly #recent = new RecentResponses();
  readonly #frames: ReplyFrames;
  readonly #unread: { readonly group: string; readonly entry: Entry }[] = [];
  /** The requests whose results did not fit, oldest first. They run again when the gateway has read enough replies. */
  readonly #deferred = new Map<Held, Required<Forwarded>>();
  /** The total `resultBytes` of the retries that are running. */
  #reservedBytes = 0;
  #entriesLeft = entriesPerTurn;
  #flushScheduled = false;
  #blocked = false;
  #ended = false;

  constructor(stream: AcceptedStream, deps: SessionDeps) {
    this.#stream = stream;
    this.#deps = deps;
    this.#budget = new RequestBudget(deps.limits);
    this.#frames = new ReplyFrames(
      deps.groupName,
      (stream.format ?? dataFormats.first) >= dataFormats.sharedReplies,
    );
    deps.stats.streams += 1;
  }

  frame(message: Buffer): void {
    this.#decode(() => readEntries(message, (group, entry) => this.#unread.push({ group, entry })));
    if (this.#entriesLeft > 0) this.#runUnread();
  }

  #runUnread(): void {
    const entries = this.#unread.splice(0, this.#entriesLeft);
    this.#entriesLeft -= entries.length;
    this.#decode(() => entries.forEach(({ group, entry }) => this.#onEntry(group, entry)));
    if (this.#entriesLeft > 0 || this.#ended) return;
    this.#stream.pause();
    this.#deps.clock.soon(() => {
      this.#entriesLeft = entriesPerTurn;
      this.#runUnread();
      this.#resume();
    });
  }

  #resume(): void {
    if (!this.#blocked && this.#entriesLeft > 0) this.#stream.resume();
  }

  /** Refuses the stream if `read` finds malformed data. */
  #decode(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#deps.stats.malformed += 1;
      this.ended();
      this.#stream.refuse(error.message);
    }
  }

  drained(): void {
    this.#blocked = false;
    this.#resume();
    this.#write();
  }

  /**
   * Cleans up after the stream has ended. Cancels the waiting long polls, discards any later replies, and reports to the leader
   * which clients may have lost responses.
   */
  ended(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#frames.clear();
    const held = [...this.#held.values()];
    this.#held.clear();
    for (const { bytes, cancel } of held) {
      this.#deps.memory?.addRequest(-bytes);
      cancel?.();
    }
    const clientIds = this.#recent.clients(this.#deps.clock.monotonicMs());
    this.#leader(this.#deps.groupName)?.responsesLost(clientIds, leaseLimits.lostResponsesMs);
  }

  #onEntry(group: string, entry: Entry): void {
    if (this.#ended) return;
    if (entry.code === combinedSendsCode) return this.#onSends(group, readCombined(entry.body, group));
    const operation = operationsByCode.get(entry.code);
    if (operation === undefined) {
      this.#onNotice(group, entry);
      return;
    }
    const bytes = entry.body.remaining;
    const request = operation.request.read(entry.body, group);
    entry.body.end();
    if (this.#held.has(entry.id)) throw new DecodeError(`request id ${entry.id} is in use`);
    this.#deps.stats.requests += 1;
    this.#run(this.#leader(group), { operation, request, id: entry.id, bytes });
  }

  #onSends(group: string, sends: ReceivedSends): void {
    const { operation, ids, requests } = sends;
    const used = ids.find((id) => this.#held.has(id));
    if (used !== undefined) throw new DecodeError(`request id ${used} is in use`);
    this.#deps.stats.requests += ids.length;
    const leader = this.#leader(group);
    if (leader !== undefined && this.#runCombined(leader, sends)) return;
    for (const [at, request] of requests.entries())
      this.#run(leader, { operation, request, id: ids[at] ?? 0, bytes: request.records.length });
  }

  /** Returns false if the sends must run one by one. They share a buffer, so all of them count until the last one has ended. */
  #runCombined(leader: BrokerGroupLeader, sends: ReceivedSends): boolean {
    const { operation, ids, records } = sends;
    const what = { operation, bytes: records.length, count: ids.length };
    if (!this.#budget.hasRoom(what)) return false;
    const id = ids[0] ?? 0;
    let left = ids.length;
    const held = this.#hold(id, what);
    const isAccepted = leader.runCombined?.(operation, sends, (at, outcome) => {
      left -= 1;
      if (left === 0) this.#release(id, what, held);
      if (!this.#ended) this.#respond(ids[at] ?? 0, operation, outcome);
    });
    if (isAccepted !== true) this.#release(id, what, held);
    return isAccepted === true;
  }

  #hold(id: number, what: Sized): Held {
    // The memory budget ignores small requests, and only those are combined.
    const held: Held = { bytes: what.count === undefined ? what.bytes : 0, cancel: undefined };
    this.#held.set(id, held);
    this.#budget.add(what, 1);
    this.#deps.memory?.addRequest(held.bytes);
    return held;
  }

  /** Returns false if the stream has ended, which has already released the request. */
  #release(id: number, what: Sized, held: Held): boolean {
    if (!this.#held.delete(id)) return false;
    this.#budget.add(what, -1);
    this.#deps.memory?.addRequest(-held.bytes);
    return true;
  }

  #onNotice(group: string, entry: Entry): void {
    switch (entry.code) {
      case whoLeadsCode:
        packLeader(this.#frames.next(), entry.id, this.#hint());
        this.#schedule();
        return;
      case noticeCode.cancelReceive:
        // The leader responds to a canceled request immediately. If it has already responded, the cancellation has no effect.
        this.#held.get(entry.body.u32())?.cancel?.();
        return;
      case noticeCode.clientAlive:
        this.#leader(group)?.clientAlive(entry.body.string());
        return;
      case noticeCode.clientGone:
        this.#leader(group)?.clientGone(entry.body.string());
        return;
      default:
        throw new DecodeError(`unknown operation ${entry.code}`);
    }
  }

  #run(leader: BrokerGroupLeader | undefined, what: Forwarded): void {
    const { operation, id, resultBytes = 0 } = what;
    const { stats } = this.#deps;
    if (leader === undefined) {
      this.#respond(id, operation, refused('NOT_LEADER', 'this broker is not the leader of the group'));
      return;
    }
    if (!this.#budget.hasRoom(what)) {
      stats.overloaded += 1;
      this.#deps.refusals?.count('forward');
      this.#respond(
        id,
        operation,
        refused('OVERLOADED', 'too many requests from this gateway are pending on the leader; retry later'),
      );
      return;
    }
    const held = this.#hold(id, what);
    this.#reservedBytes += resultBytes;
    held.cancel = leader.run(operation, what.request, (outcome) => {
      if (!this.#release(id, what, held)) return;
      this.#reservedBytes -= resultBytes;
      const clientId =
        outcome.kind === 'done' ? operation.leasesTo?.(what.request, outcome.value) : undefined;
      if (clientId !== undefined) this.#recent.add(clientId, this.#deps.clock.monotonicMs());
      if (outcome.kind === 'done' && this.#isFull && this.#isDroppable(operation, outcome.value))
        this.#defer(leader, what, outcome.value);
      else this.#respond(id, operation, outcome);
    });
  }

  /** Whether the replies that the gateway has not read yet exceed `limits.unsentBytes`. */
  get #isFull(): boolean {
    return this.#frames.bytes > this.#deps.limits.unsentBytes;
  }

  /** Whether a result would add messages that the gateway can request again. */
  #isDroppable(operation: AnyOperation, result: unknown): boolean {
    const records = operation.records?.of(result) ?? [];
    return (
      (operation.giveBack !== undefined || !isSmall(records)) && this.#frames.carrierOf(records) === undefined
    );
  }

  /**
   * Drops a result, and queues its request for a retry. Refuses the request if only its gateway may retry it. Both wait until the
   * leases have been given back, because a retry would otherwise recover those leases by its attempt id.
   */
  #defer(leader: BrokerGroupLeader, what: Forwarded, result: unknown): void {
    const { operation, id, bytes } = what;
    const request = operation.withoutWait?.(what.request);
    // The minimum limits how many small requests run again at once.
    const resultBytes = Math.max(
      sizeOf(operation.records?.of(result) ?? []),
      Math.ceil(this.#deps.limits.unsentBytes / entriesPerTurn),
    );
    const held = this.#hold(id, what);
    const refuse = (): void => {
      this.#deferred.delete(held);
      if (!this.#release(id, what, held)) return;
      this.#deps.stats.overloaded += 1;
      this.#deps.refusals?.count('forward');
      this.#respond(id, operation, unreadResponses);
    };
    held.cancel = refuse;
    giveBack(leader, operation.giveBack?.(what.request, result) ?? [], () => {
      if (this.#held.get(id) !== held) return;
      if (request === undefined) return refuse();
      this.#deferred.set(held, { operation, request, id, bytes, resultBytes });
      this.#schedule();
    });
  }

  /** Runs as many deferred requests as have room for their results. */
  #retryDeferred(): void {
    if (this.#deferred.size === 0) return;
    let roomBytes = this.#deps.limits.unsentBytes - this.#frames.bytes - this.#reservedBytes;
    for (const [held, what] of this.#deferred) {
      if (roomBytes <= 0) return;
      roomBytes -= what.resultBytes;
      this.#deferred.delete(held);
      this.#release(what.id, what, held);
      this.#run(this.#leader(this.#deps.groupName), what);
    }
  }

  #respond(id: number, operation: AnyOperation, outcome: Outcome<unknown>): void {
    const records = outcome.kind === 'done' ? operation.records?.of(outcome.value) : undefined;
    const frame = this.#frames.carrierOf(records ?? []) ?? this.#frames.next();
    if (records !== undefined) frame.unpinWhenTaken(records);
    packOutcome(frame, id, {
      operation,
      outcome,
      hint: outcome.kind === 'refused' ? this.#hint() : noHint,
    });
    this.#schedule();
  }

  #leader(group: string): BrokerGroupLeader | undefined {
    return group === this.#deps.groupName ? this.#deps.localLeader(group) : undefined;
  }

  #hint(): LeaderHint {
    return this.#ended ? noHint : this.#deps.leaderHint(this.#deps.groupName);
  }

  #schedule(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    this.#deps.clock.soon(() => {
      this.#flushScheduled = false;
      this.#write();
    });
  }

  /**
   * Writes the queued replies. While the gateway is not reading replies, the session stops reading requests, which bounds its
   * memory.
   */
  #write(): void {
    if (this.#ended) return;
    while (!this.#blocked) {
      const frame = this.#frames.take();
      if (frame === undefined) break;
      this.#blocked = !this.#stream.write(frame);
    }
    if (this.#blocked) this.#stream.pause();
    this.#retryDeferred();
  }
}

/** Gives back leases, and calls `then` when each of them has an outcome. */
function giveBack(leader: BrokerGroupLeader, leases: readonly GiveBackRequest[], then: () => void): void {
  let left = leases.length;
  if (left === 0) then();
  for (const lease of leases)
    leader.run(giveBackLeases, lease, () => {
      left -= 1;
      if (left === 0) then();
    });
}
