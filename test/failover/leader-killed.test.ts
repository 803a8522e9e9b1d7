import test, { type ExecutionContext } from 'ava';
import { sharedCluster } from '../support/raw/cluster.ts';
import { within } from '../support/wait.ts';
import { idOf, message } from '../support/messages.ts';
import { fifoMessage } from '../conformance/cases.ts';
import { FailoverTraffic, type Plan } from '../conformance/traffic.ts';

const raw = sharedCluster();
/** Messages of each kind that are stored before the leader is killed, and after. */
const before = 150;
const after = 150;
const senders = 6;

/** The tests in this file share one failover. The leader is killed when every running test has reached its midpoint. */
class LeaderKill {
  readonly over: Promise<void>;
  #waits = 0;
  #kill = (): void => undefined;

  constructor() {
    this.over = new Promise<void>((resolve) => {
      this.#kill = resolve;
    }).then(async () => {
      const { cluster } = raw();
      const leader = await cluster.leader();
      await cluster.kill(leader, 'SIGKILL');
      cluster.restart(leader);
    });
  }

  /** Registers a test. Call this before the test's first await. */
  join(): void {
    this.#waits += 1;
  }

  /** Resolves when the leader is dead. */
  async midway(): Promise<void> {
    this.#waits -= 1;
    if (this.#waits === 0) this.#kill();
    await this.over;
  }
}
const leaderKill = new LeaderKill();

async function surviveDeath(t: ExecutionContext, traffic: FailoverTraffic): Promise<void> {
  t.timeout(300_000);
  await within(60_000, () => traffic.stored.size >= before, 'traffic before the death');
  await leaderKill.midway();
  const atDeath = traffic.stored.size;
  await within(60_000, () => traffic.stored.size >= atDeath + after, 'traffic after the death');
  await traffic.finish();
  t.deepEqual(
    [...traffic.stored].filter((body) => !traffic.deliveries.includes(body)),
    [],
    'acknowledged messages that were lost',
  );
  t.deepEqual(traffic.faults, []);
}

async function planOf(topic: string, make: Plan['make'], type: 'NORMAL' | 'FIFO' | 'DELAY'): Promise<Plan> {
  await raw().topic(topic, { type, queues: 4 });
  const addresses = raw().cluster.brokers.map(({ clientAddress }) => clientAddress);
  return { topic, addresses, senders, make };
}

const bodyOf = (sender: number, number: number): { body: Buffer } => ({
  body: Buffer.from(`${sender} ${number}`),
});

test('failover: no normal message is lost or redelivered after its ack', async (t) => {
  leaderKill.join();
  const plan = await planOf(
    'normal',
    (sender, number) => message('normal', bodyOf(sender, number)),
    'NORMAL',
  );
  const traffic = new FailoverTraffic(plan);
  await surviveDeath(t, traffic);
  const ends = await raw().offsets('normal');
  t.is(
    ends.reduce((sum, end) => sum + end, 0),
    traffic.stored.size,
    'retried sends are stored once',
  );
});

test('failover: message groups keep their order, and no message is lost or redelivered after its ack', async (t) => {
  leaderKill.join();
  const make = (sender: number, number: number): ReturnType<Plan['make']> =>
    fifoMessage('fifo', `group-${sender}`, `${sender} ${number}`);
  const traffic = new FailoverTraffic(await planOf('fifo', make, 'FIFO'));
  const overtaken: string[] = [];
  traffic.onResponse = (messages) => {
    const earlier = new Set<string>();
    for (const body of messages.map((each) => each.body.toString())) {
      const [sender, number] = body.split(' ').map(Number);
      const previous = `${sender} ${Number(number) - 1}`;
      if (number !== 0 && !earlier.has(previous) && !traffic.acking.has(previous)) overtaken.push(body);
      earlier.add(body);
    }
  };
  await surviveDeath(t, traffic);
  t.deepEqual(overtaken, []);
  const firsts = [...new Set(traffic.deliveries)];
  for (let sender = 0; sender < senders; sender += 1) {
    const own = firsts.filter((body) => body.startsWith(`${sender} `));
    t.deepEqual(
      own,
      own.map((_, number) => `${sender} ${number}`),
    );
  }
});

test('failover: each delayed message is delivered once and not before its time', async (t) => {
  leaderKill.join();
  const due = new Map<string, number>();
  const make = (sender: number, number: number): ReturnType<Plan['make']> => {
    const dueMs = Date.now() + 1500;
    const created = message('delay', {
      ...bodyOf(sender, number),
      systemProperties: {
        messageType: 'DELAY',
        deliveryTimestamp: { seconds: Math.floor(dueMs / 1000), nanos: (dueMs % 1000) * 1_000_000 },
      },
    });
    due.set(idOf(created), dueMs);
    return created;
  };
  const traffic = new FailoverTraffic(await planOf('delay', make, 'DELAY'));
  const early: string[] = [];
  traffic.onResponse = (messages) => {
    for (const { systemProperties } of messages)
      // All processes run on one machine, so they share a clock.
      if (Date.now() < (due.get(systemProperties?.messageId ?? '') ?? Infinity))
        early.push(systemProperties?.messageId ?? '');
  };
  await surviveDeath(t, traffic);
  t.deepEqual(early, []);
  const { queues, pending } = await raw().admin.describeTopic('delay');
  t.is(pending, 0);
  t.is(
    queues.reduce((sum, { maxOffset }) => sum + maxOffset, 0),
    traffic.stored.size,
    'in a queue once',
  );
});
