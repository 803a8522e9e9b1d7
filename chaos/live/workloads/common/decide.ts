import { setTimeout as sleep } from 'node:timers/promises';
import { okCode } from '../../../client/responses.ts';
import type { HistoryProcess } from '../../../history/recorder.ts';
import { operationMs, retryPauseMs } from './send-once.ts';

/** A producer's request to recall a delayed message or to end a transaction. */
interface Decision {
  readonly f: 'withdraw' | 'commit' | 'rollback';
  readonly value: string;
  /** Returns the cluster's status code, or 0 if there was no response. */
  readonly call: (attempt: number) => Promise<number>;
  /** The code that means that neither this nor an earlier attempt had an effect. */
  readonly refusal: number;
}

/** Retries until the cluster reports whether the request took effect or the timeout expires, and records the outcome. */
export async function decide(
  process: HistoryProcess,
  { f, value, call, refusal }: Decision,
): Promise<'ok' | 'fail' | 'info'> {
  const deadline = performance.now() + operationMs;
  process.begin(f, { v: [value] });
  for (let attempt = 0; performance.now() < deadline; attempt++) {
    const code = await call(attempt);
    if (code === okCode) {
      process.ok({});
      return 'ok';
    }
    if (code === refusal) {
      process.fail(`refused with ${code}`);
      return 'fail';
    }
    await sleep(retryPauseMs(attempt));
  }
  process.info('no response');
  return 'info';
}
