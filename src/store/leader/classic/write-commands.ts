import type { Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand, type Command } from '../../commands/commands.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';

/** The space to reserve in a log entry for one command, which holds a topic name, a group name and up to two client ids. */
const commandBytes = 512;

/** Returns a refusal unless this broker is the leader and the broker group's data format supports classic clients. */
export function classicRefusal({ workQueue }: LeaderContext): Outcome<never> | undefined {
  return workQueue.refusal(dataFormats.classic);
}

interface CommandWrite {
  /** The maximum number of commands that `build` returns. */
  readonly count: number;
  /** Called when the log entry is built. With no commands, the write still waits for all earlier log entries. */
  readonly build: (draft: DraftBuilder) => readonly Command[];
  readonly applied: () => void;
  readonly failed: Reply<never>;
}

/** Creates a work queue item that writes the commands for a classic client's request in one log entry. */
export function classicWork({ count, build, applied, failed }: CommandWrite): Work {
  return {
    since: dataFormats.classic,
    bytes: Math.max(1, count) * commandBytes,
    emit(draft) {
      for (const command of build(draft)) addRecord(draft, encodeCommand(command));
      return true;
    },
    applied,
    failed,
  };
}

/** Whether commands about the consumer group's progress on the topic may still be added to the log. */
export function mayWriteProgress({ deleting }: LeaderContext, topic: string, group: string): boolean {
  return !deleting.topics.has(topic) && !deleting.hasOffsets(topic, group);
}
