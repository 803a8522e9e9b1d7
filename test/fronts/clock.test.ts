import test from 'ava';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { lockQueues } from '../../src/classic-client/requests/membership.ts';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../src/classic-client/requests/routes.ts';
import { delay, systemClock, type Clock } from '../../src/runtime/clock.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { ScaledClock, stallable } from '../support/scaled-clock.ts';
import { startBroker } from './broker.ts';
import { RawClient } from './mqtt/raw-client.ts';

test.serial("a lock request times out after 900 ms on the gateway's clock", async (t) => {
  const [clock, gatewayClock] = [stallable(systemClock), new ScaledClock()];
  const { clientAddress } = await startBroker(t, { parts: { clock, gatewayClock } });
  const client = new ClassicClient({ timeoutMs: 60_000 });
  t.teardown(() => client.close());
  const queues = [{ topic: 'ready', brokerName: 'g0', queueId: 0 }];
  const lock = (consumerGroup: string) =>
    client.call(clientAddress, lockQueues({ clientId: 'c', consumerGroup, queues }));
  const roundTrip = () => client.call(clientAddress, getRoute('ready'));
  await roundTrip();
  using _stopped = gatewayClock.runAt(0);
  t.deepEqual(await lock('first'), queues, "Raft runs while the gateway's clock stands still");

  using _stalled = clock.stall();
  const failure = t.throwsAsync(lock('second'), { message: /UNKNOWN/ });
  await roundTrip();
  gatewayClock.advance(899);
  // The router checks its deadlines every 40 ms.
  await delay(gatewayClock, 50);
  t.is(await Promise.race([failure, roundTrip().then(() => 'pending')]), 'pending');
  gatewayClock.advance(2);
  await failure;
});

test.serial('a classic send waits up to 30 s for a leader whose commits are slow', async (t) => {
  const [clock, gatewayClock] = [stallable(systemClock), new ScaledClock()];
  const { clientAddress } = await startBroker(t, { parts: { clock, gatewayClock } });
  const client = new ClassicClient({ timeoutMs: 60_000 });
  t.teardown(() => client.close());
  const queue = { producerGroup: 'p', topic: 'ready', queueId: 0 };
  const send = () => client.call(clientAddress, sendMessage(queue, { body: Buffer.from('hello') }));
  await send();
  using _stopped = gatewayClock.runAt(0);
  const sendWithCommitOf = async (ms: number): Promise<string> => {
    const stalled = clock.stall();
    const outcome = send().then(() => 'stored', String);
    await client.call(clientAddress, getRoute('ready'));
    gatewayClock.advance(ms);
    // The router checks its deadlines every 40 ms.
    await delay(gatewayClock, 50);
    stalled[Symbol.dispose]();
    return outcome;
  };
  t.is(await sendWithCommitOf(29_999), 'stored');
  t.regex(await sendWithCommitOf(30_000), /OUTCOME_UNKNOWN/u);
});

test.serial('an idle MQTT connection closes after one and a half keep-alive periods', async (t) => {
  const ticks = new FakeClock();
  const gatewayClock: Clock = { ...systemClock, every: (ms, run) => ticks.every(ms, run) };
  const { mqttAddress } = await startBroker(t, { mqtt: true, parts: { gatewayClock } });
  const client = new RawClient(t, mqttAddress);
  await client.connect({ keepalive: 600 });
  ticks.advance(900_000);
  client.send({ cmd: 'pingreq' });
  await client.next('pingresp');
  ticks.advance(901_000);
  t.like(await client.closed(), [{ cmd: 'disconnect', reasonCode: 0x8d }]);
});
