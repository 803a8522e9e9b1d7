import type { QueueProgress } from '../../consumers/progress.ts';
import type { CompiledFilter } from '../../../model/filter/filter-cache.ts';

/** The filters of a consumer group that has several on one topic, including expired ones. */
export interface MixedFilters {
  readonly filters: readonly CompiledFilter[];
  readonly expired: readonly CompiledFilter[];
  /** Starts to dead-letter leased messages that only expired filters match. Returns 0 if such work is in progress, or else when to retry. */
  readonly deadLetter: (progress: QueueProgress, offsets: readonly number[], onEnd: () => void) => number;
  /** Called while the messages that wait for other filters keep a receive from searching further. */
  readonly onBlocked: () => void;
}
