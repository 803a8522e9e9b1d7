import test from 'ava';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { placed } from '../../../src/model/placement.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { plain } from '../../store/support.ts';
import { within } from '../../support/wait.ts';
import { startFront, startGroups } from './cluster.ts';
import { codeOf, named, numbered, valueOf, waitMs } from './support.ts';

test('requests whose responses are lost take effect once and in order', async (t) => {
  const { front, faults } = startFront(t, await startGroups(t, 'g0'));
  for (const name of ['changeClaim', 'beginGroup', 'send', 'receive', 'commit', 'ack'])
    faults.loses.add(name);
  const app = await front.connect();
  const first = app.send('in', 'a', 'b');
  await within(waitMs, () => !faults.loses.has('send'), 'the first attempt');
  await Promise.all([first, app.send('in', 'c')]);
  const receiver = await app.open('in');
  t.deepEqual(await receiver.drain(), ['a', 'b', 'c']);
  const transaction = valueOf(app.client.begin());
  receiver.settle(1, 'accepted', transaction);
  await app.trySend('out', ['C'], transaction);
  valueOf(await transaction.commit());
  receiver.settle(3, 'accepted');
  valueOf(await receiver.consumer.close('failed'));
  t.deepEqual([await app.browse('in'), await app.browse('out'), [...faults.loses]], [[], ['C'], []]);
});

test('a send succeeds if every commit takes 3 seconds', async (t) => {
  const groups = await startGroups(t, 'g0');
  const app = await startFront(t, groups).front.connect();
  await app.send('in', 'fast');
  const { leader } = groups.world('g0');
  const run = leader.run.bind(leader);
  leader.run = (operation, request, reply) =>
    run(operation, request, (outcome) =>
      operation.name === 'send' ? void setTimeout(() => reply(outcome), 3000) : reply(outcome),
    );
  await app.send('in', 'slow');
  t.deepEqual(await app.browse('in'), ['fast', 'slow']);
});

for (const hasElection of [false, true])
  test(`a lost broker's names and messages are freed, and a live one's are not${hasElection ? ', after an election' : ''}`, async (t) => {
    const groups = await startGroups(t, 'g0');
    const world = groups.world('g0');
    const [lost, live] = [startFront(t, groups), startFront(t, groups)];
    const [before, bystander] = [await lost.front.connect('app'), await live.front.connect('bystander')];
    const durable = await before.open('/topic/t', named('kept', 'durable'));
    await before.open('/topic/t', named('volatile', 'shared'));
    await before.client.createTemporary('queue');
    await before.send('/topic/t', 'm');
    await (await bystander.open('t')).take(1);
    await durable.take(1);
    const transaction = valueOf(before.client.begin());
    durable.settle(1, 'accepted', transaction);
    const subscriber = await before.open('/topic/t');
    lost.faults.isCutOff = true;
    subscriber.consumer.setCredit(1);
    const lostAtMs = world.nowMs;
    const [committed, sent] = [transaction.commit(), before.trySend('/topic/t', ['unsent'])];
    if (hasElection) world.elect();

    const after = await live.front.connect('app');
    t.true(world.nowMs - lostAtMs < 9000, 'the client id is freed before its holder expires');
    t.is(codeOf(await live.front.tryConnect('bystander')), 'RESOURCE_LOCKED');
    t.deepEqual(await (await after.open('/topic/t', named('kept', 'durable'))).take(1), ['m#2']);
    t.true(world.nowMs - lostAtMs < 30_000, 'the lease ends before its deadline');
    t.deepEqual(await (await after.open('t')).drain(), [], "the bystander's lease is renewed");
    const { sessions, topics } = world.store.state;
    await within(waitMs, () => sessions.of('amqp').size === 3, 'the cleanup');
    t.deepEqual([...sessions.of('amqp').keys()].sort(), [
      'client/app',
      'client/bystander',
      'durable/app/kept',
    ]);
    t.false([...topics.consumers()].some((group) => group.includes('volatile')));
    await within(waitMs, () => before.events.length > 0, 'the close');
    t.deepEqual([before.events, bystander.events], [['NO_LEADER'], []]);
    t.deepEqual(subscriber.seen.failures, [], 'an outage fails the connection, not the consumer');
    t.deepEqual([codeOf(await committed), await sent], ['unknown', ['unknown']]);
    lost.faults.isCutOff = false;
    t.is(codeOf(await lost.front.tryConnect()), 'done');
  });

