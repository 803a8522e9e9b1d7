import type { ExecutionContext } from 'ava';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import type { Flotilla } from '../../src/client/connect/flotilla.ts';
import { partOfQueue } from '../../src/model/placement.ts';
import { runProgram } from '../support/official/program.ts';
import type { ClientRun, ClientRunReport } from './official-run.ts';

interface Stored {
  readonly texts: readonly string[];
  /** Numbers of the broker groups in the placement of the topic. */
  readonly parts: readonly number[];
}

/** All messages of the topic `clicks`, and in which parts they are. */
export async function stored(flotilla: Flotilla): Promise<Stored> {
  const texts: string[] = [];
  const parts = new Set<number>();
  for await (const { value, queueId } of flotilla.reader('clicks')) {
    texts.push(value.toString());
    parts.add(partOfQueue(queueId));
  }
  return { texts: texts.toSorted(), parts: [...parts].toSorted((a, b) => a - b) };
}

/**
 * Sends to `clicks` with the unmodified client during a change and for one second afterwards. No send may fail, and each message
 * must be stored once. Returns the stored messages.
 */
export async function sendDuringChange(
  t: ExecutionContext,
  { cluster, flotilla }: { readonly cluster: LocalCluster; readonly flotilla: Flotilla },
  change: () => Promise<unknown>,
): Promise<Stored> {
  const task: ClientRun = {
    topic: 'clicks',
    sendTo: cluster.namesrvAddresses[0] ?? '',
    receiveFrom: '',
    consumer: 'simple',
    total: 20_000,
    pauseMs: 100,
    filter: { kind: 'tag', expression: '*' },
    wanted: '',
  };
  let changing: Promise<unknown> | undefined;
  const program = new URL('official-run.js', import.meta.url);
  const sent = await runProgram(t, { program, task }, (report: ClientRunReport, child) => {
    if (report.kind === 'progress')
      changing ??= change().finally(() => setTimeout(() => child.send('stop'), 1000));
    return report.kind === 'sent';
  });
  await changing;
  t.like(sent, { kind: 'sent', errors: [] });
  const found = await stored(flotilla);
  t.is(new Set(found.texts).size, found.texts.length, 'nothing is stored twice');
  t.is(found.texts.length, sent.kind === 'sent' ? sent.acknowledged : 0);
  return found;
}
