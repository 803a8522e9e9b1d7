import { done, type Outcome } from '../../errors/outcome.ts';
import { laterHandle } from '../../proto/consume/method.ts';
import { hasCause } from '../../proto/consume/requests.ts';
import type { GiveBackRequest } from '../../store/api.ts';
import { addNumber } from '../../store/numbers.ts';
import type { CallLimits, ClusterBackend } from '../backend.ts';
import { changeInvisible, giveBackLeases } from './receive.ts';

/** Leases that are changed at a time. */
const changesMax = 256;

/** Gives neighbours back, in one piece if the leader can. Answers which were lost, as pairs of first number, from 0, and count. */
export async function giveBackRun(
  backend: Pick<ClusterBackend, 'call'>,
  run: GiveBackRequest,
  limits: CallLimits,
): Promise<Outcome<readonly number[]>> {
  if (run.count > 1 || hasCause(run)) {
    const outcome = await backend.call(giveBackLeases, run, limits);
    if (outcome.kind !== 'refused' || outcome.code !== 'UNSUPPORTED') return outcome;
  }
  const { group, topic, invisibleMs } = run;
  const outcome = await changeEach(run, (handle) =>
    // A repeat is known by the handle that it replaces.
    backend.call(changeInvisible, { group, topic, handle, invisibleMs, operationId: handle }, limits),
  );
  return outcome.kind === 'done' ? done(outcome.value.lost) : outcome;
}

/** Changes the lease of each message by itself; answers the new handles, '' for what was lost. */
export async function changeEach(
  { handle, count }: Pick<GiveBackRequest, 'handle' | 'count'>,
  change: (handle: string) => Promise<Outcome<string>>,
): Promise<Outcome<{ readonly lost: readonly number[]; readonly handles: readonly string[] }>> {
  const outcomes: Outcome<string>[] = [];
  while (outcomes.length < count) {
    const start = outcomes.length;
    const changes = Array.from({ length: Math.min(changesMax, count - start) }, (_, index) =>
      change(laterHandle(handle, start + index)),
    );
    outcomes.push(...(await Promise.all(changes)));
  }
  const lost: number[] = [];
  const handles: string[] = [];
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome.kind === 'refused' && outcome.code === 'RECEIPT_INVALID') addNumber(lost, index);
    else if (outcome.kind !== 'done') return partly(outcomes, outcome);
    handles.push(outcome.kind === 'done' ? outcome.value : '');
  }
  return done({ lost, handles });
}

/** Some were refused. If others were changed, the outcome of all of them is unknown. */
function partly(
  outcomes: readonly Outcome<string>[],
  failure: Exclude<Outcome<never>, { kind: 'done' }>,
): Outcome<never> {
  const isClear = failure.kind === 'refused' && outcomes.every(({ kind }) => kind === 'refused');
  return isClear ? failure : { kind: 'unknown', message: `some of the messages: ${failure.message}` };
}
