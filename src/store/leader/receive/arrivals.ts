import { keep } from '../../../bytes/slabs.ts';
import { recordKind, recordPrefix } from '../../../commitlog/format/layout.ts';
import { mark } from '../../../marks/marks.ts';
import { messageView } from '../../../model/message/message-record.ts';
import { packRecord, isPack } from '../../../model/message/pack/layout.ts';
import { hasTopic } from '../../../model/message/record-fields.ts';
import { addNumber } from '../../../model/util/number-ranges.ts';
import { isOrdered } from '../../../model/topics.ts';
import type { TopicState } from '../../topics/topics.ts';
import { Allowance } from '../../queues/allowance.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { isWithheld } from './availability.ts';
import { growthAhead } from './growth-ahead.ts';
import { hasSkipped } from './leases-ahead.ts';
import type { Picked } from './picked.ts';
import type { SuspectIsolation } from './suspect-isolation.ts';
import type { Poll, GroupReceives } from './group-receives.ts';
import type { ReceiveJobs } from './receive-jobs.ts';
import { hasJmsGroup } from '../../../model/message/jms-group.ts';
import { isVisibleTo } from '../../../model/message/recipient.ts';
import type { PollTable } from './poll-table.ts';

/** The space in a log entry that is reserved for one lease command. */
const commandBytes = 1024;
/** The maximum number of queues from which `ArrivalLeases` picks messages for one receive. Each queue needs its own lease command. */
const queuesMax = 32;
/** The maximum number of consumer groups that are examined for one log entry. The others are served once it is applied. */
const groupsMax = 256;

/** One topic's new messages in the log entry that is being built, and the receive requests that are waiting for them. */
interface Arrivals {
  readonly groups: readonly GroupReceives[];
  /** The records of the new messages and packs, in log order. */
  readonly records: Buffer[];
}

/**
 * The messages picked from one queue for a receive. `room` is how many more messages may be picked before the queue reaches its
 * lease limit.
 */
interface Share {
  readonly picked: Picked;
  room: number;
}

/**
 * Leases new messages to waiting receive requests in the same log entry that stores the messages. An idle consumer therefore gets
 * a message one commit sooner. Any remaining messages are delivered from their queues as usual.
 */
export class ArrivalLeases {
  readonly #context: LeaderContext;
  readonly #table: PollTable;
  readonly #jobs: ReceiveJobs;
  readonly #isolation: SuspectIsolation;

  constructor(
    context: LeaderContext,
    { table, jobs, isolation }: { table: PollTable; jobs: ReceiveJobs; isolation: SuspectIsolation },
  ) {
    this.#context = context;
    this.#table = table;
    this.#jobs = jobs;
    this.#isolation = isolation;
  }

