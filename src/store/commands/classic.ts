import { pick, type Reader, type Writer } from '../../bytes/bytes.ts';
import { unreachable } from '../../errors/flotilla-error.ts';
import type { QueueRef } from './leases.ts';

/**
 * Why a consumer group's offset is set:
 * - `commit`: a consumer has processed the messages below the offset. It has no effect while the queue is fenced.
 * - `begin`: the consumer group is new. It has no effect if the queue already has an offset.
 * - `reset`: an operator has moved the offset while no classic consumer was running.
 * - `fence`: like `reset`, but consumers are running. Their commits must not undo the reset, so the queue is fenced.
 * - `unfence`: a consumer has continued from the offset of the reset.
 * - `restore`: like `fence`, but because the consumers' offsets may predate a restore or recovery.
 */
const offsetReasons = ['commit', 'begin', 'reset', 'fence', 'unfence', 'restore'] as const;

/** Sets the offset of a classic consumer group on one queue, and ends the consumer group's leases on that queue. */
export interface SetOffsetCommand extends QueueRef {
  readonly kind: 'setOffset';
  readonly reason: (typeof offsetReasons)[number];
  /** The committed offset when the leader built the command. Only the message index uses it. */
  readonly before: number;
  readonly offset: number;
}

/** Makes a finished message deliverable again, as if its lease had expired. */
export interface ReopenCommand extends QueueRef {
  readonly kind: 'reopen';
  readonly offset: number;
  /** How often the message has been delivered. */
  readonly attempt: number;
  /** The hash of the message group in a FIFO topic, and -1 in other topics. */
  readonly messageGroup: number;
}

/** Passes a queue lock to the client `to`, provided that the client `from` holds it. The client id '' means no client. */
export interface LockCommand {
  readonly kind: 'lock';
  readonly group: string;
  readonly topic: string;
  /** The queue's index among the topic's queues in this broker group. */
  readonly queue: number;
  readonly from: string;
  readonly to: string;
}

/** The commands that data format 6 adds for classic consumers. */
export type ClassicCommand = SetOffsetCommand | ReopenCommand | LockCommand;

export function writeClassicCommand(writer: Writer, command: ClassicCommand): void {
  writer.string(command.group).string(command.topic);
  switch (command.kind) {
    case 'setOffset':
      writer
        .varint(command.queueId)
        .u8(offsetReasons.indexOf(command.reason))
        .varint(command.before)
        .varint(command.offset);
      break;
    case 'reopen':
      writer
        .varint(command.queueId)
        .varint(command.offset)
        .varint(command.attempt)
        .varint(command.messageGroup + 1);
      break;
    case 'lock':
      writer.varint(command.queue).string(command.from).string(command.to);
      break;
    default:
      unreachable(command);
  }
}

export function readClassicCommand(kind: ClassicCommand['kind'], reader: Reader): ClassicCommand {
  const [group, topic, queueId] = [reader.string(), reader.string(), reader.varint()];
  const ref = { group, topic, queueId };
  switch (kind) {
    case 'setOffset':
      return {
        kind,
        ...ref,
        reason: pick(offsetReasons, reader.u8()),
        before: reader.varint(),
        offset: reader.varint(),
      };
    case 'reopen':
      return {
        kind,
        ...ref,
        offset: reader.varint(),
        attempt: reader.varint(),
        messageGroup: reader.varint() - 1,
      };
    case 'lock':
      return { kind, group, topic, queue: queueId, from: reader.string(), to: reader.string() };
    default:
      return unreachable(kind);
  }
}
