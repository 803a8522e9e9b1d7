import test from 'ava';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { flotilla } from '../../cli/flotilla.ts';
import { within } from '../../support/wait.ts';
import { sharedBroker, startBroker } from '../broker.ts';
import { StompClient } from '../stomp/client.ts';
import { countConfirmed, startFront, startGroups } from './cluster.ts';
import { codeOf, Front, numbered, valueOf, waitMs } from './support.ts';

const broker = sharedBroker({
  stomp: true,
  sets: [
    'consumerGroups.ackTimeout=1s',
    'createTopicsOnUse=true',
    'consumerGroups.immediateRedeliveries=1000',
  ],
});

test('a front confirms unsettled messages and those in a transaction to a new leader (S64)', async (t) => {
  const groups = await startGroups(t, 'g0');
  const app = await startFront(t, groups).front.connect();
  await app.send('jobs', 'unsettled', 'enlisted', 'accepted');
  const receiver = await app.open('jobs');
  const transaction = valueOf(app.client.begin());
  await receiver.take(2);
  receiver.settle(1, 'accepted', transaction);
  await receiver.take(1);
  receiver.settle(1, 'accepted');
  groups.world('g0').elect();
  t.is(await countConfirmed(groups), 2);
  t.is(codeOf(await transaction.commit()), 'done');
});

test('lost connections isolate their messages, including those in a transaction (S98)', async (t) => {
  const { front } = startFront(t, await startGroups(t, 'g0'));
  await (await front.connect()).send('jobs', 'a', 'b');
  for (let crashes = 0; crashes < 3; crashes++) {
    const app = await front.connect();
    const receiver = await app.open('jobs');
    await receiver.take(2);
    receiver.settle(1, 'accepted', valueOf(app.client.begin()));
    await app.client.close('failed');
  }
  const receiver = await (await front.connect()).open('jobs');
  receiver.consumer.setCredit(10);
  await within(waitMs, () => receiver.seen.deliveries.length > 0, 'a delivery');
  t.is(receiver.seen.deliveries.length, 1);
  receiver.settle(1, 'accepted');
  t.deepEqual(await receiver.take(1), ['b#4']);
});

test('consumerGroups.ackTimeout redelivers the message of a connected consumer', async (t) => {
  t.timeout(2 * waitMs);
  const { stompAddress } = await broker();
  const client = await StompClient.connect(t, stompAddress);
  client.send('SEND', { destination: 'ready' }, 'job');
  await client.request('SUBSCRIBE', { destination: 'ready', id: 1, ack: 'client-individual' });
  t.deepEqual(await client.bodies(2), ['job', 'job']);
});

for (const destination of ['/queue/immediate', '/topic/immediate'])
  test(`consumerGroups.immediateRedeliveries turns off the backoff of ${destination}`, async (t) => {
    const client = await StompClient.connect(t, (await broker()).stompAddress);
    await client.request('SUBSCRIBE', { destination, id: 1, ack: 'client-individual' });
    client.send('SEND', { destination }, 'job');
    for (let attempt = 1; attempt < 12; attempt += 1)
      client.send('NACK', { id: (await client.next())['ack'] ?? '' });
    t.like(await client.next(), { 'delivery-count': '12' });
  });

test('group describe shows which retry delays apply to a queue', async (t) => {
  const { stompAddress, clientAddress, flotilla: sdk } = await broker();
  await (await StompClient.connect(t, stompAddress)).request('SEND', { destination: 'described' });
  const describe = async (): Promise<string> =>
    (await flotilla(['group', 'describe', 'queue-described', '--namesrv', clientAddress])).stdout;
  t.regex(await describe(), /retries immediately at first, then after 1s,5s/);
  await sdk.admin.updateGroup({ name: 'queue-described', retry: { kind: 'list', delaysMs: [2000] } });
  t.regex(await describe(), /retries after 2s\n/);
});

for (const address of ['/queue/jobs', '/topic/jobs'])
  test(`a delayed settlement on ${address} counts an attempt and waits for the default retry delay`, async (t) => {
    const app = await startFront(t, await startGroups(t, 'g0')).front.connect();
    const receiver = await app.open(address);
    await app.send(address, 'a');
    await receiver.take(1);
    const startMs = performance.now();
    receiver.settle(1, 'delayed');
    t.deepEqual(await receiver.take(1), ['a#2']);
    t.true(performance.now() - startMs >= 900);
  });

test('limits.leasesPerQueue pauses a temporary queue, but unmatched messages do not count', async (t) => {
  const { gateway } = startFront(t, await startGroups(t, 'g0'));
  const front = new Front(t, gateway, { brokerName: 'b', maxLeasesPerQueue: 2 });
  const app = await front.connect();
  const { name } = valueOf(await app.client.createTemporary('queue'));
  const receiver = await app.open(name, { selector: "text LIKE 'm%'" });
  await app.send(name, ...numbered(3));
  t.deepEqual(await receiver.drain(), []);
  await app.send(name, 'm1', 'm2');
  t.deepEqual(await receiver.take(2), ['m1', 'm2']);
  await app.send(name, 'm3');
  t.deepEqual(await receiver.drain(), []);
  receiver.settle(1, 'accepted');
  t.deepEqual([await receiver.take(1), front.destinations.countPaused()], [['m3'], 0]);
});

test('a higher limits.leasesPerQueue lets a subscriber hold more messages', async (t) => {
  const { gateway } = startFront(t, await startGroups(t, 'g0'));
  const app = await new Front(t, gateway, { brokerName: 'b', maxLeasesPerQueue: 30_000 }).connect();
  const receiver = await app.open('/topic/flood');
  await app.send('/topic/flood', ...numbered(22_000));
  t.is((await receiver.drain(30_000)).length, 22_000);
});

test('the health check and the metrics report a paused topic subscriber', async (t) => {
  t.timeout(2 * waitMs);
  await using held = new HeldPorts();
  const port = await held.hold();
  await held.release([port]);
  const { stompAddress, clientAddress } = await startBroker(t, {
    stomp: true,
    sets: ['limits.leasesPerQueue=1', `adminListen=127.0.0.1:${port}`],
  });
  const client = await StompClient.connect(t, stompAddress);
  await client.request('SUBSCRIBE', { destination: '/topic/ready', id: 1, ack: 'client' });
  await client.send('SEND', { destination: '/topic/ready' }, 'm').bodies(1);
  const { stdout, stderr } = await flotilla(['cluster', 'health', '--namesrv', clientAddress]);
  t.regex(stdout + stderr, /limits.leasesPerQueue pauses delivery to 1 subscriber /);
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  t.regex(metrics, /^flotilla_protocol_paused_subscribers 1$/m);
  t.regex(metrics, /^flotilla_blocked_queues\{limit="limits.blockedPerQueue"\} 0$/m);
});
