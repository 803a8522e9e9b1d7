import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { withWallTime } from '../../../src/runtime/clock.ts';
import { threeBrokers } from '../../support/in-process-cluster.ts';
import { Proxy } from '../../support/proxy.ts';
import { message, onlyMessage } from '../../support/messages.ts';
import { RawClient, receiveOf, type Receive } from '../../support/raw/client.ts';
import { places, sharedCluster, type EntryPoint } from '../../support/raw/cluster.ts';
import { ScaledClock, slowRate, stallable } from '../../support/scaled-clock.ts';
import { within } from '../../support/wait.ts';

const clock = new ScaledClock();
let wallAheadMs = Date.now() - clock.monotonicMs();
/** A leader times its polls by the wall clock, so a test can skip that time without starting an election. */
const replicaClock = withWallTime(clock, () => Math.floor(clock.monotonicMs() + wallAheadMs));
const replicas = new Map(threeBrokers.map((name) => [name, stallable(replicaClock)]));
const raw = sharedCluster({
  clocksOf: (name) => ({ clock: replicas.get(name) ?? clock, gatewayClock: clock }),
});

/** Long enough for a poll to be parked at the leader. */
const parkMs = 300;
/** Long enough for the leader to check its polls. */
const leaderTickMs = 120;
const heartbeatMs = 100;
/** The upper bound for an immediate response, on the servers' slowed clock. */
const atOnceMs = 1000;
const long = { longPollingTimeout: { seconds: 20 } };

async function send(t: ExecutionContext, place: EntryPoint, topic: string, body = 'x'): Promise<void> {
  const client = await raw().client(t, place);
  const response = await client.call('SendMessage', {
    messages: [message(topic, { body: Buffer.from(body) })],
  });
  t.is(response.status?.code, 'OK');
}

/** Checks that another client of the group gets these messages immediately, without waiting for the leases to expire. */
async function arrivesImmediately(
  t: ExecutionContext,
  place: EntryPoint,
  wanted: { topic: string; bodies: readonly string[] },
): Promise<void> {
  const other = await raw().client(t, place);
  const bodies: string[] = [];
  using _slow = clock.runAt(slowRate);
  const start = clock.monotonicMs();
  while (bodies.length < wanted.bodies.length) {
    const poll = receiveOf(wanted.topic, 'billing', { longPollingTimeout: { seconds: 2 } });
    bodies.push(...(await other.receive(poll).done()).bodies);
  }
  t.true(clock.monotonicMs() - start < atOnceMs);
  const heads = (all: readonly string[]): string[] => all.map((body) => body.slice(0, 12)).sort();
  t.deepEqual(heads(bodies), heads(wanted.bodies));
}

function assertEmpty(t: ExecutionContext, receive: Receive): void {
  t.deepEqual(receive.kinds, ['status', 'deliveryTimestamp']);
  t.is(receive.code, 'MESSAGE_NOT_FOUND');
}

for (const place of places)
  test.serial(
    `a poll of the ${place} that finds nothing ends after its polling time, not before`,
    async (t) => {
      const topic = await raw().topic(`empty-${place}`);
      const client = await raw().client(t, place);
      const poll = async (overrides: Parameters<typeof receiveOf>[2], deadlineMs: number): Promise<Receive> =>
        client.receive(receiveOf(topic, 'billing', overrides), { deadlineMs }).done();
      using _stopped = clock.runAt(0);
      const pollNow = async (): Promise<void> =>
        assertEmpty(t, await poll({ longPollingTimeout: { seconds: 0 } }, 60_000));
      await pollNow();
      const ended: string[] = [];
      const polls = Object.entries({
        auto: poll({ longPollingTimeout: { seconds: 2 }, autoRenew: true, attemptId: 'one' }, 60_000),
        requested: poll({ longPollingTimeout: { seconds: 2, nanos: 500_000_000 } }, 60_000),
        atDeadline: poll({ longPollingTimeout: { seconds: 20 } }, 20_000),
        unspecified: poll({ longPollingTimeout: null }, 20_000),
      }).map(async ([name, receive]) => {
        assertEmpty(t, await receive);
        ended.push(name);
      });
      // This poll follows the others on every connection, so they have reached the leader when it returns.
      await pollNow();
      const startMs = replicaClock.wallMs();
      const expectAt = async (ms: number, names: readonly string[]): Promise<void> => {
        const stepMs = startMs + ms - replicaClock.wallMs();
        // Raft needs one heartbeat to agree on the new time.
        const raftMs = Math.min(stepMs, heartbeatMs);
        clock.advance(raftMs);
        wallAheadMs += stepMs - raftMs;
        await within(20_000, () => ended.length >= names.length, `${names.length} polls end after ${ms} ms`);
        await delay(leaderTickMs);
        await pollNow();
        t.deepEqual(ended.toSorted(), names, `after ${ms} ms`);
      };
      await expectAt(1990, []);
      await expectAt(2010, ['auto']);
      await expectAt(2490, ['auto']);
      await expectAt(2510, ['auto', 'requested']);
      // A broker ignores a step of more than 10 seconds.
      await expectAt(10_000, ['auto', 'requested']);
      // The response is sent shortly before the call's deadline.
      await expectAt(19_900, ['atDeadline', 'auto', 'requested', 'unspecified']);
      await Promise.all(polls);
    },
  );

