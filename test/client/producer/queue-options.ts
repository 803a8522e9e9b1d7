import type { BatchQueue } from '../../../src/client/producer/batch-queue.ts';
import { BufferLimit } from '../../../src/client/producer/buffer-limit.ts';
import { PackSeries, SingleContent } from '../../../src/client/producer/content.ts';

type Defaults = Omit<ConstructorParameters<typeof BatchQueue>[0], 'send'>;

/** Returns the options of a `BatchQueue` for the topic `t` with one leader. The queue sends only when the test flushes it. */
export function queueOptions(type: 'NORMAL' | 'FIFO'): Defaults {
  const packs = new PackSeries('t');
  return {
    isOrdered: type === 'FIFO',
    room: new BufferLimit(1 << 30),
    open: (isWhole) =>
      type === 'FIFO' ? new SingleContent('t', { type, isNonAtomic: !isWhole }) : packs.next(),
    leaders: () => 1,
    owners: () => undefined,
    wake: () => undefined,
    nowMs: () => 0,
  };
}
