import { unpin } from '../../../bytes/slabs.ts';
import { messageGroupHash } from '../../../model/message/record-fields.ts';
import { addNumber, numbersOf } from '../../../model/util/number-ranges.ts';
import { isOrdered } from '../../../model/topics.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { QueueReader, unitsToCover, type StoredRun } from '../../queues/queue-reader.ts';
import type { ReadAhead } from '../../queues/read-ahead.ts';
import { minOffset, type QueueUnits } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { Allowance } from '../../queues/allowance.ts';
import type { LeaderContext } from '../context.ts';
import { findExpiredLeases } from '../leases/expired-leases.ts';
import type { Holdback } from '../leases/holdback.ts';
import { MessageOrder, withoutOvertaking } from '../leases/message-order.ts';
import { hasSkipped, type QueueAhead } from './leases-ahead.ts';
import type { Picked, Selected } from './picked.ts';
import { Redeliveries } from './redeliveries.ts';
import type { Poll } from './group-receives.ts';
import type { ReceiveRequest } from '../../api.ts';
import type { GroupPick } from './message-groups/group-pick.ts';
import { hasGroups, type MessageGroups } from './message-groups/message-groups.ts';
import { isVisibleTo } from '../../../model/message/recipient.ts';
import { leaseRoom } from '../leases/lease-room.ts';
import { dueBatch } from '../leases/due-leases.ts';
import { userOf } from '../../../model/identity/client-key.ts';
import type { Eventually, ScanFilter } from '../../../model/filter/filter-scheduler.ts';

const scanStep = 256;
/**
 * A receive that takes whole packs moves on to the next queue after this many bytes, or after a quarter of its size if that is
 * more. The queues share log entries, so they must advance together for the cache to serve them all from one disk read.
 */
const runBytesPerQueue = 512 * 1024;

/** The queue from which to pick messages for a receive request, and how much more the request may scan and deliver. */
export interface Source {
  readonly topic: TopicState;
  readonly queueId: number;
  readonly allowance: Allowance;
  /** A summary of the lease commands that the consumer group has in flight for this queue. */
  readonly ahead: QueueAhead;
  /** Undefined unless the consumer is sticky. */
  readonly groups: GroupPick | undefined;
  /** Returns those of the redeliverable messages that the receive may take. If one is a suspect, it also reduces `allowance`. */
  readonly isolate: (offsets: readonly number[]) => readonly number[];
}

/**
 * Picks messages from one queue for one receive request. A retried request gets the same messages as before. Any other request
 * gets messages with expired leases first, and then new messages.
 */
export class Picker {
  readonly #context: LeaderContext;
  readonly #reader: QueueReader;
  readonly #redeliveries: Redeliveries;
  readonly #groups: MessageGroups;
  /** The queues with a backlog of due retries whose next pick prefers new messages. */
  readonly #freshTurns = new WeakSet<QueueProgress>();

  constructor(context: LeaderContext, groups: MessageGroups) {
    this.#context = context;
    this.#groups = groups;
    this.#reader = new QueueReader(context);
    this.#redeliveries = new Redeliveries(context.unreadable, this.#reader);
  }

  /**
   * Picks this queue's messages for a retried receive. These are the messages that were leased to the original request, which had
   * the same attempt id.
   */
  async pickRetry(poll: Poll, source: Source): Promise<Picked> {
    const picked = nothingOf(poll, source);
    const { progress } = picked;
    const offsets =
      progress === undefined ? [] : this.#offsetsOfAttempt(poll.request, source.topic, progress);
    await this.#redeliveries.pick(source, { offsets, step: 0, inRuns: takesRuns(poll, source) }, picked);
    source.groups?.finish(picked);
    return picked;
  }

