import { bytes } from './util/figures.ts';

/** How much memory a broker needs, of the limit that it would reach first. */
export interface MemoryUse {
  readonly of: 'memory' | 'heap';
  readonly limitBytes: number;
  /** At 1, a leader refuses new topics, consumer groups and sessions. */
  readonly ratio: number;
}

/** The ratio above which the health check reports the memory. The alert has the same threshold. */
export const memoryWarningRatio = 0.8;

/** Every entry about memory in `BrokerStatus.problems` starts with this text. Clients select their advice by it. */
export const memoryProblem = 'it is near its memory limit';
export const memoryAdvice =
  'delete unused topics, consumer groups or sessions, or add memory; see docs/runbooks/memory-limit.md';

export function limitText({ of, limitBytes }: MemoryUse): string {
  return `${bytes(limitBytes)} of ${of === 'heap' ? 'heap (--max-old-space-size)' : 'memory'}`;
}

export function memoryNotices(use: MemoryUse | undefined): string[] {
  if (use === undefined || use.ratio <= memoryWarningRatio) return [];
  const need = `it needs ${Math.floor(100 * use.ratio)} % of what its ${limitText(use)} allows`;
  return [`${need}, and a leader refuses new topics, consumer groups and sessions at 100 %; ${memoryAdvice}`];
}
