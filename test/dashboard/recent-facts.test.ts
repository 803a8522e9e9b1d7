import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import type { QueryBroker } from '../../src/client/admin/facts.ts';
import { innerFindings } from '../../src/dashboard/read/cluster.ts';
import { FactsReader } from '../../src/dashboard/read/recent-facts.ts';
import type { BrokerStatus } from '../../src/model/brokers.ts';
import type { GroupMembers } from '../../src/model/members.ts';
import { facts, group, member, status } from '../cli/cluster/members.ts';

/** The only broker of its group. It is never connected. */
class OnlyBroker extends AdminClient {
  override brokerStatus(): Promise<BrokerStatus> {
    return Promise.resolve(status('a', { role: 'leader' }));
  }

  override groupMembers(): Promise<GroupMembers> {
    return Promise.resolve(group([member('a', { leads: true, state: 'leader' })]));
  }
}

const known = {
  ...facts().group,
  brokers: [{ name: 'a', live: true, clientAddress: 'a:1', peerAddress: 'a:2' }],
};

test('a slow leader is not an outage until it misses three polls in a row', async (t) => {
  using broker = new OnlyBroker({ addresses: ['127.0.0.1:1'] });
  let isBusy = true;
  let nowMs = 0;
  const queryBroker: QueryBroker = (_address, query) => (isBusy ? Promise.resolve(undefined) : query(broker));
  const reader = new FactsReader(queryBroker, () => nowMs);
  const found = async (view = known): Promise<readonly string[]> =>
    innerFindings(await reader.of(view)).map(({ level, what }) => `${level}: ${what}`);
  t.deepEqual(await found(), ['warning: "a" is responding slowly, so its status is not shown']);
  isBusy = false;
  t.deepEqual(await found(), []);
  isBusy = true;
  nowMs = 6000;
  t.deepEqual(await found(), ['warning: "a" is responding slowly, so its status is from 6 s ago']);
  await found();
  t.deepEqual(await found(), ['critical: the leader "a" does not respond']);
  isBusy = false;
  t.deepEqual(await found(), []);
  isBusy = true;
  const [first] = await found({ ...known, leader: undefined, brokers: [] });
  t.regex(first ?? '', /^critical: /, 'the cluster itself knows no leader');
});

test('a page that stops waiting reports only the brokers that have not responded as slow', async (t) => {
  using broker = new OnlyBroker({ addresses: ['127.0.0.1:1'] });
  const reader = new FactsReader((address, query) =>
    address === 'a:1' ? query(broker) : new Promise(() => undefined),
  );
  const hung = { name: 'b', live: true, clientAddress: 'b:1', peerAddress: 'b:2' };
  const late = new AbortController();
  const reading = reader.of({ ...known, brokers: [...known.brokers, hung] }, late.signal);
  await setImmediate();
  late.abort();
  const found = await reading;
  t.like(found.statuses, { length: 1, 0: { name: 'a' } });
  t.deepEqual(
    innerFindings(found).map(({ level, what }) => `${level}: ${what}`),
    ['warning: "b" is responding slowly, so its status is not shown'],
  );
});
