import type { SetOffsetCommand } from '../commands/classic.ts';
import { recordKind } from '../../commitlog/format/layout.ts';
import { forEachRecord } from '../../commitlog/format/record.ts';
import type { TraceStep } from '../../model/message/message-trace.ts';
import { hasNumber } from '../../model/util/number-ranges.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { decodeCommand, hasSubject, type Command } from '../commands/commands.ts';
import {
  forEachRange,
  isBookkeeping,
  redeliveryAttempt,
  type FifoLeaseCommand,
  type LeaseCommand,
  type QueueRef,
} from '../commands/leases.ts';
import type { RestoreCommand } from '../commands/restores.ts';

/** One step in a message's trace, such as a delivery or an ack, as derived from a command in the log. */
export type CommandStep = Pick<TraceStep, 'step' | 'group'> &
  Partial<Pick<TraceStep, 'clientId' | 'attempt' | 'untilMs'>>;

/** Identifies a stored message by its topic, queue and offset. */
export interface QueuedMessage {
  readonly topic: string;
  readonly queueId: number;
  readonly queueOffset: number;
}

type Lease = LeaseCommand | FifoLeaseCommand;

function isAbout(ref: QueueRef, { topic, queueId }: QueuedMessage): boolean {
  return ref.topic === topic && ref.queueId === queueId;
}

type TracedCommand = Exclude<
  Extract<Command, { queueId: number }>,
  RestoreCommand | { kind: 'recoverSkipped' | 'deferRange' | 'resumeRange' }
>;

function concerns(command: Command, message: QueuedMessage): command is TracedCommand {
  return 'queueId' in command && !hasSubject(command, 'restores', 'offsets') && isAbout(command, message);
}

/**
 * Converts log commands into trace steps for one message. The caller must pass the commands in log order, because the class
 * tracks attempt numbers.
 */
export class CommandSteps {
  readonly #message: QueuedMessage;
  /** Maps each consumer group to the attempt number of the message's latest delivery to that consumer group. */
  readonly #attempts = new Map<string, number>();

  constructor(message: QueuedMessage) {
    this.#message = message;
  }

  /** Returns the trace step for a command, or undefined if the command does not affect the message. */
  read(command: Command, entry: BatchInfo): CommandStep | undefined {
    if (!concerns(command, this.#message)) return undefined;
    const { group } = command;
    switch (command.kind) {
      case 'lease':
      case 'leaseFifo':
        return this.#leased(command);
      case 'changeInvisible': {
        const { offset, deadlineMs: untilMs } = command;
        return offset === this.#message.queueOffset ? { step: 'givenBack', group, untilMs } : undefined;
      }
      case 'setOffset':
        return offsetStep(command, this.#message);
      case 'reopen':
        return undefined;
      default:
        if (isBookkeeping(command) || !names(command, this.#message)) return undefined;
        if (command.kind === 'doubtLeases') return { step: 'doubted', group };
        return { step: isReset(entry, command) ? 'reset' : 'acknowledged', group };
    }
  }

  #leased(command: Lease): CommandStep | undefined {
    const { group, clientId, attemptId, deadlineMs: untilMs, redeliveries, fromNext, next } = command;
    const { queueOffset } = this.#message;
    const lease = { group, clientId, untilMs };
    const attempt = redeliveryAttempt(redeliveries, queueOffset);
    if (attempt !== undefined) {
      // The leader leased the message to itself in order to dead-letter it.
      if (clientId === '') return undefined;
      const isSame = attemptId === '' && attempt <= (this.#attempts.get(group) ?? 0);
      this.#attempts.set(group, attempt);
      return isSame ? { step: 'givenBack', ...lease } : { step: 'delivered', ...lease, attempt };
    }
    return isBetween(queueOffset, fromNext, next) ? this.#leasedFirst(command) : undefined;
  }

  /** Returns the step for a message that the consumer group reaches for the first time. */
  #leasedFirst(command: Lease): CommandStep | undefined {
    const { group, clientId, deadlineMs: untilMs } = command;
    const fresh = freshness(command, this.#message.queueOffset);
    if (fresh === 'waits') return undefined;
    if (fresh === 'passed') return { step: clientId === '' ? 'reset' : 'filtered', group };
    // A redrive passed over this dead letter and left it pending.
    if (clientId === '') return undefined;
    this.#attempts.set(group, 1);
    return { step: 'delivered', group, clientId, untilMs, attempt: 1 };
  }
}

/** Returns the trace step for a classic consumer group's offset if the offset moved across the message. */
function offsetStep(
  { group, reason, before, offset }: SetOffsetCommand,
  { queueOffset }: QueuedMessage,
): CommandStep | undefined {
  if (!isBetween(queueOffset, before, offset)) return undefined;
  return { step: reason === 'commit' && offset > before ? 'acknowledged' : 'reset', group };
}

/** Whether the command lists the message's offset. */
function names(command: Parameters<typeof forEachRange>[0], { queueOffset }: QueuedMessage): boolean {
  let found = false;
  forEachRange(command, (first, count) => {
    found ||= isBetween(queueOffset, first, first + count);
  });
  return found;
}

/**
 * Returns the effect of a lease command on the undelivered message at `offset`. The result is 'leased' if the command leases the
 * message, 'passed' if it filters the message out, and 'waits' if it keeps the message for a later delivery.
 */
function freshness({ kind, fresh, skipped = [] }: Lease, offset: number): 'leased' | 'passed' | 'waits' {
  if (kind === 'lease') {
    if (hasNumber(fresh, offset)) return 'leased';
    return hasNumber(skipped, offset) ? 'waits' : 'passed';
  }
  for (let i = 0; i < fresh.length; i += 3)
    if (fresh[i] === offset) return fresh[i + 2] === 1 ? 'leased' : 'waits';
  return 'passed';
}

/**
 * Whether an ack command in this log entry is part of a consumer group reset. A reset can be recognized because the same entry
 * also holds a lease command that has no client id and leases no messages.
 */
function isReset(entry: BatchInfo, { group, topic, queueId }: QueueRef): boolean {
  let found = false;
  forEachRecord(entry, (data, at, _bytes, kind) => {
    const command = kind === recordKind.command && !found ? decodeCommand(data, at) : undefined;
    if (command?.kind !== 'lease' && command?.kind !== 'leaseFifo') return;
    const isSame = command.group === group && command.topic === topic && command.queueId === queueId;
    found = isSame && command.clientId === '' && command.fresh.length + command.redeliveries.length === 0;
  });
  return found;
}

/**
 * Whether the offset lies between two bounds, excluding the higher bound. The bounds may be in either order, because a reset can
 * move a consumer group backwards.
 */
function isBetween(offset: number, one: number, other: number): boolean {
  return offset >= Math.min(one, other) && offset < Math.max(one, other);
}