  /** Picks messages with expired leases, and then new messages. Needs no I/O if the ConsumeQueue entries and records are in memory. */
  async pick(poll: Poll, source: Source): Promise<Picked> {
    const picked = nothingOf(poll, source);
    try {
      if (this.#isFreshTurn(picked)) await this.#pickOnlyFresh(poll, source, picked);
      if (picked.next === picked.fromNext) await this.#pickAvailable(poll, source, picked);
    } catch (error) {
      source.allowance.endBeforeUnreadable(error);
    }
    source.groups?.finish(picked);
    return picked;
  }

  /** A backlog of due retries takes turns with the new messages, which would otherwise wait for all of it. */
  #isFreshTurn({ progress }: Picked): boolean {
    if (progress === undefined) return false;
    const { parked } = progress.leases;
    if (parked.size < dueBatch || parked.nextDueMs > this.#context.clock()) return false;
    if (this.#freshTurns.delete(progress)) return true;
    this.#freshTurns.add(progress);
    return false;
  }

  async #pickOnlyFresh(poll: Poll, source: Source, picked: Picked): Promise<void> {
    const { groups } = source;
    const remaining = this.#freshRoom(poll, source, picked.progress);
    if (groups !== undefined) groups.skipsAvailable = true;
    if (remaining > 0) await this.#pickFresh(poll, { ...source, remaining }, picked);
    if (groups !== undefined) groups.skipsAvailable = false;
  }

  async #pickAvailable(poll: Poll, source: Source, picked: Picked): Promise<void> {
    const { progress } = picked;
    const { topic, allowance, ahead, groups } = source;
    const inOrder = groups?.available(allowance.messages);
    if (progress !== undefined && !ahead.hasRedeliveries) {
      const offsets = source.isolate(
        inOrder ??
          findExpiredLeases(this.#context, {
            topic,
            progress,
            max: allowance.messages,
            isOnePerGroup: poll.request.isOnePerGroup,
          }),
      );
      if (offsets.length > 0) {
        const wanted = { offsets, step: 1, inRuns: takesRuns(poll, source), filter: this.#filterOf(poll) };
        await this.#redeliveries.pick(source, wanted, picked);
      }
    }
    // A new message must not overtake an earlier message of its group that did not fit in the response.
    const remaining =
      picked.picks.length < (inOrder?.length ?? 0) ? 0 : this.#freshRoom(poll, source, progress);
    if (remaining > 0) await this.#pickFresh(poll, { ...source, remaining }, picked);
  }

