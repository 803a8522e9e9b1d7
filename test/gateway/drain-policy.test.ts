import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { Clients } from '../../src/gateway/clients/clients.ts';
import { DrainPolicy } from '../../src/gateway/clients/drain-policy.ts';
import type { MemberMode } from '../../src/model/members.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { message, onlyMessage } from '../support/messages.ts';
import { TestStream } from './consume/stream.ts';
import { call, messagesOf, receive, startGateway } from './harness.ts';
import { eventually } from './wait.ts';

test('a client is asked to leave a drained broker once, and again when it is drained again', (t) => {
  let mode: MemberMode = 'open';
  const drainPolicy = new DrainPolicy(() => mode);
  t.false(drainPolicy.shouldLeave('a'));
  mode = 'drained';
  t.deepEqual(
    ['a', 'b', 'a', 'b'].map((client) => drainPolicy.shouldLeave(client)),
    [true, true, false, false],
  );
  mode = 'open';
  t.false(drainPolicy.shouldLeave('a'));
  mode = 'drained';
  t.true(drainPolicy.shouldLeave('a'));
  mode = 'closed';
  t.deepEqual([drainPolicy.shouldLeave('a'), drainPolicy.shouldLeave('a')], [true, true]);
});

test('a closed broker accepts acks, but refuses sends and receives so clients retry elsewhere', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await call(gateway, 'SendMessage', { messages: [message('orders')] });
  const request = {
    group: { name: 'billing' },
    messageQueue: { topic: { name: 'orders' }, id: -1 },
    batchSize: 1,
    autoRenew: true,
    longPollingTimeout: { seconds: 0, nanos: 1 },
  };
  const { system } = onlyMessage({ messages: messagesOf(await receive(gateway, request)) });
  gateway.mode = 'closed';
  const refused = await call(gateway, 'SendMessage', { messages: [message('orders')] });
  t.is(refused.status?.code, 'HA_NOT_AVAILABLE');
  t.is((await receive(gateway, request))[0]?.status?.code, 'HA_NOT_AVAILABLE');
  t.is(gateway.backend.storedIn('orders').length, 1);
  const entry = { messageId: system.messageId, receiptHandle: system.receiptHandle ?? '' };
  const ack = { group: request.group, topic: { name: 'orders' }, entries: [entry] };
  t.is((await call(gateway, 'AckMessage', ack)).status?.code, 'OK');
});

test('a consume stream of a drained broker ends once it is idle; the next one stays', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  gateway.mode = 'drained';
  using first = TestStream.open(gateway.client);
  await eventually(() => first.end !== undefined);
  t.is(first.end, 'CLOSED');
  using second = TestStream.open(gateway.client);
  await eventually(() => second.signs >= 2);
  t.is(second.end, undefined);
});

test('the SDK transparently moves to another broker, or reconnects if it knows no other', async (t) => {
  await using drained = await startGateway();
  await using open = await startGateway({}, undefined, { backend: drained.backend });
  drained.backend.addTopic('orders');
  // There is no leader, so frames go to the address that the client chooses.
  drained.backend.brokers = [];
  drained.mode = 'drained';
  await using moving = await connect([drained.address, open.address].join());
  await moving.send('orders', 'hello');
  t.is(open.busyClients().count, 1);
  await using staying = await connect(drained.address);
  await staying.send('orders', 'hello');
  t.is(open.busyClients().count, 1);
  t.is(drained.backend.storedIn('orders').length, 2);
});

test('a standby refuses every client with a retryable error until it is promoted', (t) => {
  let isStandby = true;
  const clients = new Clients(new FakeBackend([]), { isStandby: () => isStandby }, () => undefined);
  t.teardown(() => clients.close());
  for (const refusal of [clients.closedRefusal(), clients.streamRefusal('a'), clients.streamRefusal('a')])
    t.like(refusal, {
      code: 'CLOSED',
      message: 'this broker is a standby and refuses clients; retry on a broker of the active site',
    });
  isStandby = false;
  t.deepEqual([clients.closedRefusal(), clients.streamRefusal('a')], [undefined, undefined]);
});
