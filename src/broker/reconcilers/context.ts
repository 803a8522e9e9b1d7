import type { ClusterBackend } from '../../gateway/backend.ts';
import type { CallLimits } from '../../gateway/call-limits.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Tasks } from '../../runtime/tasks.ts';
import type { Leader } from '../../store/leader/leader.ts';

/** What the reconcilers share during one term of leadership. */
export interface ReconcilerContext {
  readonly clock: Clock;
  /** The name of the local broker group. */
  readonly group: string;
  readonly backend: Pick<ClusterBackend, 'view' | 'call'>;
  readonly leader: Leader;
  /** Stops when the term ends. A failed call returns an outcome instead of throwing, so the reconcilers retry no errors. */
  readonly tasks: Tasks;
}

/** Returns the limits of a call that ends after `timeoutMs`, or with the term. */
export function callLimits({ clock, tasks }: ReconcilerContext, timeoutMs: number): CallLimits {
  return { deadlineMs: clock.monotonicMs() + timeoutMs, signal: tasks.signal };
}