test('a connection fails if its client id was taken while its broker was cut off', async (t) => {
  const groups = await startGroups(t, 'g0');
  const [slow, other] = [startFront(t, groups), startFront(t, groups)];
  const old = await slow.front.connect('app');
  slow.faults.isCutOff = true;
  await other.front.connect('app');
  slow.faults.isCutOff = false;
  await within(waitMs, () => old.events.length > 0, 'the revocation');
  await old.client.close('failed');
  t.is(codeOf(await slow.front.tryConnect('app')), 'RESOURCE_LOCKED');
});

test('connections are refused before data format 6, and moved off a drained broker', async (t) => {
  const groups = await startGroups(t, 'g0');
  const { front, faults } = startFront(t, groups);
  groups.world('g0').format = dataFormats.sessions - 1;
  t.is(codeOf(await front.tryConnect()), 'CHANGE_PENDING');
  groups.world('g0').format = dataFormats.sessions;
  const app = await front.connect();
  faults.mode = 'closed';
  t.like(await front.tryConnect(), { reason: 'drained' });
  await within(waitMs, () => app.events.length > 0, 'the drain');
});

test('created topics share a broker group, and a spread topic serves every kind of consumer', async (t) => {
  const groups = await startGroups(t, 'g0', 'g1');
  const { front, backend } = startFront(t, groups);
  const app = await front.connect();
  const transaction = valueOf(app.client.begin());
  for (const name of ['a', 'b', 'c']) await app.trySend(name, ['m'], transaction);
  valueOf(await transaction.commit());
  const config = { ...plain, name: 'wide', placement: placed(['g0', 'g1'], 1) };
  valueOf(await backend.call(createTopic, config, detachedLimits(systemClock, waitMs)));
  const receivers = [
    await app.open('/topic/wide'),
    await app.open('/topic/wide', named('s', 'durable')),
    await app.open('wide'),
  ];
  const texts = numbered(20).sort();
  for (const text of texts) await app.send('wide', text);
  t.deepEqual((await app.browse('wide')).sort(), texts);
  for (const receiver of receivers) t.deepEqual((await receiver.drain()).sort(), texts);
});

test('a consumer continues if a full disk prevents a dead letter', async (t) => {
  const groups = await startGroups(t, 'g0');
  const { front } = startFront(t, groups);
  await (await front.connect()).send('q', 'a');
  groups.world('g0').fillDisk(0);
  const app = await front.connect();
  t.deepEqual(await app.trySend('q', ['b']), ['DISK_FULL']);
  const receiver = await app.open('q');
  await receiver.take(1);
  receiver.settle(1, 'rejected');
  valueOf(await receiver.consumer.flush());
  t.deepEqual(await receiver.take(1), ['a#2']);
  t.deepEqual([app.events, receiver.seen.failures], [[], []]);
});

test('a send starts the consumer group of an existing queue, but not of a topic', async (t) => {
  const groups = await startGroups(t, 'g0');
  const world = groups.world('g0');
  const names = ['news', 'direct', 'transacted'];
  for (const name of names)
    await world.value((reply) => world.leader.topics.create({ ...plain, name }, reply));
  const app = await startFront(t, groups).front.connect();
  await app.send('/topic/news', 'a');
  await app.send('direct', 'b');
  const transaction = valueOf(app.client.begin());
  await app.trySend('transacted', ['c'], transaction);
  valueOf(await transaction.commit());
  t.deepEqual([...world.store.state.topics.consumers()], ['queue-direct', 'queue-transacted']);
});

test('kinds, types and noLocal are stored only with data format 7, and survive an election', async (t) => {
  const groups = await startGroups(t, 'g0');
  const world = groups.world('g0');
  world.format = dataFormats.sessions;
  const { front } = startFront(t, groups);
  const noLocal = { noLocal: true, ...named('s', 'durable') };
  const typed = { properties: { n: '7' }, nonStrings: [] };
  const before = await front.connect();
  t.is(codeOf(await before.tryOpen('topic://t', noLocal)), 'UNSUPPORTED');
  await before.send('topic://t', { body: Buffer.from('old'), ...typed });
  world.format = dataFormats.retention;
  const after = await front.connect();
  const subscriber = await after.open('topic://t', noLocal);
  await after.send('topic://t', { properties: { n: '7' } });
  await after.send('queue://t', typed);
  await before.send('topic://t', 'other');
  world.elect();
  t.deepEqual(await (await after.open('queue://t', { selector: 'n = 7' })).drain(), ['old']);
  t.deepEqual(await subscriber.drain(), ['other']);
});
