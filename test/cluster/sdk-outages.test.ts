import test from 'ava';
import { connect, outcomeOf } from '../../src/client/index.ts';
import { groupOfQueue } from '../../src/model/placement.ts';
import { within } from '../support/wait.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

const timeoutMs = 60_000;

test.serial('a broker group that is down holds up only its own message groups', async (t) => {
  const { cluster, flotilla } = await startTwoBrokerGroups(t, { processes: ['broker-1'] });
  await cluster.createTopic({ name: 'accounts', type: 'FIFO', queues: 4 }, ['all']);
  const { placement } = (await flotilla.admin.topic('accounts')).config;
  const [healthy, down]: [string[], string[]] = [[], []];
  for (let at = 0; at < 20; at++) {
    const messageGroup = `Übertrag ${at}`;
    const { place } = await flotilla.send('accounts', 'open', { messageGroup, timeoutMs });
    (placement && place && groupOfQueue(placement, place.queueId) === 'g0' ? healthy : down).push(
      messageGroup,
    );
  }
  t.true(healthy.length > 0 && down.length > 0);
  const { name = '' } = cluster.brokers.find(({ group }) => group === 'g1') ?? {};
  await cluster.kill(name);
  const kindsOf = async (messageGroups: readonly string[]): Promise<Set<string>> => {
    const sends = messageGroups.map((messageGroup) =>
      outcomeOf(flotilla.send('accounts', 'pay', { messageGroup, timeoutMs })),
    );
    return new Set((await Promise.all(sends)).map(({ kind }) => kind));
  };
  const waiting = kindsOf(down);
  for (let round = 0; round < 3; round++) t.deepEqual(await kindsOf(healthy), new Set(['done']));
  cluster.restart(name);
  t.deepEqual(await waiting, new Set(['done']));
});

test.serial(
  'a producer and a consumer keep working when their only address, a NameServer, is gone',
  async (t) => {
    const { cluster, flotilla } = await startTwoBrokerGroups(t, { processes: ['namesrv-0'] });
    await cluster.createTopic({ name: 'orders', queues: 1 }, ['all']);
    await using other = await connect({ addresses: cluster.namesrvAddresses });
    const got = new Set<string>();
    const running = other.consumer('orders', { group: 'billing' }).run(({ value }) => got.add(String(value)));
    await flotilla.send('orders', 'before', { timeoutMs });
    await within(timeoutMs, () => got.has('before'), 'the first message');
    await cluster.kill('namesrv-0');
    for (let at = 0; at < 10; at++) await flotilla.send('orders', `after ${at}`, { timeoutMs });
    await within(timeoutMs, () => got.size === 11, 'the others');
    await other.close();
    await t.notThrowsAsync(running);
  },
);
