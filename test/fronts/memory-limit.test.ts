import { once } from 'node:events';
import { connect } from 'node:net';
import { mock } from 'node:test';
import test from 'ava';
import rhea, { type EventContext } from 'rhea';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { createTopic } from '../../src/classic-client/requests/admin.ts';
import { updateOffset } from '../../src/classic-client/requests/consume.ts';
import { splitAddress } from '../../src/net/address.ts';
import { MemoryGauge } from '../../src/store/memory-gauge.ts';
import { sharedBroker } from './broker.ts';

const broker = sharedBroker({ amqp: true, stomp: true, sets: ['createTopicsOnUse=true'] });
const noTopic = /near its limit of .* of memory, and cannot add a topic/;
const noGroup = /near its limit of .* of memory, and cannot add a consumer group/;

/** Subscribes to a queue, and returns the server's response. */
async function stompSubscribe(queue: string): Promise<string> {
  const socket = connect(splitAddress((await broker()).stompAddress));
  socket.write('CONNECT\naccept-version:1.2\n\n\0');
  await once(socket, 'data');
  socket.write(`SUBSCRIBE\nid:1\nreceipt:1\ndestination:/queue/${queue}\n\n\0`);
  return String(await once(socket, 'data').finally(() => socket.destroy()));
}

test.before(async (t) => {
  t.regex(await stompSubscribe('old'), /^RECEIPT/);
  mock.method(MemoryGauge.prototype, 'use', () => ({ of: 'memory', limitBytes: 2 ** 30, ratio: 1.1 }));
});

test.after.always(() => mock.restoreAll());

test('near the memory limit, STOMP serves existing queues and explains why it refuses new ones', async (t) => {
  t.regex(await stompSubscribe('old'), /^RECEIPT/);
  t.regex(await stompSubscribe('new'), noTopic);
  t.regex(await stompSubscribe('ready'), noGroup);
});

test('near the memory limit, AMQP refuses links to new queues with resource-limit-exceeded', async (t) => {
  const address = splitAddress((await broker()).amqpAddress);
  const connection = rhea.create_container().connect({ ...address, reconnect: false });
  t.teardown(() => connection.on('disconnected', () => undefined).close());
  for (const [queue, text] of Object.entries({ new: noTopic, ready: noGroup })) {
    const { receiver } = await new Promise<EventContext>((resolve) => {
      connection.open_receiver(queue).once('receiver_error', resolve);
    });
    t.like(receiver?.error, { condition: 'amqp:resource-limit-exceeded' });
    t.regex(JSON.stringify(receiver?.error), text);
  }
});

test('near the memory limit, classic clients learn why a topic or consumer group is refused', async (t) => {
  const { clientAddress } = await broker();
  const classic = new ClassicClient({ timeoutMs: 60_000 });
  t.teardown(() => classic.close());
  const creation = createTopic({ topicName: 'new', readQueueNums: 1, writeQueueNums: 1 });
  await t.throwsAsync(classic.call(clientAddress, creation), { message: noTopic });
  const commit = updateOffset('new', { topic: 'ready', queueId: 0 }, 0);
  await t.throwsAsync(classic.call(clientAddress, commit), { message: noGroup });
});
