import { setTimeout as sleep } from 'node:timers/promises';
import { attemptMs, type SendEnd, type SendRoute } from '../../../client/send-path.ts';
import type { HistoryProcess, OperationFields } from '../../../history/recorder.ts';
import type { RunLedger } from '../../watch/ledger.ts';

/** Timeout for an operation, including its retries. */
export const operationMs = 10_000;

/** One in this many stored sends is retried, as if the response had been lost. It must not be stored twice. */
const extraRetryEvery = 50;
/** The delay before that retry, which lets other messages be stored in between. */
const extraRetryAfterMs = 100;

const retryPauseMsMin = 40;
const retryPauseMsMax = 1_000;

/**
 * Returns the backoff after an attempt, counted from 0. Without backoff, thousands of retrying operations would use the CPU that
 * restarting brokers need.
 */
export function retryPauseMs(attempt: number): number {
  return Math.min(retryPauseMsMax, retryPauseMsMin * 2 ** attempt);
}

export interface SendPlan {
  readonly values: readonly string[];
  /** The routes to try in rotation, starting with the sender's preferred broker. */
  readonly routes: readonly SendRoute[];
  /** Additional fields for the history event. */
  readonly fields?: Pick<OperationFields, 'kind' | 'mg' | 'due' | 'half'>;
}

/** Sends messages, retries with the same ids until they are stored or the timeout expires, and records the outcome. */
export async function sendOnce(ledger: RunLedger, process: HistoryProcess, plan: SendPlan): Promise<SendEnd> {
  const { values, fields = {} } = plan;
  const invokedAt = performance.now();
  process.begin('send', { v: [...values], ...fields });
  const hasExtraRetry = ++ledger.counts.sends % extraRetryEvery === 0;
  const { end, broker, count } = await attempts(plan, invokedAt + operationMs, ledger);
  if (end.kind === 'ok') {
    // A delayed or half message has no position yet.
    const waits = fields.due !== undefined || fields.half === true;
    const reported = (places: readonly number[]): number[] => (waits ? places.map(() => -1) : [...places]);
    process.ok({ k: reported(end.queues), off: reported(end.offsets), attempts: count }, broker);
    const kind = fields.kind ?? '';
    ledger.acknowledged({
      values,
      kind,
      queues: end.queues,
      broker,
      invokedAt,
      acknowledgedAt: performance.now(),
    });
    // Do not retry a delayed or half message, because it may be recalled or resolved in the meantime.
    if (hasExtraRetry && !waits) await sendAgain(plan);
  } else if (end.kind === 'refused') {
    process.fail(end.reason);
    ledger.counts.refused++;
  } else {
    process.info(end.reason, { attempts: count });
    ledger.counts.unknown++;
  }
  return end;
}

async function sendAgain({ values, routes: [home, other = home] }: SendPlan): Promise<void> {
  await sleep(extraRetryAfterMs);
  await other?.send(values, attemptMs);
}

/** The send is `refused` only if every attempt was, because an attempt with an unknown outcome may still take effect. */
async function attempts(
  { values, routes }: SendPlan,
  deadline: number,
  ledger: RunLedger,
): Promise<{ end: SendEnd; broker: string; count: number }> {
  let firstUnknown: SendEnd | undefined;
  for (let attempt = 0; ; attempt++) {
    const route = routes[attempt % routes.length];
    if (route === undefined) throw new Error('a sender needs a route');
    ledger.counts.attempts++;
    const timeoutMs = Math.max(1, Math.min(attemptMs, deadline - performance.now()));
    const end = await route.send(values, timeoutMs);
    if (end.kind === 'ok') return { end, broker: route.broker, count: attempt + 1 };
    ledger.attemptFailed(`${end.kind} ${end.reason}`);
    if (end.kind === 'unknown') firstUnknown ??= end;
    const pauseMs = retryPauseMs(attempt);
    if (performance.now() + pauseMs >= deadline)
      return { end: firstUnknown ?? end, broker: route.broker, count: attempt + 1 };
    await sleep(pauseMs);
  }
}
