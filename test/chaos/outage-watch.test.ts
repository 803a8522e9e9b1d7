import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import type { HistoryWriter } from '../../chaos/history/recorder.ts';
import { OutageWatch } from '../../chaos/live/watch/outage-watch.ts';
import type { BrokerStatus } from '../../src/model/brokers.ts';
import { healthyStatus } from './support/fake-round-context.ts';

/** Counts the recorded outages. Each poll gets the next status, and the second poll takes longer than a noteworthy outage. */
async function outagesWith(responses: readonly (BrokerStatus | undefined)[]): Promise<number> {
  let outages = 0;
  const recorder: HistoryWriter = {
    nextProcessId: (prefix) => prefix,
    write: (draft) => ({ ...draft, i: outages++, t: 0 }),
  };
  await new Promise<void>((resolve) => {
    let polls = 0;
    const status = async (): Promise<BrokerStatus | undefined> => {
      const poll = polls++;
      if (poll === 1) await delay(3100);
      if (poll === responses.length - 1) resolve(watch[Symbol.asyncDispose]());
      return responses[poll];
    };
    const watch = new OutageWatch({ names: ['b0'], status }, 'g0', recorder);
  });
  return outages;
}

test('a stalled harness records no outage if the leader stayed in its term', async (t) => {
  t.is(await outagesWith([healthyStatus, healthyStatus, healthyStatus]), 0);
});

test('an election during a stall of the harness counts as an outage', async (t) => {
  t.is(await outagesWith([healthyStatus, { ...healthyStatus, term: healthyStatus.term + 1 }]), 1);
});

test('a leader that does not respond for a while counts as an outage, also if it never returns', async (t) => {
  t.is(await outagesWith([healthyStatus, undefined, healthyStatus]), 1);
  t.is(await outagesWith([healthyStatus, undefined]), 1);
});
