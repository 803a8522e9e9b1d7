import { done, type Outcome } from '../errors/outcome.ts';
import { Admission } from '../net/memory/admission.ts';
import type { Clock } from '../runtime/clock.ts';
import type { CallLimits } from './call-limits.ts';
import type { ResultRecords } from './operations/operation.ts';
import { Rejected } from './validate/rejected.ts';

interface Read<T> {
  readonly records: ResultRecords<T>;
  readonly run: () => Promise<Outcome<T>>;
  /** Undoes a read whose result does not fit. */
  readonly giveBack?: (result: T) => Promise<unknown>;
}

/** How long a request waits for memory if its client allows more. */
const waitMsMax = 20_000;
const outOfMemory =
  'the broker has no memory for more large messages until other clients have read theirs; retry later';

/** Reads messages for a client. If they do not fit the memory budget, waits for memory and reads them again (S47). */
export async function readWithinBudget<T>(
  clock: Clock,
  read: Read<T>,
  { deadlineMs, signal }: CallLimits,
): Promise<Outcome<T>> {
  let resume: (() => void) | undefined;
  const wake = (): void => resume?.();
  const admission = new Admission(wake);
  try {
    do {
      const outcome = await attempt(read, admission);
      if (outcome !== undefined) return outcome;
      const timer = clock.after(Math.max(0, Math.min(deadlineMs - clock.monotonicMs(), waitMsMax)), wake);
      signal.addEventListener('abort', wake);
      if (admission.isWaiting && !signal.aborted) await new Promise<void>((resolve) => (resume = resolve));
      signal.removeEventListener('abort', wake);
      timer[Symbol.dispose]();
    } while (!admission.isWaiting);
    return new Rejected('overloaded', outOfMemory);
  } finally {
    admission.close();
  }
}

/** This is a separate function, so that a refused result does not stay in memory during the wait. */
async function attempt<T>(
  { records, run, giveBack }: Read<T>,
  admission: Admission,
): Promise<Outcome<T> | undefined> {
  const outcome = await run();
  if (outcome.kind !== 'done') return outcome;
  const own = records.of(outcome.value);
  const admitted = await admission.admit(own);
  if (admitted !== undefined)
    return admitted === own ? outcome : done(records.replace(outcome.value, admitted));
  return giveBack?.(outcome.value).then(() => undefined);
}
