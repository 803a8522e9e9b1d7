// Brokers preload this module for the fault `redeliver`, so that their own code needs no switch for it.
import { isMainThread } from 'node:worker_threads';
import { appendToJournal, type Redelivery } from './journal.ts';
import { KillRequests } from './kill-requests.ts';
import { QueuePositions } from './queue-positions.ts';

const outDir = new URL(import.meta.url).searchParams.get('out');
if (isMainThread && outDir !== null) {
  const record = (redelivery: Redelivery): void => appendToJournal(outDir, redelivery);
  const kills = new KillRequests(outDir);
  (await import('./leases.ts')).loseFirstAcks(kills);
  (await import('./classic.ts')).repeatPulls(record, kills, new QueuePositions(outDir));
  (await import('./mqtt.ts')).duplicateQos1(record, kills);
}