  /** Returns how many new messages the receive may take from the queue. */
  #freshRoom({ request }: Poll, { allowance, ahead }: Source, progress: QueueProgress | undefined): number {
    const room = leaseRoom(this.#context, progress, request.clientId, ahead.messages);
    return hasSkipped(progress, ahead, this.#context.unreadable) ? 0 : Math.min(allowance.messages, room);
  }

  /** Picks the messages that were selected for a selective receive. The other new messages before them are recorded as skipped. */
  async pickSelected(
    poll: Poll,
    source: Source,
    { matches, expired, isExpiry, groupOf, skipTo = 0 }: Selected,
  ): Promise<Picked> {
    const picked = nothingOf(poll, source);
    const { progress, fromNext } = picked;
    const start = Math.max(fromNext, minOffset(source.topic, this.#context.queues, source.queueId));
    const offsets = source.isolate(matches.filter((offset) => offset < fromNext));
    const discarded = expired.flatMap((offset) => {
      const lease = progress?.leases.get(offset);
      return lease === undefined ? [] : [offset, lease.generation];
    });
    if (discarded.length > 0) picked.discarded = discarded;
    if (isExpiry === true) picked.expiredCount = expired.length;
    await this.#redeliveries.pick(source, { offsets, step: 1, inRuns: false }, picked);
    if (picked.picks.length === offsets.length && source.allowance.messages > 0)
      await this.#pickFreshAt(
        matches.filter((offset) => offset >= fromNext),
        source,
        picked,
      );
    const taken = [...numbersOf(picked.fresh), ...expired.filter((offset) => offset >= start)];
    const skipped = advancePast(picked, start, taken, skipTo);
    if (isOrdered(source.topic.config.type)) return inFifoFormat(picked, skipped, groupOf);
    if (skipped.length > 0) picked.skipped = skipped;
    for (const offset of numbersOf([...picked.fresh, ...skipped]))
      source.groups?.addMember(groupOf(offset), offset);
    source.groups?.finish(picked);
    return picked;
  }

  async #pickFreshAt(offsets: readonly number[], source: Source, picked: Picked): Promise<void> {
    const { allowance } = source;
    const take = (offset: number, record: Buffer): boolean => {
      if (!allowance.fits(record.length)) return false;
      allowance.take(record.length);
      addNumber(picked.fresh, offset);
      picked.picks.push({ offset, count: 1, attempt: 1, replaced: 0, record });
      return true;
    };
    await this.#reader.each(source, offsets, take, this.#context.unreadable);
  }

  /** Returns the queues with messages that are still leased under the request's attempt id. Only a retry has such queues. */
  retryQueuesOf(request: ReceiveRequest, topic: TopicState): number[] {
    const found: number[] = [];
    if (request.attemptId === '') return found;
    for (const progress of topic.groups.get(request.group) ?? [])
      if (progress !== undefined && this.#offsetsOfAttempt(request, topic, progress).length > 0)
        found.push(progress.ref.queueId);
    return found;
  }

  /** Returns the offsets of the messages that have an unexpired lease from the receive request with this attempt id. */
  #offsetsOfAttempt(request: ReceiveRequest, topic: TopicState, progress: QueueProgress): number[] {
    const { attemptId } = request;
    if (attemptId === '' || progress.leases.size === 0) return [];
    const nowMs = this.#context.clock();
    const ownsGroups = hasGroups(topic, progress) && this.#groups.isSticky(request);
    // `attempts` may lack a batch that was given back in part. If an owner's retry missed it, later messages would overtake that batch.
    const candidates = ownsGroups
      ? scanForAttempt(progress, attemptId)
      : numbersOf(progress.attempts.get(attemptId));
    const offsets = candidates.filter((offset) => {
      const lease = progress.leases.get(offset);
      return lease?.attemptId === attemptId && this.#context.clients.leaseEnd(lease) > nowMs;
    });
    return isOrdered(topic.config.type) && !ownsGroups && offsets.length > 0
      ? withoutOvertaking(progress, offsets)
      : offsets;
  }

  /**
   * Whether the consumer group has an expired lease on the queue. Skips the scan until the queue's cached `nextExpiryMs` is
   * reached.
   */
  hasExpiredLease(topic: TopicState, progress: QueueProgress): boolean {
    return findExpiredLeases(this.#context, { topic, progress, max: 1 }).length > 0;
  }

  /**
   * Returns the `MessageOrder` that keeps new FIFO messages from overtaking unacknowledged ones, or undefined for other topic
   * types and for sticky consumers.
   */
  #orderOf(
    { isOnePerGroup = false }: ReceiveRequest,
    { topic, groups }: Source,
    progress: QueueProgress | undefined,
    picked: Picked,
  ): MessageOrder | undefined {
    if (!isOrdered(topic.config.type) || groups !== undefined) return undefined;
    const order = new MessageOrder(
      this.#context.limits.maxWaitingPerQueue - (progress?.waiting ?? 0),
      isOnePerGroup,
    );
    const mayFollow = isOnePerGroup ? [] : picked.picks;
    if (progress !== undefined) order.keep(progress, new Set(mayFollow.map(({ offset }) => offset)));
    return order;
  }

  #filterOf({ filter, request: { clientId, topic, group } }: Poll): ScanFilter | undefined {
    return filter && this.#context.filterScheduler.bind(filter, { user: userOf(clientId), topic, group });
  }

