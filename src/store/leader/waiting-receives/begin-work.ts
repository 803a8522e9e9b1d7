import type { Outcome } from '../../../errors/outcome.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { isNewPart } from '../../../model/placement.ts';
import { isSubscriptionGroup } from '../../../model/generated-groups.ts';
import { isSharedGroup } from '../../../model/mqtt/shared-groups.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import { isOrdered } from '../../../model/topics.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import type { Beginner } from './first-ends.ts';
import { QuotaAdmission } from '../quota-admission.ts';

/** Whether a new consumer group skips the topic's existing messages. */
export function beginsAtTheEnd(
  { state, groupName }: LeaderContext,
  { topic, group, isKnownElsewhere = false, isEarly = false }: Beginner,
): boolean {
  if (isSharedGroup(topic.config.name, group)) return true;
  const isLatest =
    state.groups.settings(group).consumeFrom === 'latest' || isSubscriptionGroup(topic.config.name, group);
  if (isKnownElsewhere || isEarly || !isLatest) return false;
  // Never skip dead letters, because a skipped dead letter could not be redriven.
  if (groupOfDeadLetters(topic.config.name) !== undefined) return false;
  // Skip nothing if the topic was just spread to this broker group, because the consumer group may already be consuming the topic
  // in another broker group.
  const { placement } = topic.config;
  return placement === undefined || !isNewPart(placement, placement.groups.indexOf(groupName));
}

/** Adds the command that sets the consumer group's start offset on a queue. */
export function addBeginning(
  draft: DraftBuilder,
  { topic, group }: Beginner,
  queueId: number,
  next: number,
): void {
  const kind = isOrdered(topic.config.type) ? 'leaseFifo' : 'lease';
  const nothing = { fresh: [], again: [], autoRenew: false, clientId: '', attemptId: '' };
  const span = { fromNext: next, next, deadlineMs: draft.nowMs };
  const ref = { group, topic: topic.config.name, queueId };
  addRecord(draft, encodeCommand({ kind, ...ref, ...span, ...nothing }));
}

/**
 * Records in the log where a new consumer group starts on a topic. The start offsets are written as lease commands that lease
 * nothing.
 */
export class BeginWork implements Work {
  readonly bytes: number;
  readonly #context: LeaderContext;
  readonly #beginner: Beginner;
  readonly #end: (refusal: Outcome<never> | undefined) => void;

  /** @param end called once when the work finishes; its argument is the failure, or undefined on success */
  constructor(
    context: LeaderContext,
    beginner: Beginner,
    end: (refusal: Outcome<never> | undefined) => void,
  ) {
    this.#context = context;
    this.#beginner = beginner;
    this.#end = end;
    this.bytes = beginsAtTheEnd(this.#context, this.#beginner) ? beginner.topic.queueIds.length * 256 : 256;
  }

  emit(draft: DraftBuilder): boolean {
    const { deleting } = this.#context;
    const { topic, group } = this.#beginner;
    // The topic or consumer group is being deleted, so log nothing. The caller tries again once the deletion is applied.
    if (deleting.topics.has(topic.config.name) || deleting.hasOffsets(topic.config.name, group)) return true;
    if (!beginsAtTheEnd(this.#context, this.#beginner)) {
      // A start offset on one queue is enough to register the consumer group. The other queues default to their first message.
      addBeginning(draft, this.#beginner, topic.firstQueue, topic.baseOffset(topic.firstQueue));
      return true;
    }
    const { firstEnds } = this.#context;
    for (const queueId of topic.queueIds)
      addBeginning(draft, this.#beginner, queueId, firstEnds.latest(this.#beginner, queueId, draft.nowMs));
    return true;
  }

  applied(): void {
    this.#end(undefined);
  }

  failed(outcome: Outcome<never>): void {
    this.#end(outcome);
  }
}

/** Like `BeginWork`, but fails if the consumer group exceeds the quota of the broker group or of the user that starts it. */
export function admittedBegin(
  context: LeaderContext,
  beginner: Beginner,
  user: string,
  end: (refusal: Outcome<never> | undefined) => void,
): Work {
  const admission = new QuotaAdmission(context);
  const work = new BeginWork(context, beginner, end);
  return admission.around({
    bytes: work.bytes,
    emit: (draft) => !admission.admitsGroup(beginner.topic, beginner.group, user) || work.emit(draft),
    applied: () => end(admission.refusal),
    failed: end,
  });
}
