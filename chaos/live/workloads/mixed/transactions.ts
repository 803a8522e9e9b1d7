import { setTimeout as sleep } from 'node:timers/promises';
import { MessageStamp } from '../../../client/messages.ts';
import type { Resolution } from '../../../../src/store/api.ts';
import { endTransactionRequest } from '../../../client/requests.ts';
import { invalidTransactionCode } from '../../../client/responses.ts';
import { decide } from '../common/decide.ts';
import { nameIn } from '../workload.ts';
import { callInRotation, bodyBytes, sendRequest, type Traffic, type Turn } from './traffic.ts';

const kind = 'transaction';
const workMs = 500;
const openPercent = 5;
const rollbackPercent = 25;
/** Percentage of ended transactions for which the opposite outcome is requested afterwards. */
const contradictPercent = 20;

const other = { commit: 'rollback', rollback: 'commit' } as const;

/** Commits transactions, rolls them back, or leaves them open. Some are ended again with the opposite outcome. */
export function transactionTraffic(run: string): Traffic {
  const topic = {
    name: nameIn(run, 'mixed-transactions'),
    type: 'TRANSACTION',
    queues: 4,
    firstQueue: 300,
    ofAllGroups: true,
  } as const;
  return {
    topic,
    share: 20,
    groups: [{ name: topic.name, kinds: [kind] }],
    async operate(turn) {
      const { random, ledger } = turn;
      const isLeftOpen = random.chance(openPercent);
      const resolution: Resolution = random.chance(rollbackPercent) ? 'rollback' : 'commit';
      const isContradicted = random.chance(contradictPercent);
      const endsAfterMs = random.below(workMs);
      const value = turn.value();
      const request = new MessageStamp(topic.name, bodyBytes, { half: true }).request([value]);
      const end = await sendRequest(turn, request, { values: [value], fields: { kind, half: true } });
      // Consumers receive the message only if it is committed.
      ledger.withdrawn(kind, value);
      const transactionId = end.kind === 'ok' ? (end.transactionIds?.[0] ?? '') : '';
      if (isLeftOpen || transactionId === '') return;
      await sleep(endsAfterMs);
      for (const requested of isContradicted ? [resolution, other[resolution]] : [resolution]) {
        const outcome = await endTransaction(turn, {
          topic: topic.name,
          value,
          transactionId,
          resolution: requested,
        });
        if (requested === 'commit' && outcome === 'ok') ledger.expected(kind, value);
      }
    },
  };
}

async function endTransaction(
  turn: Turn,
  what: {
    readonly topic: string;
    readonly value: string;
    readonly transactionId: string;
    readonly resolution: Resolution;
  },
): Promise<'ok' | 'fail' | 'info'> {
  const { topic, value, transactionId, resolution } = what;
  const request = endTransactionRequest(topic, transactionId, resolution);
  return decide(turn.process, {
    f: resolution,
    value,
    call: callInRotation(turn, async (client, timeoutMs) => client.endTransaction(request, timeoutMs)),
    refusal: invalidTransactionCode,
  });
}
