import { done, refused } from '../../errors/outcome.ts';
import type { Reply } from '../api.ts';
import { encodeCommand } from '../commands/commands.ts';
import type { AdvanceFloorCommand } from '../commands/floor.ts';
import type { RetryProcessor } from './classic/retries.ts';
import { addRecord } from './command-work.ts';
import type { LeaderContext } from './context.ts';

const outdated = refused('CHANGE_PENDING', 'a message below the new floor must be delivered again');

/** Writes a new floor to the log. A floor that is refused still waits for the log entries in flight, so a retry sees their effects. */
export function proposeFloor(
  context: LeaderContext,
  retries: RetryProcessor,
  floor: Omit<AdvanceFloorCommand, 'kind'>,
  reply: Reply<null>,
): void {
  let isAdmitted = false;
  context.workQueue.submit({
    bytes: 64,
    emit(draft) {
      isAdmitted = retries.admitsFloor(floor.position);
      if (isAdmitted) addRecord(draft, encodeCommand({ kind: 'advanceFloor', ...floor }));
      return true;
    },
    applied: () => reply(isAdmitted ? done(null) : outdated),
    failed: reply,
  });
}
