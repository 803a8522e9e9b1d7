import { waitFor } from '../wait.ts';
import { hasEnded, processState } from './process-table.ts';
import { signalEach, workersOf } from './workers.ts';

const endMs = 10_000;

/**
 * Kills the processes that `ChaosHost.launch` recorded, given as lines of process id and start time, and their workers. Skips ids
 * that have since been reused by other processes.
 */
export async function endRecorded(lines: string): Promise<void> {
  const recorded = lines.split('\n').map((line) => line.split(' '));
  const own = recorded
    .filter(([pid = '', startedAt]) => pid !== '' && processState(Number(pid))?.startedAt === startedAt)
    .flatMap(([pid]) => [Number(pid), ...workersOf(Number(pid))]);
  signalEach(own, 'SIGKILL');
  for (const pid of own) {
    await waitFor(`end of process ${pid}`, async () => hasEnded(pid), { timeoutMs: endMs });
  }
}
