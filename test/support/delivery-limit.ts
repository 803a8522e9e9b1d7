import type { ExecutionContext } from 'ava';
import { memoryBudget } from '../../src/net/memory/budget.ts';

/** Limits the memory for deliveries in this process until the test ends. The test must be serial. */
export function limitDeliveries(t: Pick<ExecutionContext, 'teardown'>, bytes: number): void {
  const { limitBytes } = memoryBudget;
  memoryBudget.limitBytes = 2 * bytes;
  t.teardown(() => void (memoryBudget.limitBytes = limitBytes));
}
