import { done, type Outcome } from '../../errors/outcome.ts';
import type { Reply } from '../api.ts';
import { encodeCommand, type Command } from '../commands/commands.ts';
import type { DraftBuilder, Work } from './work-queue.ts';

/** Adds one command record to the log entry that is being built. */
export function addRecord(draft: DraftBuilder, record: Buffer): void {
  draft.parts.push(record);
  draft.recordCount += 1;
  draft.bytes += record.length;
}

/**
 * Creates an item for the leader's work queue that writes a single command to the log. The callbacks encode the command and
 * handle its outcome.
 */
export function commandWork(options: {
  readonly bytes: number;
  /** Called just before the command is encoded. If this callback returns false, the command is dropped and no other callback runs. */
  readonly mayProceed?: (draft: DraftBuilder) => boolean;
  readonly encode: (nowMs: number) => Buffer;
  readonly undo?: () => void;
  readonly applied: () => void;
  readonly failed: (outcome: Outcome<never>) => void;
}): Work {
  const { bytes, mayProceed, encode, undo, applied, failed } = options;
  const emit = (draft: DraftBuilder): boolean => {
    if (mayProceed?.(draft) === false) return false;
    addRecord(draft, encode(draft.nowMs));
    return true;
  };
  return { bytes, emit, applied, failed, ...(undo === undefined ? {} : { undo }) };
}

/** Creates a work queue item for commands that are known in advance. It writes them in one log entry, and replies once they are applied. */
export function fixedWork(commands: readonly Command[], reply: Reply<null>): Work {
  const records = commands.map((command) => encodeCommand(command));
  return {
    bytes: records.reduce((sum, { length }) => sum + length, 0),
    emit(draft) {
      for (const record of records) addRecord(draft, record);
      return true;
    },
    applied: () => reply(done(null)),
    failed: reply,
  };
}
