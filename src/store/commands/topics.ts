import type { Reader, Writer } from '../../bytes/bytes.ts';
import { unreachable } from '../../errors/flotilla-error.ts';
import type { TopicChange, TopicConfig } from '../../model/topics.ts';
import {
  readQueueEnds,
  readTakenQueues,
  writeQueueEnds,
  writeTakenQueues,
  type QueueEnd,
  type TakenQueue,
} from '../codecs/queue-ends.ts';
import { readLastTopic, readTopicChange, writeLastTopic, writeTopicChange } from '../codecs/topics.ts';

/** Commands that create, change or delete a topic. */
export type TopicCommand =
  | { readonly kind: 'createTopic'; readonly config: TopicConfig }
  /** Creates a topic that spans broker groups, or updates its placement. `part` is the local broker group's index in the placement. */
  | { readonly kind: 'placeTopic'; readonly config: TopicConfig; readonly part: number }
  | { readonly kind: 'deleteTopic'; readonly name: string }
  /**
   * Makes FIFO queues accept messages after they have moved to this broker group. `version` is the placement version that moved
   * the queues.
   */
  | {
      readonly kind: 'takeQueues';
      readonly name: string;
      readonly version: number;
      readonly queues: readonly TakenQueue[];
    }
  /**
   * Removes ordering barriers from a FIFO topic. The leader issues this command when the messages that the barriers wait for no
   * longer exist in the other broker groups.
   */
  | { readonly kind: 'openGates'; readonly name: string; readonly ends: readonly QueueEnd[] }
  /**
   * Records how much of the 60-second cooldown after a slice move has elapsed. The cooldown starts once all of the topic's broker
   * groups have stored the placement with this `version`. `elapsedMs` is a lower bound.
   */
  | {
      readonly kind: 'advanceCooldown';
      readonly name: string;
      readonly version: number;
      readonly elapsedMs: number;
    }
  /**
   * Raises the first offset of a queue that has had no message since its topic was created, so that imported messages keep their
   * offsets. `queue` is the queue's index among the topic's queues in this broker group.
   */
  | { readonly kind: 'beginQueue'; readonly name: string; readonly queue: number; readonly offset: number }
  | { readonly kind: 'updateTopic'; readonly change: TopicChange };

export function writeTopicCommand(writer: Writer, command: TopicCommand): void {
  switch (command.kind) {
    case 'createTopic':
      writeLastTopic(writer, command.config);
      break;
    case 'placeTopic':
      writer.varint(command.part);
      writeLastTopic(writer, command.config);
      break;
    case 'deleteTopic':
      writer.string(command.name);
      break;
    case 'updateTopic':
      writeTopicChange(writer, command.change);
      break;
    case 'takeQueues':
      writeTakenQueues(writer.string(command.name).varint(command.version), command.queues);
      break;
    case 'openGates':
      writeQueueEnds(writer.string(command.name), command.ends);
      break;
    case 'advanceCooldown':
      writer.string(command.name).varint(command.version).varint(command.elapsedMs);
      break;
    case 'beginQueue':
      writer.string(command.name).varint(command.queue).varint(command.offset);
      break;
    default:
      unreachable(command);
  }
}

export function readTopicCommand(kind: TopicCommand['kind'], reader: Reader): TopicCommand {
  switch (kind) {
    case 'createTopic':
      return { kind, config: readLastTopic(reader) };
    case 'placeTopic':
      return { kind, part: reader.varint(), config: readLastTopic(reader) };
    case 'deleteTopic':
      return { kind, name: reader.string() };
    case 'updateTopic':
      return { kind, change: readTopicChange(reader) };
    case 'takeQueues':
      return { kind, name: reader.string(), version: reader.varint(), queues: readTakenQueues(reader) };
    case 'openGates':
      return { kind, name: reader.string(), ends: readQueueEnds(reader) };
    case 'advanceCooldown':
      return { kind, name: reader.string(), version: reader.varint(), elapsedMs: reader.varint() };
    case 'beginQueue':
      return { kind, name: reader.string(), queue: reader.varint(), offset: reader.varint() };
    default:
      return unreachable(kind);
  }
}
