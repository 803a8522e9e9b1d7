import { setTimeout as sleep } from 'node:timers/promises';
import { MessageStamp } from '../../../client/messages.ts';
import { recallRequest } from '../../../client/requests.ts';
import { notFoundCode } from '../../../client/responses.ts';
import { decide } from '../common/decide.ts';
import { nameIn } from '../workload.ts';
import { callInRotation, bodyBytes, sendRequest, type Traffic } from './traffic.ts';

const kind = 'delayed';
const delayMsMin = 200;
const delayMsMore = 3_000;
const recallPercent = 25;

/** Sends messages with delays of up to a few seconds, and recalls some at a random time until shortly after they are due. */
export function delayedTraffic(run: string): Traffic {
  const topic = {
    name: nameIn(run, 'mixed-delayed'),
    type: 'DELAY',
    queues: 4,
    firstQueue: 200,
    ofAllGroups: true,
  } as const;
  return {
    topic,
    share: 20,
    groups: [{ name: topic.name, kinds: [kind] }],
    async operate(turn) {
      const delayMs = delayMsMin + turn.random.below(delayMsMore);
      const isRecalled = turn.random.chance(recallPercent);
      const recallAfterMs = turn.random.below(delayMs + delayMsMin);
      const value = turn.value();
      const traits = { deliveryMs: Date.now() + delayMs };
      const due = turn.recorder.now() + delayMs * 1e6;
      const request = new MessageStamp(topic.name, bodyBytes, traits).request([value]);
      const end = await sendRequest(turn, request, { values: [value], fields: { kind, due } });
      const handle = end.kind === 'ok' ? (end.recallHandles?.[0] ?? '') : '';
      if (!isRecalled || handle === '') return;
      await sleep(recallAfterMs);
      const recall = recallRequest(topic.name, handle);
      const outcome = await decide(turn.process, {
        f: 'withdraw',
        value,
        call: callInRotation(turn, async (client, timeoutMs) => client.recall(recall, timeoutMs)),
        refusal: notFoundCode,
      });
      if (outcome !== 'fail') turn.ledger.withdrawn(kind, value);
    },
  };
}
