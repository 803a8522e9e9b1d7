import { command } from '../../../../errors/command.ts';
import { done, refused, type Outcome } from '../../../../errors/outcome.ts';
import { dataFormats } from '../../../../model/data-formats.ts';
import { isOrdered } from '../../../../model/topics.ts';
import type { ReceiveRequest } from '../../../api.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { LeaderContext } from '../../context.ts';
import { findingOf, isWithheld, nothing, queueInTurn } from '../availability.ts';
import type { Peek } from '../notified-receivers.ts';
import type { ReceiveJobs } from '../receive-jobs.ts';
import type { SuspectIsolation } from '../suspect-isolation.ts';
import type { Poll, GroupReceives } from '../group-receives.ts';
import { none, pending, QueueSelector, type Finding, type Wanted } from './queue-selector.ts';
import type { MessageGroups } from '../message-groups/message-groups.ts';
import type { Throttle } from '../throttle/throttle.ts';
import type { PollTable } from '../poll-table.ts';

/*
 * Selective receives. A group's only filter consumes the messages that it does not match, whereas a selector leaves them for the
 * consumer group's other consumers. If a group has several tag or SQL filters, they act as selectors too (`../filters`).
 *
 * - Searching locks no queue and writes nothing to the log. Its results are only a cache, which a new leader rebuilds.
 * - The command that leases a match gives each earlier new message an expired lease with attempt 0. Any receive can then lease
 *   such a skipped message, and that is its first attempt.
 * - A receive never overtakes an available message that it matches. An ordinary receive takes all skipped messages first.
 * - A skipped message is finished without a delivery only if its `JMSExpiration` has passed, or if it was sent to the JMS topic
 *   with the same name (S66), or if its filter has expired (S132).
 */

interface Parts {
  readonly table: PollTable;
  readonly jobs: ReceiveJobs;
  readonly groups: MessageGroups;
  readonly isolation: SuspectIsolation;
  readonly pump: (receives: GroupReceives) => void;
  readonly soon: (run: () => void) => void;
}

/** Returns a refusal if the request is selective and the topic or the data format does not support that. */
export function selectorProblem(
  { format, groupName }: LeaderContext,
  { isSelective }: ReceiveRequest,
  { config }: TopicState,
): Outcome<never> | undefined {
  if (isSelective !== true) return undefined;
  if (format() < dataFormats.selectors)
    return refused(
      'UNSUPPORTED',
      `selectors need data format ${dataFormats.selectors}; run ${command`flotilla cluster finalize-upgrade --group ${groupName}`}`,
    );
  if (!isOrdered(config.type)) return undefined;
  return refused(
    'UNSUPPORTED',
    `a queue consumer cannot use a selector on FIFO topic ${config.name}, because skipping messages would break their order; remove the selector or use a NORMAL topic`,
  );
}

/** Serves the waiting receives and peeks that have a selector. */
export class SelectiveReceives {
  readonly #context: LeaderContext;
  readonly #parts: Parts;
  readonly #selectors = new WeakMap<GroupReceives, Map<number, QueueSelector>>();
  readonly #memberSelectors = new WeakMap<GroupReceives, Map<number, QueueSelector>>();

  constructor(context: LeaderContext, parts: Parts) {
    this.#context = context;
    this.#parts = parts;
  }

  serve(receives: GroupReceives, throttle: Throttle | undefined): void {
    const nowMs = this.#context.clock();
    let discards = true;
    for (const poll of throttle?.inTurn(receives.polls) ?? receives.polls) {
      const { request, selector } = poll;
      if (selector === undefined || poll.active || poll.retryQueues.length > 0) continue;
      if (receives.hasAttempt(request.attemptId) || this.#parts.isolation.withholds(receives, request))
        continue;
      this.#servePoll(receives, poll, this.#find(receives, { request, selector, discards }, nowMs));
      discards = false;
    }
    for (const peek of receives.peeks) {
      const { request, selector } = peek;
      if (selector === undefined || this.#parts.isolation.withholds(receives, request)) continue;
      this.#servePeek(receives, peek, this.#find(receives, { request, selector, discards }, nowMs));
      discards = false;
    }
  }

  #servePoll(receives: GroupReceives, poll: Poll, finding: Finding): void {
    const { table, jobs } = this.#parts;
    if (finding.kind === 'selected') jobs.startSelected(receives, poll, finding);
    else if (finding.kind === 'failed') table.finish(receives, poll, finding.refuse());
    else if (finding.kind === 'none' && poll.request.pollMs <= 0) table.finish(receives, poll, done([]));
  }

  /** Gateways ignore a refused peek, so a failure is reported as available messages. The receive that follows is then refused. */
  #servePeek(receives: GroupReceives, peek: Peek, finding: Finding): void {
    if (finding.kind === 'pending' || (finding.kind === 'none' && peek.request.pollMs > 0)) return;
    const queueId = finding.kind === 'selected' ? finding.queueId : receives.topic.firstQueue;
    const result = finding.kind === 'none' ? nothing : findingOf(receives.topic, new Set([queueId]));
    this.#parts.table.endPeek(receives, peek, done(result));
  }

  /** Searches the queues in serving order. One queue's failure is reported only if no other queue can have a match. */
  #find(receives: GroupReceives, wanted: Wanted, nowMs: number): Finding {
    const { topic } = receives;
    if (isWithheld(this.#context, receives)) return none;
    let result = none;
    for (let i = 0; i < topic.queueIds.length; i++) {
      const finding = this.#selectorOf(receives, queueInTurn(receives, i), wanted.request).find(
        wanted,
        nowMs,
      );
      if (finding.kind === 'selected' || (finding === pending && topic.config.type === 'PRIORITY'))
        return finding;
      if (result === none || finding === pending) result = finding;
    }
    return result;
  }

  #selectorOf(receives: GroupReceives, queueId: number, { isSelective }: ReceiveRequest): QueueSelector {
    const mixed = isSelective === true ? undefined : receives.filters.mixed;
    const selectors = mixed === undefined ? this.#selectors : this.#memberSelectors;
    const byQueue = selectors.get(receives) ?? new Map<number, QueueSelector>();
    const known = byQueue.get(queueId);
    if (known?.isStale === false) return known;
    const { soon, pump, groups } = this.#parts;
    const selector = new QueueSelector(this.#context, receives, queueId, {
      groups,
      mixed,
      soon,
      onScanned: () => pump(receives),
    });
    selectors.set(receives, byQueue.set(queueId, selector));
    return selector;
  }
}