  /**
   * Picks new messages from a log entry that is being built, and returns the work items that lease them to waiting receives. The
   * caller adds those items to the same log entry, which has `roomBytes` of space left.
   */
  join(draft: DraftBuilder, roomBytes: number): Work[] {
    const works: Work[] = [];
    if (this.#table.size === 0) return works;
    let commands = 0;
    for (const { groups, records } of this.#arrivalsIn(draft)) {
      for (const receives of groups) {
        for (const poll of receives.polls) {
          if (!isIdle(poll) || receives.hasAttempt(poll.request.attemptId)) continue;
          if (this.#isolation.withholds(receives, poll.request)) continue;
          if (roomBytes < (commands + queuesMax) * commandBytes) return works;
          const found = this.#pick(receives, poll, records);
          if (found.length === 0) break;
          mark('leasedOnArrival');
          commands += found.length;
          works.push(this.#jobs.leaseArrivals(receives, poll, found));
        }
      }
    }
    return works;
  }

  #arrivalsIn({ parts }: DraftBuilder): Iterable<Arrivals> {
    const byTopic = new Map<TopicState, Arrivals>();
    let topic: TopicState | undefined;
    let arrivals: Arrivals | undefined;
    const budget = { groups: groupsMax };
    for (const part of parts) {
      for (let at = 0, end = 0; at < part.length; at = end) {
        end = at + messageView.bytes(part, at);
        const kind = part[at + recordPrefix.kind];
        if (kind !== recordKind.message && kind !== recordKind.pack) continue;
        if (topic === undefined || !hasTopic(part, at, topic.nameBytes)) {
          topic = this.#context.state.topics.get(messageView.topic(part, at));
          if (topic === undefined) continue;
          arrivals = byTopic.get(topic) ?? { groups: this.#waitingFor(topic, budget), records: [] };
          byTopic.set(topic, arrivals);
        }
        if (arrivals !== undefined && arrivals.groups.length > 0)
          arrivals.records.push(part.subarray(at, end));
      }
    }
    return byTopic.values();
  }

  /**
   * Returns the `GroupReceives` of each consumer group that has an idle receive waiting on the topic. Returns an empty list for FIFO
   * and PRIORITY topics, because their messages are leased only after they have been committed.
   */
  #waitingFor(topic: TopicState, budget: { groups: number }): readonly GroupReceives[] {
    const { type } = topic.config;
    if (isOrdered(type) || type === 'PRIORITY') return [];
    const groups: GroupReceives[] = [];
    // One topic may use only half of the remaining budget.
    for (const receives of this.#table.of(topic).values()) {
      if (groups.length >= budget.groups / 2) break;
      groups.push(receives);
    }
    budget.groups -= groups.length;
    return groups.filter(
      (receives) =>
        !receives.isSuspended &&
        !receives.filters.isOutdated &&
        topic.groups.has(receives.group) &&
        this.#context.throttles.of(receives) === undefined &&
        !isWithheld(this.#context, receives) &&
        growthAhead(topic, receives.group) === undefined &&
        hasIdle(receives),
    );
  }

  /** Picks the new messages to lease to one receive, grouped by queue. A queue is skipped if it has older messages to deliver. */
  #pick(receives: GroupReceives, { request }: Poll, records: readonly Buffer[]): readonly Picked[] {
    const shares = new Map<number, Share | undefined>();
    const found = new Set<Picked>();
    const allowance = new Allowance(request);
    for (const record of records) {
      if (!mayLease(record, request)) continue;
      const count = isPack(record) ? record.readUInt32LE(packRecord.count) : 1;
      if (count > allowance.messages || !allowance.fits(record.length)) break;
      const queueId = messageView.queueId(record, 0);
      if (!shares.has(queueId) && shares.size < queuesMax)
        shares.set(queueId, this.#shareOf(receives, queueId));
      const share = shares.get(queueId);
      const offset = messageView.queueOffset(record, 0);
      if (share?.picked.next !== offset || share.room < count) continue;
      take(share, offset, { record, count });
      found.add(share.picked);
      allowance.take(record.length, count);
    }
    return [...found];
  }

  /**
   * Starts an empty selection of messages from one queue. Returns undefined if the queue is in use by another request or has
   * message groups, or if the consumer group has no progress on the queue yet.
   */
  #shareOf(receives: GroupReceives, queueId: number): Share | undefined {
    const progress = receives.topic.progress(receives.group, queueId);
    if (progress === undefined || progress.owners !== undefined || receives.isTaken(queueId))
      return undefined;
    const ahead = receives.ahead.of(queueId);
    if (hasSkipped(progress, ahead, this.#context.unreadable)) return undefined;
    const { next = progress.next, messages } = ahead;
    const room = this.#context.limits.maxLeasesPerQueue - progress.outstanding - messages;
    return {
      picked: { queueId, picks: [], fresh: [], redeliveries: [], progress, fromNext: next, next },
      room,
    };
  }
}

/** A later pick from the queue delivers grouped messages, unpacks packs, and skips the redriven messages of other consumer groups. */
function mayLease(record: Buffer, { runBytes, group }: Poll['request']): boolean {
  return isPack(record) ? runBytes !== undefined : !hasJmsGroup(record, 0) && isVisibleTo(record, group);
}

function hasIdle({ polls }: GroupReceives): boolean {
  for (const poll of polls) if (isIdle(poll)) return true;
  return false;
}

function isIdle({ active, filter, retryQueues }: Poll): boolean {
  return !active && filter === undefined && retryQueues.length === 0;
}

function take(share: Share, offset: number, { record, count }: { record: Buffer; count: number }): void {
  const { picked } = share;
  addNumber(picked.fresh, offset, count);
  picked.picks.push({ offset, count, attempt: 1, replaced: 0, record: keep(record) });
  picked.next = offset + count;
  share.room -= count;
}
