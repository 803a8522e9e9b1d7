import test from 'ava';
import { BusyClientTable, mergeBusyClients } from '../../src/gateway/clients/busy-clients.ts';
import { ProduceStream } from '../../src/client/wire/produce/produce-stream.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { message } from '../support/messages.ts';
import { call, headers, receive, startGateway } from './harness.ts';

test('a client counts as busy for 35 s, or until it terminates', (t) => {
  const clock = new FakeClock();
  const table = new BusyClientTable(clock);
  for (const client of ['a', 'b', 'c', 'd', 'e', 'f']) table.note(client);
  table.remove('b');
  t.deepEqual(mergeBusyClients([table.sample()]), { count: 5, ids: ['a', 'c', 'd', 'e', 'f'] });
  clock.advance(20_000);
  table.note('a');
  clock.advance(15_001);
  t.deepEqual(mergeBusyClients([table.sample()]), { count: 1, ids: ['a'] });
  clock.advance(20_000);
  t.deepEqual(mergeBusyClients([table.sample()]), { count: 0, ids: [] });
});

test('a client that is busy in several processes of a broker counts once', (t) => {
  const samples = [
    { count: 2, newest: ['a', 'b'] },
    { count: 10, newest: ['b', 'c'] },
  ];
  t.deepEqual(mergeBusyClients(samples), { count: 11, ids: ['a', 'b', 'c'] });
});

test('sends, receives and acks make a client busy, but route queries do not', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const topic = { name: 'orders' };
  const by = (client: string) => ({ metadata: headers({ 'x-mq-client-id': client }) });
  await call(gateway, 'QueryRoute', { topic }, by('idle'));
  await call(gateway, 'QueryAssignment', { topic, group: { name: 'billing' } }, by('idle'));
  await call(gateway, 'Heartbeat', {}, by('idle'));
  t.is(gateway.busyClients().count, 0);
  await call(gateway, 'SendMessage', { messages: [message('orders')] }, by('producer'));
  await call(gateway, 'AckMessage', {}, by('consumer'));
  await receive(gateway, { messageQueue: { topic } });
  t.deepEqual(gateway.busyClients().newest, ['producer', 'consumer', 'client-1']);
  await call(gateway, 'NotifyClientTermination', {}, by('consumer'));
  t.deepEqual(gateway.busyClients().newest, ['producer', 'client-1']);
  await using stream = await ProduceStream.connect(gateway.address);
  await new Promise((resolve) => stream.send([], resolve));
  t.is(gateway.busyClients().count, 3);
});
