import { done, type Outcome } from '../../errors/outcome.ts';
import { laterHandle } from '../../proto/consume/method.ts';
import { hasCause } from '../../proto/consume/requests.ts';
import type { Delivery, GiveBackRequest, ReceiveRequest } from '../../store/api.ts';
import { addNumber } from '../../model/util/number-ranges.ts';
import type { ClusterBackend } from '../backend.ts';
import { detachedLimits, type CallLimits } from '../call-limits.ts';
import { changeInvisible, giveBackLeases, receive } from './receive.ts';

/** The maximum number of single-message lease changes that `changeEach` has in flight at once. */
const changesMax = 256;
/** How long `giveBackAll` waits for the leader. */
const giveBackMs = 5000;

/**
 * Gives back a receive's messages, and resolves after the commit. It cannot be cancelled, or the messages would stay leased. It is
 * not an async function, which would keep the records in memory until then.
 */
export function giveBackAll(
  backend: Pick<ClusterBackend, 'call' | 'clock'>,
  request: ReceiveRequest,
  deliveries: readonly Delivery[],
): Promise<unknown> {
  const limits = detachedLimits(backend.clock, giveBackMs);
  const runs = receive.giveBack?.(request, deliveries) ?? [];
  return Promise.all(runs.map((run) => giveBackRun(backend, run, limits)));
}

/**
 * Gives back consecutive messages that were leased together, in one request if the leader supports that. Returns the ranges of
 * messages whose leases had already been lost, as `[start, count, start, count, ...]`. Each `start` is a zero-based index into
 * the given messages.
 */
export async function giveBackRun(
  backend: Pick<ClusterBackend, 'call' | 'clock'>,
  run: GiveBackRequest,
  limits: CallLimits,
): Promise<Outcome<readonly number[]>> {
  // A delay that is set with `changeInvisible` would look like a lease extension.
  if (run.count > 1 || run.invisibleMs > 0 || hasCause(run)) {
    const outcome = await backend.call(giveBackLeases, run, limits);
    if (outcome.kind !== 'refused' || outcome.code !== 'UNSUPPORTED') return outcome;
  }
  const { group, topic, invisibleMs } = run;
  const outcome = await changeEach(run, (handle) =>
    // The old receipt handle serves as the operation id, by which the leader recognizes a retry.
    backend.call(changeInvisible, { group, topic, handle, invisibleMs, operationId: handle }, limits),
  );
  return outcome.kind === 'done' ? done(outcome.value.lost) : outcome;
}

/**
 * Calls `change` once for each of `count` consecutive messages. `handle` is the first message's receipt handle. In the result,
 * `handles` has each message's new receipt handle, or '' if its lease was already lost. `lost` has the index ranges of the lost
 * leases, as `[start, count, start, count, ...]`.
 */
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

/**
 * Returns the overall outcome when at least one of several lease changes failed. The outcome is a refusal only if every change
 * was refused. Otherwise it is unknown, because some changes may have taken effect.
 */
function partly(
  outcomes: readonly Outcome<string>[],
  failure: Exclude<Outcome<never>, { kind: 'done' }>,
): Outcome<never> {
  const isClear = failure.kind === 'refused' && outcomes.every(({ kind }) => kind === 'refused');
  return isClear
    ? failure
    : { kind: 'unknown', message: `the request failed for some of the messages: ${failure.message}` };
}
