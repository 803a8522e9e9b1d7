import { randomBytes } from 'node:crypto';
import type { Failure } from '../errors/outcome.ts';
import type { SessionStore } from '../gateway/api.ts';
import type { WatchSessionsResult } from '../model/sessions/requests.ts';
import { sessionTimes } from '../model/sessions/session.ts';
import { retry } from './retry.ts';

const pollMs = 1000;

export function newHolderId(brokerName: string): string {
  return `${brokerName}/${randomBytes(8).toString('hex')}`;
}

/** Keeps a holder alive until the signal is aborted. Returns a failure if the leader stays unreachable. */
export async function watchHolder(
  store: Pick<SessionStore, 'watch'>,
  holder: string,
  signal: AbortSignal,
  onResult: (result: WatchSessionsResult) => void,
): Promise<Failure | undefined> {
  for (let cursor = ''; !signal.aborted;) {
    const request = { holder, cursor, pollMs };
    const outcome = await retry((limits) => store.watch(request, limits), {
      timeoutMs: sessionTimes.isolationMs,
      signal,
    });
    if (outcome.kind !== 'done') return outcome;
    cursor = outcome.value.cursor;
    onResult(outcome.value);
  }
  return undefined;
}

/** Yields the owners of the epochs that the holder has lost, each with the cause. */
export function* revokedAmong<T>(
  byEpoch: ReadonlyMap<number, T>,
  { revoked, held }: WatchSessionsResult,
): Iterable<readonly [T, 'takeover' | 'deleted' | 'stale']> {
  for (const { epoch, cause } of revoked) {
    const owner = byEpoch.get(epoch);
    if (owner !== undefined) yield [owner, cause];
  }
  if (held === undefined) return;
  const epochs = new Set(held.epochs);
  for (const [epoch, owner] of byEpoch)
    if (epoch <= held.newest && !epochs.has(epoch)) yield [owner, 'stale'];
}