for (const place of places)
  test.serial(`a message wakes the poll that waits at the ${place}`, async (t) => {
    const topic = await raw().topic(`wake-${place}`);
    const client = await raw().client(t, place);
    for (const from of places) {
      const poll = client.receive(receiveOf(topic, 'billing', long));
      await delay(parkMs);
      using _slow = clock.runAt(slowRate);
      const start = clock.monotonicMs();
      await send(t, from, topic, from);
      await poll.done();
      t.deepEqual(poll.kinds, ['status', 'message', 'deliveryTimestamp']);
      t.deepEqual(poll.bodies, [from]);
      t.true(clock.monotonicMs() - start < atOnceMs);
      t.is(onlyMessage(poll).system.deliveryAttempt, 1);
    }
  });

test.serial('a message goes to one poll within a group, and to one poll of each group', async (t) => {
  const topic = await raw().topic('competing', { queues: 1 });
  const polls = await Promise.all(
    (
      [
        ['leader', 'billing'],
        ['follower', 'billing'],
        ['namesrv', 'auditor'],
      ] as const
    ).map(async ([place, group]) => {
      const client = await raw().client(t, place);
      return client.receive(receiveOf(topic, group, { longPollingTimeout: { seconds: 3 } }));
    }),
  );
  await delay(parkMs);
  await send(t, 'leader', topic);
  const counts = await Promise.all(polls.map(async (poll) => (await poll.done()).messages.length));
  t.is((counts[0] ?? 0) + (counts[1] ?? 0), 1);
  t.is(counts[2], 1);
});

test.serial('a poll for other tags keeps waiting', async (t) => {
  const topic = await raw().topic('tags', { queues: 1 });
  const client = await raw().client(t, 'follower');
  const filterExpression = { type: 'TAG', expression: 'b || c' } as const;
  const poll = client.receive(receiveOf(topic, 'billing', { ...long, filterExpression }));
  await delay(parkMs);
  for (const tag of ['a', 'BB', 'b'])
    await client.call('SendMessage', { messages: [message(topic, { systemProperties: { tag } })] });
  await poll.done();
  t.is(onlyMessage(poll).system.tag, 'b');
});

test.serial('the polls of a terminating client end at once, and those of others continue', async (t) => {
  const topic = await raw().topic('bye');
  for (const place of places) {
    const [leaving, staying] = [await raw().client(t, place), await raw().client(t, place)];
    const polls = [1, 2].map(() => leaving.receive(receiveOf(topic, 'billing', long)));
    const stays = staying.receive(receiveOf(topic, 'billing', long));
    await delay(parkMs);
    using _slow = clock.runAt(slowRate);
    const start = clock.monotonicMs();
    t.is((await leaving.call('NotifyClientTermination', { group: { name: 'billing' } })).status?.code, 'OK');
    for (const poll of polls) {
      assertEmpty(t, await poll.done());
      t.true(clock.monotonicMs() - start < atOnceMs);
    }
    t.deepEqual(stays.frames, []);
    await send(t, 'leader', topic, place);
    await stays.done();
    t.deepEqual(stays.bodies, [place]);
  }
});

