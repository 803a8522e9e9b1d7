import { setTimeout as sleep } from 'node:timers/promises';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { plainDialer } from '../../../src/net/dialer.ts';
import { getOrInsert } from '../../history/get-or-insert.ts';
import type { HistoryRecorder } from '../../history/recorder.ts';
import type { ConsumerLag, LagSample } from '../../report/application.ts';
import type { Deployment } from '../deployment/deployment.ts';
import { backlogsOf } from './topic-counts.ts';

const everyMs = 250;
const timeoutMs = 1_000;

/** Samples the lag of the application's consumers until the signal aborts. There are no samples while the cluster has no leader. */
export async function watchLag(
  { brokers }: Pick<Deployment, 'brokers'>,
  brokerGroup: string,
  recorder: Pick<HistoryRecorder, 'now'>,
  signal: AbortSignal,
): Promise<readonly ConsumerLag[]> {
  const addresses = brokers.map(({ clientAddress }) => clientAddress);
  using admin = new AdminClient({ addresses, dialer: plainDialer, timeoutMs });
  const samples = new Map<string, LagSample[]>();
  do {
    await sleep(everyMs);
    const topics = await backlogsOf(admin, brokerGroup).catch((error: unknown) => {
      if (error instanceof FlotillaError) return [];
      throw error;
    });
    for (const { topic, unconsumed } of topics)
      for (const { kind, name, messages } of unconsumed)
        getOrInsert(samples, `${kind} ${name} on ${topic}`, () => []).push({ t: recorder.now(), messages });
  } while (!signal.aborted);
  return [...samples].map(([consumer, own]) => ({ consumer, samples: own }));
}
