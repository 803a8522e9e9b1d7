import type { Range } from './source.ts';

/**
 * Flotilla never reuses the offsets of a deleted topic (S28). If a copy needs such offsets, it adds a multiple of this step to all
 * offsets of the queue. The step far exceeds any backlog, so the ends of the two queues reveal the shift, and nothing is stored.
 */
export const shiftStep = 1e12;

/** Returns the number to add to a RocketMQ offset to get the offset of the copy. */
function shiftOf(original: Range, copyEnd: number): number {
  return Math.max(0, Math.round((copyEnd - original.max) / shiftStep)) * shiftStep;
}

/** A Flotilla queue's range, expressed in RocketMQ's offsets. */
export interface CopyRange extends Range {
  readonly shift: number;
}

export function copyRange(
  copies: readonly { readonly queueId: number; readonly minOffset: number; readonly maxOffset: number }[],
  original: Range & { readonly targetId: number },
): CopyRange {
  const { minOffset = 0, maxOffset = 0 } = copies.find(({ queueId }) => queueId === original.targetId) ?? {};
  const shift = shiftOf(original, maxOffset);
  return { min: minOffset - shift, max: maxOffset - shift, shift };
}