/** Ways to disconnect during a poll. */
const disconnects: Record<string, (address: string, topic: string) => Promise<void>> = {
  'cancels its call': async (address, topic) => {
    using client = new RawClient(address, 'leaving');
    const poll = client.receive(receiveOf(topic, 'billing', long));
    await delay(parkMs);
    poll.cancel();
    await poll.status;
  },
  'loses its connection': async (address, topic) => {
    await using proxy = await Proxy.listen(address);
    using client = new RawClient(proxy.address, 'leaving');
    const poll = client.receive(receiveOf(topic, 'billing', long));
    await delay(parkMs);
    proxy.cut();
    await poll.status;
  },
  'gives up at its deadline': async (address, topic) => {
    // The server responds before the deadline, but this client never receives the response.
    await using proxy = await Proxy.listen(address);
    using client = new RawClient(proxy.address, 'leaving');
    const poll = client.receive(receiveOf(topic, 'billing', long), { deadlineMs: 1000 });
    await delay(parkMs);
    proxy.freeze();
    await poll.status;
  },
};
for (const [what, disconnect] of Object.entries(disconnects))
  for (const place of places)
    test.serial(`a client that ${what} while it polls the ${place} takes no message with it`, async (t) => {
      const topic = await raw().topic(`gone-${what.replaceAll(' ', '-')}-${place}`, { queues: 1 });
      for (let round = 0; round < 3; round += 1) {
        await disconnect(await raw().address(place), topic);
        await delay(200); // for the cancellation to reach the leader
        await send(t, 'leader', topic, `round ${round}`);
        await arrivesImmediately(t, 'follower', { topic, bodies: [`round ${round}`] });
      }
    });

/**
 * A client's network stalls during a poll, and then messages arrive. The stream's window lets 64 KiB through, and the rest of the
 * response stays on the server. Then the connection breaks.
 */
async function stopsReading(t: ExecutionContext, topic: string, count: number): Promise<void> {
  const body = (at: number): string => `${String(at).padStart(3, '0')}${'x'.repeat(100 << 10)}`;
  const bodies = Array.from({ length: count }, (_, at) => body(at));
  await using proxy = await Proxy.listen(await raw().address('follower'));
  using client = new RawClient(proxy.address, 'stopped');
  const poll = client.receive(receiveOf(topic, 'billing', long));
  await delay(parkMs);
  proxy.freeze();
  const producer = await raw().client(t, 'leader');
  const messages = bodies.map((each) => message(topic, { body: Buffer.from(each) }));
  t.is((await producer.call('SendMessage', { messages })).status?.code, 'OK');
  await delay(500);
  proxy.cut();
  await poll.status;
  t.deepEqual(poll.messages, []);
  await arrivesImmediately(t, 'leader', { topic, bodies });
}

test.serial('32 messages held back by a broken connection go to another client', async (t) => {
  await stopsReading(t, await raw().topic('unread-long', { queues: 1 }), 32);
});

test.serial('4 messages held back by a broken connection go to another client', async (t) => {
  await stopsReading(t, await raw().topic('unread-short', { queues: 1 }), 4);
});

for (const place of ['leader', 'namesrv'] as const)
  test.serial(
    `a client that leaves the ${place} while its message is being leased takes none with it`,
    async (t) => {
      const topic = await raw().topic(`leasing-${place}`, { queues: 1 });
      const { cluster } = raw();
      await send(t, 'leader', topic, 'precious');
      const client = await raw().client(t, place);
      t.is((await client.call('Heartbeat', {})).status?.code, 'OK', 'connected');
      const leader = await cluster.leader();
      const followers = cluster.brokers.map(({ name }) => name).filter((name) => name !== leader);
      // Nothing commits without followers, so the lease stays in flight. The pause is shorter than an election timeout.
      using _slow = clock.runAt(slowRate);
      const stalls = followers.map((name) => replicas.get(name)?.stall());
      const poll = client.receive(receiveOf(topic, 'billing', long));
      await delay(300);
      poll.cancel();
      await poll.status;
      await delay(100);
      for (const stall of stalls) stall?.[Symbol.dispose]();
      t.deepEqual(poll.frames, []);
      await arrivesImmediately(t, 'leader', { topic, bodies: ['precious'] });
    },
  );
