import test, { type ExecutionContext } from 'ava';
import {
  type DropCause,
  sessionField,
  type SharedMember,
  type SubscribersOptions,
} from '../../../../src/fronts/mqtt/delivery/contracts.ts';
import { decodeOutgoing } from '../../../../src/model/mqtt/outgoing.ts';
import { reason } from '../../../../src/fronts/mqtt/wire/packets.ts';
import { readMqttMessages } from '../../../../src/model/mqtt/records.ts';
import { FakeBroker, FakeClient } from './fake-client.ts';
import { FakeStore, turns } from './fake-store.ts';

function setUp(t: ExecutionContext, options?: Partial<SubscribersOptions>) {
  const store = new FakeStore();
  const broker = new FakeBroker(store, options);
  t.teardown(() => broker.subscribers.close());
  const connect = (id: string, fields: Partial<FakeClient> = {}): FakeClient =>
    Object.assign(new FakeClient(id), fields).connect(broker);
  const publishMany = (count: number, name = 'a'): void => {
    for (let index = 0; index < count; index += 1) store.publish(name);
  };
  return { store, broker, connect, publishMany };
}

async function drain(...clients: FakeClient[]): Promise<void> {
  for (let turn = 0; turn < 200; turn += 1) {
    await turns(1);
    for (const client of clients) client.read();
  }
}

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const codes = (client: FakeClient): number[] | undefined =>
  client.responses.at(-1)?.map((result) => (typeof result === 'number' ? result : result.code));

test('a subscriber that stops reading holds one window, delays nobody, and catches up later', async (t) => {
  const { store, connect, publishMany } = setUp(t, { tailBytes: 10_000 });
  const [slow, fast] = [connect('slow'), connect('fast')];
  await Promise.all([slow.subscribe(['a']), fast.subscribe(['a'])]);
  publishMany(300);
  await drain(fast);
  t.deepEqual(fast.offsets, range(300));
  t.is(slow.wire.length, 64);
  await drain(slow);
  t.deepEqual(slow.offsets, range(300));
  t.true(store.calls.catchUp > 0);
});

test('a subscriber whose socket is full is sent nothing more at QoS 0, and loses nothing', async (t) => {
  const { connect, publishMany } = setUp(t, { tailBytes: 10_000 });
  const client = connect('c', { wireLimit: 10 });
  await client.subscribe(['a'], { qos: 0 });
  publishMany(300);
  await drain();
  t.is(client.wire.length, 10);
  await drain(client);
  t.deepEqual(client.offsets, range(300));
});

test('large QoS 2 messages do not pile up in memory for a subscriber that stops reading', async (t) => {
  const { store, connect } = setUp(t);
  const client = connect('c', { wireLimit: 1 });
  await client.subscribe(['a'], { qos: 2 });
  for (const _ of range(20)) store.publish('a', { qos: 2, payload: Buffer.alloc(200_000) });
  await turns();
  // One message is on the wire, and two wait for it.
  t.true(decodeOutgoing(client.subscriber?.detach().fields?.[sessionField.outgoing]).deliveries.length <= 3);
});

test('a QoS 2 backlog needs one commit per window of a small Receive Maximum', async (t) => {
  const { store, connect } = setUp(t);
  const client = connect('c', { receiveMaximum: 20 });
  await client.subscribe(['a'], { qos: 2 });
  for (const _ of range(180)) store.publish('a', { qos: 2 });
  await drain(client);
  t.deepEqual([client.offsets, client.mostInFlight], [range(180), 9]);
  t.true(client.saves < 25, `${client.saves} saves for 20 windows`);
});

test('a resumed session continues its packet ids instead of reusing those of retransmitted messages', async (t) => {
  const { store, broker, connect } = setUp(t);
  const client = connect('c');
  await client.subscribe(['a'], { qos: 2 });
  for (const _ of range(3)) store.publish('a', { qos: 2 });
  await turns();
  broker.crash();
  const successor = new FakeBroker(store);
  t.teardown(() => successor.subscribers.close());
  await drain(client.connect(successor));
  client.disconnect();
  store.publish('a', { qos: 2 });
  await drain(client.connect(successor));
  t.deepEqual(
    client.received.map(({ id }) => id),
    [1, 2, 3, 4],
  );
});

