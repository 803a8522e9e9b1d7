import { InvariantError } from '../../errors/flotilla-error.ts';
import type { QueueIndex } from '../sources.ts';

const ignore = (): void => undefined;

function refuse(): never {
  throw new InvariantError('applying a log must not read the ConsumeQueues');
}

/** The ConsumeQueues of a state that is replayed only in memory. */
export const noQueues: QueueIndex = {
  append: ignore,
  skipTo: ignore,
  advanceFloor: ignore,
  drop: ignore,
  read: refuse,
  minOffset: refuse,
  maxOffset: refuse,
  lacks: refuse,
  evictedTo: refuse,
  distrust: refuse,
  flush: refuse,
  abandon: refuse,
};