  async #pickFresh(poll: Poll, at: Source & { readonly remaining: number }, picked: Picked): Promise<void> {
    const { request } = poll;
    const { topic, queueId, allowance, groups } = at;
    const name = topic.config.name;
    const start = Math.max(picked.next, minOffset(topic, this.#context.queues, queueId));
    // Advance the consumer group past the messages below the floor, even if this receive finds no message to deliver.
    picked.next = start;
    const { group } = request;
    const { barriers, unreadable } = this.#context;
    const open = barriers.openEnd({ topic, group }, queueId, barriers.closedGrowth({ topic, group }));
    const holdback = barriers.holdback({ topic, group }, queueId);
    const filter = this.#filterOf(poll);
    const end = Math.min(
      open,
      start + allowance.units,
      unreadable.firstFrom({ topic: name, queueId }, start),
    );
    const order = this.#orderOf(request, at, topic.progress(request.group, queueId), picked);
    const inRuns = request.runBytes !== undefined && filter === undefined && order === undefined;
    const bytes = inRuns ? runBytesOf(topic, request) : Infinity;
    const room = { remaining: at.remaining, end, bytes, allowance, order, groups, holdback, inRuns };
    for (let cursor = start; room.remaining > 0 && room.bytes > 0 && cursor < end; cursor = picked.next) {
      const step = Math.min(stepOf(topic, room, filter), end - cursor);
      const read = unreadable.read(name, queueId, cursor, step);
      const units = read instanceof Promise ? await read : read;
      await this.#takeUnits({ topic, queueId, group, filter, units, room }, picked);
      if (picked.next === cursor || !allowance.mayRead) return;
    }
  }

  /**
   * Picks the messages that match the filter from the given ConsumeQueue entries, until the receive reaches one of its limits.
   * Sets `picked.next` to the first offset that was not processed.
   */
  async #takeUnits(at: Scan, picked: Picked): Promise<void> {
    const { filter, units, room } = at;
    const { from } = units;
    const { allowance } = room;
    for (let i = 0; i < units.count && hasRoom(room);) {
      picked.next = from + i;
      let count = 1;
      if (filter?.mayMatch(units.tagHash(i)) !== false) {
        const stored = this.#stored(at, i);
        const run = stored instanceof Promise ? await stored : stored;
        const wanted = run !== undefined && isWanted(run.record, at);
        if (
          (wanted instanceof Promise ? await allowance.awaitMatch(wanted, filter) : wanted) &&
          run !== undefined
        ) {
          if (!takeFresh(picked, room, from + i, run)) return unpin(run.record);
          count = run.count;
        }
      }
      allowance.units -= count;
      i += count;
      picked.next = from + i;
    }
  }

  #stored(scan: Scan, i: number): StoredRun | Promise<StoredRun | undefined> {
    const { topic, queueId, units, room } = scan;
    room.allowance.read(units.recordOffset(i), units.recordBytes(i));
    if (room.inRuns) {
      const most = Math.min(room.remaining, room.end - units.from - i);
      const ahead = (): ReadAhead => ({ cursors: [{ units, i }], messages: most, bytes: bytesLeft(room) });
      return this.#reader.run(topic, queueId, units, { i, most, ahead });
    }
    const stored = this.#reader.next(scan, i);
    return stored instanceof Promise ? stored.then((record) => record && alone(record)) : alone(stored);
  }
}

/** Whether a pack's messages are redelivered together. Message groups need a separate pick for each message. */
function takesRuns({ request }: Poll, { topic, groups }: Source): boolean {
  return request.runBytes !== undefined && groups === undefined && !isOrdered(topic.config.type);
}

/** Moves `picked.next` from `start` past the taken offsets and at least to `skipTo`, and returns the ranges of the unfinished messages between them. */
function advancePast(picked: Picked, start: number, taken: readonly number[], skipTo: number): number[] {
  const skipped: number[] = [];
  picked.next = start;
  const skipUntil = (end: number): void => {
    for (; picked.next < end; picked.next++)
      if (picked.progress?.finishedAhead?.has(picked.next) !== true) addNumber(skipped, picked.next);
  };
  for (const offset of taken.toSorted((a, b) => a - b)) {
    skipUntil(offset);
    picked.next = offset + 1;
  }
  skipUntil(skipTo);
  return skipped;
}

