import type { TopicState } from '../topics/topics.ts';

/** The hooks that a leader calls on each of its processors, in the order of `Leader.processors`. */
export interface Processor {
  /** Called about every 50 ms. */
  tick?(): void;
  /** Called after a log entry has added messages to the topic or changed it. */
  wake?(topic: TopicState): void;
  /** Called when a relocated topic has been activated. The processor must treat its state as a new leader would. */
  adopt?(topic: TopicState): void;
  /** Called when the deletion of a topic has been applied, or when the topic has been relocated to another broker group. */
  topicDeleted?(topic: string): void;
  /** Called when a change of a consumer group's settings has been applied. */
  groupChanged?(group: string): void;
  /** Called when the deletion of a consumer group, or of its offsets in its retry topic, has been applied. */
  groupDeleted?(group: string): void;
  /** Called once when leadership ends, after the leader has closed. The processor must end its waiting requests. */
  resign?(): void;
}