test('only a persistent session limits QoS 2 to less than half of its Receive Maximum', async (t) => {
  const { store, connect } = setUp(t);
  const clients = [true, false].map((isPersistent) =>
    connect(`${isPersistent}`, { receiveMaximum: 20, isPersistent }),
  );
  await Promise.all(clients.map((client) => client.subscribe(['a'], { qos: 2 })));
  for (const _ of range(30)) store.publish('a', { qos: 2 });
  await drain(...clients);
  t.deepEqual(
    clients.map(({ mostInFlight, offsets }) => [mostInFlight, offsets]),
    [
      [9, range(30)],
      [20, range(30)],
    ],
  );
});

test('a connected session that matches nothing survives retention, also across a crash', async (t) => {
  const { store, broker, connect, publishMany } = setUp(t);
  const client = connect('c');
  await client.subscribe(['rare']);
  publishMany(50, 'other');
  await turns();
  broker.mark();
  broker.mark();
  await turns();
  store.first = 50;
  broker.crash();
  store.publish('rare');
  const successor = new FakeBroker(store);
  t.teardown(() => successor.subscribers.close());
  await drain(client.connect(successor));
  t.deepEqual([client.offsets, client.problem], [[50], undefined]);
});

test('a thousand sessions share their reads when they subscribe and when they resume', async (t) => {
  const { store, broker, connect } = setUp(t);
  const clients = range(1000).map((index) => connect(`c${index}`));
  await Promise.all(clients.map((client) => client.subscribe([`device/${client.id}`])));
  t.is(store.calls.retained, 4);
  for (const client of clients) client.disconnect();
  for (const { id } of clients) store.publish(`device/${id}`);
  store.pageSize = 250;
  for (const client of clients) client.connect(broker);
  await drain(...clients);
  t.deepEqual(
    clients.flatMap(({ offsets }) => offsets),
    range(1000),
  );
  t.deepEqual([store.calls.retained, store.calls.catchUp], [5, 4]);
});

test('a scan that yields to the event loop continues where it stopped', async (t) => {
  const { store, connect, publishMany } = setUp(t);
  const clients = range(1000).map((index) => connect(`c${index}`));
  await Promise.all(clients.map((client) => client.subscribe(['a'])));
  store.pageSize = 1000;
  publishMany(150);
  await drain(...clients);
  t.deepEqual([...new Set(clients.map(({ offsets }) => offsets.join()))], [range(150).join()]);
});

test('deliveries at QoS 1 save nothing, because the mark advances the position', async (t) => {
  const { broker, connect, publishMany } = setUp(t);
  const client = connect('c');
  await client.subscribe(['a']);
  broker.mark();
  const { saves } = client;
  publishMany(10);
  await drain(client);
  broker.mark();
  broker.mark();
  await turns();
  t.deepEqual([client.row.position, client.saves], [10, saves]);
  t.is(broker.subscribers.nextMark(), undefined);
});

test('a gap caused by retention closes the connection and ends the session', async (t) => {
  const warnings: string[] = [];
  const { store, broker, connect, publishMany } = setUp(t, { onWarning: (text) => warnings.push(text) });
  const [absent, live] = [connect('absent'), connect('live')];
  await Promise.all([absent.subscribe(['a']), live.subscribe(['a'])]);
  absent.disconnect();
  publishMany(10);
  store.first = 5;
  await turns();
  absent.connect(broker);
  await turns();
  for (const client of [absent, live]) {
    t.regex(client.problem?.text ?? '', /retention deleted messages/);
    t.deepEqual([client.row.expiryMs, client.wire], [0, []]);
  }
  t.is(warnings.length, 2);
});