/** Converts the new messages of a selective pick for the `leaseFifo` command, in which skipped messages wait like blocked ones. */
function inFifoFormat(picked: Picked, skipped: readonly number[], groupOf: Selected['groupOf']): Picked {
  const taken = new Set(numbersOf(picked.fresh));
  const offsets = [...taken, ...numbersOf(skipped)].toSorted((a, b) => a - b);
  return {
    ...picked,
    fresh: offsets.flatMap((offset) => [offset, groupOf(offset), Number(taken.has(offset))]),
  };
}

function scanForAttempt({ leases }: QueueProgress, attemptId: string): number[] {
  const offsets: number[] = [];
  leases.active.each((offset, lease) => {
    if (lease.attemptId === attemptId) offsets.push(offset);
  });
  return offsets;
}

/** Returns how many bytes of whole packs a receive may take from one queue. It visits only one queue of a PRIORITY topic. */
function runBytesOf({ config }: TopicState, { runBytes = 0 }: ReceiveRequest): number {
  return config.queues > 1 && config.type !== 'PRIORITY'
    ? Math.max(runBytesPerQueue, runBytes / 4)
    : Infinity;
}

/** Returns how many ConsumeQueue entries to fetch at once. */
function stepOf(topic: TopicState, room: Room, filter: ScanFilter | undefined): number {
  const { inRuns, order, remaining } = room;
  if (inRuns) return Math.min(unitsToCover(topic, bytesLeft(room)), remaining);
  return filter === undefined && order === undefined ? remaining : scanStep;
}

function isWanted(record: Buffer, { group, filter }: Scan): Eventually<boolean> {
  return isVisibleTo(record, group) && (filter?.matches(record) ?? true);
}

function hasRoom({ remaining, bytes, allowance }: Room): boolean {
  return remaining > 0 && bytes > 0 && allowance.mayRead;
}

function bytesLeft({ bytes, allowance }: Room): number {
  return Math.min(bytes, allowance.bytes);
}

function alone(record: Buffer): StoredRun {
  return { record, count: 1 };
}

/** The ConsumeQueue entries of one queue that are being scanned for a receive request. */
interface Scan {
  readonly topic: TopicState;
  readonly queueId: number;
  readonly group: string;
  readonly filter: ScanFilter | undefined;
  readonly units: QueueUnits;
  readonly room: Room;
}

/** How many more messages a receive request may pick from one queue, and the rules that apply to picking them. */
interface Room {
  remaining: number;
  bytes: number;
  /** The offset before which the scan must stop. */
  readonly end: number;
  readonly allowance: Allowance;
  /** Decides which messages must wait to preserve FIFO order. Undefined for other topic types. */
  readonly order: MessageOrder | undefined;
  readonly groups: GroupPick | undefined;
  readonly holdback: Holdback | undefined;
  /** Whether consecutive messages of a pack are delivered together. */
  readonly inRuns: boolean;
}

function nothingOf({ request }: Poll, { topic, queueId, ahead }: Source): Picked {
  const progress = topic.progress(request.group, queueId);
  const fromNext = ahead.next ?? progress?.next ?? topic.baseOffset(queueId);
  return { queueId, picks: [], fresh: [], redeliveries: [], progress, fromNext, next: fromNext };
}

/**
 * Picks a message for its first delivery, or holds it back for an earlier message or the owner of its group. Returns false if
 * a limit prevents both, in which case the scan must stop.
 */
function takeFresh(picked: Picked, room: Room, offset: number, { record, count }: StoredRun): boolean {
  if (!room.allowance.admits(record.length)) return false;
  const fate =
    room.order?.place(messageGroupHash(record, 0) ?? 0, offset, picked.fresh, room.holdback) ??
    room.groups?.place(record, offset, room.holdback) ??
    'taken';
  if (fate !== 'taken') return fate === 'waits';
  if (room.order === undefined) addNumber(picked.fresh, offset, count);
  picked.picks.push({ offset, count, attempt: 1, replaced: 0, record });
  room.allowance.take(record.length, count);
  room.remaining -= count;
  room.bytes -= record.length;
  return true;
}
