import test, { type ExecutionContext } from 'ava';
import type { SubscribersOptions } from '../../../../src/fronts/mqtt/delivery/contracts.ts';
import { reason } from '../../../../src/fronts/mqtt/wire/packets.ts';
import { subscriptionsOf } from '../../../../src/model/mqtt/subscriptions.ts';
import { FakeBroker, FakeClient } from './fake-client.ts';
import { FakeStore, turns } from './fake-store.ts';

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const filters = (count: number): string[] => range(count).map((index) => `home/${index}/state`);

function setUp(t: ExecutionContext, options?: Partial<SubscribersOptions>) {
  const store = new FakeStore();
  const broker = new FakeBroker(store, options);
  t.teardown(() => broker.subscribers.close());
  return { store, broker, client: new FakeClient('c').connect(broker) };
}

async function readFor(turnCount: number, ...clients: FakeClient[]): Promise<void> {
  for (const _ of range(turnCount)) {
    await turns(1);
    for (const client of clients) client.read();
  }
}

test('a change of one among 5,000 subscriptions saves one page, and free places are reused', async (t) => {
  const { client } = setUp(t);
  await client.subscribe(filters(5000));
  const before = [...client.row.fields];
  await client.unsubscribe('home/3000/state');
  await client.subscribe(['new']);
  t.true(Buffer.concat(client.row.fields.filter((field, at) => field !== before[at])).length < 4096);
  const stored = subscriptionsOf(client.row.fields).map(({ filter }) => filter);
  t.deepEqual(stored.toSorted(), filters(5000).with(3000, 'new').toSorted());
});

test('sessions with many subscriptions catch up from different positions without skipping a message', async (t) => {
  const { store, broker, client } = setUp(t, { tailBytes: 10_000 });
  const other = new FakeClient('other').connect(broker);
  for (const each of [client, other]) await each.subscribe(filters(600));
  client.disconnect();
  for (const name of filters(600)) store.publish(name);
  await readFor(20, other);
  await readFor(500, client.connect(broker), other);
  t.deepEqual([client.offsets, other.offsets], [range(600), range(600)]);
});

test('the retained messages of many subscriptions arrive once at QoS 2, however often the broker crashes', async (t) => {
  const { store, broker, client } = setUp(t);
  for (const name of filters(1500))
    store.publish(name, { qos: 2, retain: true, payload: Buffer.alloc(2000) });
  await client.subscribe(filters(1500), { qos: 2 });
  let current = broker;
  for (const round of range(30)) {
    await readFor(round, client);
    current.crash();
    client.connect((current = new FakeBroker(store)));
    t.true((client.row.fields[1]?.length ?? 0) < 16_384, 'the stored progress is bounded');
  }
  await readFor(500, client);
  current.subscribers.close();
  t.deepEqual(client.offsets, range(1500));
  t.true(subscriptionsOf(client.row.fields).every(({ retainedBelow }) => retainedBelow === 0));
});

test('before data format 7, only a persistent session is limited to 256 subscriptions', async (t) => {
  const { store, broker, client } = setUp(t);
  store.formatGap = () => 'the upgrade is not finalized';
  const clean = Object.assign(new FakeClient('clean'), { isPersistent: false }).connect(broker);
  for (const each of [client, clean]) await each.subscribe(filters(257));
  t.like(client.responses[0]?.slice(255), [1, { code: reason.quotaExceeded }]);
  t.is(client.row.fields.length, 2);
  t.is(clean.responses[0]?.[256], 1);
});

test('a broker without memory for subscriptions still grants 256 per session, and recovers', async (t) => {
  const { broker, client } = setUp(t, { subscriptionBytes: 10_000 });
  await client.subscribe(filters(300));
  const other = new FakeClient('other').connect(broker);
  await other.subscribe(filters(257));
  t.like(other.responses[0]?.slice(255), [1, { code: reason.quotaExceeded }]);
  client.disconnect();
  await other.subscribe(['more']);
  t.deepEqual(other.responses[1], [1]);
});