test('a resumed session repeats its packet ids, even after unsubscribing, and omits QoS 0 from its absence', async (t) => {
  const { store, broker, connect } = setUp(t);
  const client = connect('c');
  await client.subscribe(['a', 'b']);
  store.publish('a');
  await turns();
  await client.unsubscribe('a', 'unknown');
  t.deepEqual(codes(client), [reason.success, reason.noSubscriptionExisted]);
  client.disconnect();
  store.publish('b', { qos: 0 });
  store.publish('b');
  store.publish('a');
  await drain(client.connect(broker));
  t.like(client.received, [
    { offset: 0, id: 1, isDuplicate: true },
    { offset: 2, isDuplicate: false },
  ]);
  t.is(client.received.length, 2);
});

test('overlapping subscriptions yield one message with the highest QoS and all identifiers', async (t) => {
  const { store, connect } = setUp(t);
  const client = connect('c');
  await client.subscribe(['a/#'], { qos: 0, identifier: 7, retainAsPublished: true });
  await client.subscribe(['a/+'], { qos: 2, identifier: 8, noLocal: true });
  store.publish('a/b', { qos: 2 });
  store.publish('a/b', { qos: 2, sender: 'c', retain: true });
  await drain(client);
  t.deepEqual(
    client.received.map(({ qos, retain, subscriptionIds }) => [qos, retain, subscriptionIds]),
    [
      [2, false, [7, 8]],
      [0, true, [7]],
    ],
  );
});

test('a message that is stored while a session subscribes is either retained or live for it', async (t) => {
  const { store, connect } = setUp(t);
  const client = connect('c');
  await client.subscribe(['other']);
  const { readRetained } = store;
  store.readRetained = async (...request) => {
    const result = await readRetained(...request);
    store.publish('a', { retain: true });
    await turns();
    return result;
  };
  await client.subscribe(['a']);
  await drain(client);
  t.like(client.received, [{ offset: 0, retain: false }]);
});

test('Retain Handling decides whether a subscription gets retained messages', async (t) => {
  const { store, connect } = setUp(t);
  for (const name of ['a/1', 'a/2', 'a/3']) store.publish(name, { retain: true });
  const client = connect('c');
  const counts: number[] = [];
  for (const [filter, retainHandling] of [
    ['a/+', 2],
    ['a/#', 1],
    ['a/#', 1],
    ['a/#', 0],
  ] as const) {
    await client.subscribe([filter], { retainHandling });
    await drain(client);
    counts.push(client.received.splice(0).filter(({ retain }) => retain).length);
  }
  t.deepEqual(counts, [0, 3, 0, 3]);
});

test('acknowledged retained messages are not sent again when the session resumes', async (t) => {
  const { store, broker, connect } = setUp(t);
  store.publish('a', { retain: true });
  const client = connect('c');
  await client.subscribe(['a']);
  await drain(client);
  client.disconnect();
  await drain(client.connect(broker));
  t.deepEqual(client.offsets, [0]);
});

test('an unacknowledged retained message is retransmitted before its successor', async (t) => {
  const { store, broker, connect } = setUp(t);
  store.publish('a', { retain: true });
  const client = connect('c');
  await client.subscribe(['a']);
  store.publish('a');
  await turns(20);
  t.is(client.wire.length, 2);
  client.disconnect();
  await drain(client.connect(broker));
  t.deepEqual(client.offsets, [0, 1]);
});

test('retained messages at QoS 2 arrive once, wherever a crash interrupts them', async (t) => {
  for (const packets of range(12)) {
    const { store, broker, connect } = setUp(t);
    for (const name of ['a/1', 'a/2', 'a/3', 'b/1', 'b/2']) store.publish(name, { qos: 2, retain: true });
    const client = connect('c', { receiveMaximum: 2 });
    await client.subscribe(['a/+', 'b/+'], { qos: 2 });
    for (const packet of range(packets)) {
      await turns(10);
      client.read(1, packet < packets - 1);
    }
    broker.crash();
    const successor = new FakeBroker(store);
    await drain(client.connect(successor));
    successor.subscribers.close();
    t.deepEqual(client.offsets, range(5), `after ${packets} packets`);
  }
});

