import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { connect, type Flotilla } from '../../../src/client/index.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { Proxy } from '../../support/proxy.ts';

const timeoutMs = 60_000;
const messages = 100;

let cluster: LocalCluster;
const rejections: unknown[] = [];

test.before(async () => {
  process.on('unhandledRejection', (reason) => rejections.push(reason));
  cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 16 << 20 });
});

test.after.always(() => cluster.stop());

/** Connects a client through proxies, with the leader as its first address. */
async function connectThroughProxies(
  t: ExecutionContext,
): Promise<{ flotilla: Flotilla; leader: string; toLeader: Proxy }> {
  const leader = await cluster.leader();
  const brokers = cluster.brokers.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader));
  const proxies = await Promise.all(brokers.map(({ clientAddress }) => Proxy.listen(clientAddress)));
  const flotilla = await connect({ addresses: proxies.map(({ address }) => address) });
  t.teardown(async () => {
    await flotilla.close();
    for (const proxy of proxies) await proxy[Symbol.asyncDispose]();
  });
  const [toLeader] = proxies;
  if (toLeader === undefined) throw new Error('there is no broker');
  return { flotilla, leader, toLeader };
}

interface Fixture {
  readonly leader: string;
  readonly toLeader: Proxy;
}

interface Fault {
  /** Injects the fault that the consumer must survive. Resolves when the cluster has recovered. */
  readonly strike: (fixture: Fixture) => Promise<void>;
  readonly heal?: (fixture: Fixture) => Promise<void>;
}

async function newLeader(old: string): Promise<void> {
  while ((await cluster.leader({ timeoutMs: timeoutMs })) === old) await delay(50);
}

const faults: Record<string, Fault> = {
  'a killed leader': {
    async strike({ leader }) {
      await cluster.kill(leader);
      await newLeader(leader);
    },
    async heal({ leader }) {
      cluster.restart(leader);
      await cluster.waitReady();
    },
  },
  'a paused leader': {
    async strike({ leader }) {
      await cluster.kill(leader, 'SIGSTOP');
      await newLeader(leader);
    },
    heal: async ({ leader }) => cluster.kill(leader, 'SIGCONT'),
  },
  'a connection that is silent': {
    strike: ({ toLeader }) => Promise.resolve(toLeader.freeze()),
    heal: ({ toLeader }) => Promise.resolve(toLeader.thaw()),
  },
  'a connection that breaks': { strike: ({ toLeader }) => Promise.resolve(toLeader.cut()) },
  'a restart of all brokers': {
    async strike() {
      const names = cluster.brokers.map(({ name }) => name);
      await Promise.all(names.map((name) => cluster.kill(name)));
      await delay(1000);
      for (const name of names) cluster.restart(name);
      await cluster.waitReady();
    },
  },
};

for (const [at, [name, { strike, heal }]] of Object.entries(faults).entries())
  test.serial(`a consumer continues after ${name}`, async (t) => {
    t.timeout(300_000);
    const topic = `topic-${at}`;
    await cluster.createTopic({ name: topic, queues: 2 });
    const sender = await connect({ addresses: cluster.brokers.map(({ clientAddress }) => clientAddress) });
    t.teardown(() => sender.close());
    const { flotilla, leader, toLeader } = await connectThroughProxies(t);
    const consumer = flotilla.consumer(topic, { group: 'workers' });
    const got = new Map<string, number>();
    const running = consumer.run(({ value }) => {
      got.set(value.toString(), (got.get(value.toString()) ?? 0) + 1);
    });
    const send = async (count: number): Promise<void> => {
      const from = sent;
      sent += count;
      const sends = Array.from({ length: count }, (_, number) =>
        sender.send(topic, String(from + number), { timeoutMs: timeoutMs }),
      );
      await Promise.all(sends);
    };
    let sent = 0;
    const all = async (): Promise<void> => {
      for (const untilMs = Date.now() + timeoutMs; got.size < sent && Date.now() < untilMs;) await delay(20);
      t.is(got.size, sent);
    };
    await send(messages);
    await all();
    await strike({ leader, toLeader });
    const start = performance.now();
    await send(messages);
    await all();
    t.log(`messages arrived ${Math.round(performance.now() - start)} ms after the cluster could work again`);
    await heal?.({ leader, toLeader });
    await consumer.close();
    await running;
    t.deepEqual(rejections, []);
  });

test.serial(
  'a handler that blocks the process for longer than a connection lasts does no harm',
  async (t) => {
    t.timeout(300_000);
    await cluster.createTopic({ name: 'blocking', queues: 2 });
    const { flotilla } = await connectThroughProxies(t);
    const consumer = flotilla.consumer('blocking', { group: 'workers' });
    const got: string[] = [];
    await Promise.all(Array.from({ length: 50 }, (_, number) => flotilla.send('blocking', String(number))));
    await consumer.run(({ value }) => {
      got.push(value.toString());
      for (const untilMs = Date.now() + 6000; got.length === 10 && Date.now() < untilMs;);
      if (got.length === 50) void delay(2000).then(() => consumer.close());
    });
    t.is(got.length, 50);
    t.is(new Set(got).size, 50);
  },
);

test.serial('close finishes even if no server responds', async (t) => {
  t.timeout(300_000);
  const { flotilla, toLeader } = await connectThroughProxies(t);
  await cluster.createTopic({ name: 'closing', queues: 1 });
  await flotilla.send('closing', 'hello');
  const consumer = flotilla.consumer('closing', { group: 'workers' });
  const lost = new Promise<AbortSignal>((resolve) => {
    void consumer.run(async ({ signal }) => {
      resolve(signal);
      await new Promise(() => undefined);
    });
  });
  const signal = await lost;
  for (const { name } of cluster.brokers) await cluster.kill(name, 'SIGSTOP');
  toLeader.freeze();
  const start = performance.now();
  await consumer.close({ drainMs: 500 });
  const tookMs = performance.now() - start;
  for (const { name } of cluster.brokers) await cluster.kill(name, 'SIGCONT');
  t.true(signal.aborted);
  t.true(tookMs < 10_000, `${tookMs} ms`);
});