test('expired, oversized and forbidden messages are counted and do not occupy the window', async (t) => {
  const drops: DropCause[] = [];
  const { store, connect } = setUp(t, { onDropped: (cause) => drops.push(cause) });
  const client = connect('c', { receiveMaximum: 1, maxPayload: 4 });
  await client.subscribe(['#'], { qos: 2 });
  store.publish('a', { expirySeconds: 1 }, Date.now() - 2000);
  store.publish('a', { payload: Buffer.alloc(5), qos: 2 });
  store.publish('secret');
  store.publish('a', { expirySeconds: 3600 });
  await drain(client);
  t.deepEqual([client.offsets, drops], [[3], ['expired', 'tooLarge', 'notAuthorized']]);
});

test('a SUBACK refuses each invalid, forbidden or excess filter, and a subscription that cannot be stored', async (t) => {
  const { store, connect } = setUp(t, { maxSubscriptions: 256 });
  const client = connect('c');
  await client.subscribe(['a#', 'secret', 'a']);
  t.deepEqual(codes(client), [reason.topicFilterInvalid, reason.notAuthorized, 1]);
  client.isSessionFull = true;
  await client.subscribe(['b']);
  t.deepEqual(codes(client), [reason.quotaExceeded]);
  client.isSessionFull = false;
  await client.subscribe([...range(256).map(String), 'a']);
  t.deepEqual(codes(client)?.slice(-3), [1, reason.quotaExceeded, 1]);
  t.is(client.refusedFilters.length, 4);
  store.publish('b');
  store.publish('a');
  await drain(client);
  t.deepEqual(client.offsets, [1]);
});

test('too many pending SUBSCRIBE packets, or No Local on a shared subscription, close the connection', (t) => {
  const { connect } = setUp(t);
  const [eager, local] = [connect('eager'), connect('local')];
  for (const index of range(257)) void eager.subscribe([String(index)]);
  void local.subscribe(['$share/g/a'], { noLocal: true });
  t.deepEqual([eager.problem?.code, local.problem?.code], [reason.quotaExceeded, reason.protocolError]);
});

test('a failed read is retried, and the broker reads nothing without subscriptions', async (t) => {
  const { store, connect } = setUp(t);
  const client = connect('c');
  await turns();
  t.is(store.calls.tail, 0);
  store.failures = 2;
  await client.subscribe(['a']);
  await turns();
  t.deepEqual([codes(client), store.calls.polling], [[1], 1]);
  await client.unsubscribe('a');
  await turns();
  t.deepEqual([store.calls.polling, client.row.position], [0, undefined]);
});

test('a shared subscription uses the window, learns each result, and is joined again on resume', async (t) => {
  const members: SharedMember[] = [];
  const events: string[] = [];
  const join = (_filter: string, member: SharedMember) => {
    members.push(member);
    return Promise.resolve({
      ready: () => events.push('ready'),
      leave: () => events.push('leave'),
    });
  };
  const { store, broker, connect } = setUp(t, { shared: { join } });
  const client = connect('c', { receiveMaximum: 1 });
  await client.subscribe(['$share/g/a'], { qos: 2 });
  t.deepEqual(codes(client), [1]);
  store.publish('a', { qos: 2 });
  const offer = (): (boolean | undefined)[] =>
    store.log
      .flatMap(({ record }) => readMqttMessages(record))
      .map((message) => members.at(-1)?.offer(message, (isConsumed) => events.push(`settle ${isConsumed}`)));
  t.deepEqual([...offer(), ...offer()], [true, false]);
  client.read();
  t.like(client.received, [{ qos: 1 }]);
  offer();
  client.disconnect();
  client.connect(broker);
  await turns();
  await client.unsubscribe('$share/g/a');
  t.deepEqual(events, ['ready', 'settle true', 'ready', 'leave', 'settle false', 'ready', 'leave']);
});
