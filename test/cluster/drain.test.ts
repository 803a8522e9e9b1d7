import test, { type ExecutionContext } from 'ava';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla } from '../cli/flotilla.ts';
import { within } from '../support/wait.ts';

/** Sends and consumes continuously, and records failures. */
class Traffic {
  readonly sent = new Set<string>();
  readonly consumed = new Set<string>();
  readonly errors: unknown[] = [];
  slowestMs = 0;
  readonly #stop = new AbortController();
  readonly #client: Flotilla;
  readonly #running: readonly Promise<unknown>[];

  constructor(client: Flotilla) {
    this.#client = client;
    const { signal } = this.#stop;
    const consumer = client.consumer('orders', { group: 'billing', signal });
    const consuming = consumer.run(({ value }) => void this.consumed.add(String(value)));
    this.#running = [consuming, ...Array.from({ length: 8 }, (_, worker) => this.#send(worker))];
  }

  async #send(worker: number): Promise<void> {
    for (let next = 0; !this.#stop.signal.aborted; next++) {
      const startedAt = performance.now();
      const body = `${worker}-${next}`;
      await this.#client.send('orders', body).then(
        () => this.sent.add(body),
        (error: unknown) => this.errors.push(error),
      );
      this.slowestMs = Math.max(this.slowestMs, performance.now() - startedAt);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }

  /** Resolves when the given number of further messages has been sent and consumed. */
  async more(count: number): Promise<void> {
    const [sent, consumed] = [this.sent.size + count, this.consumed.size + count];
    await within(60_000, () => this.sent.size >= sent && this.consumed.size >= consumed, `${count} more`);
  }

  async stop(): Promise<void> {
    await within(
      60_000,
      () => [...this.sent].every((body) => this.consumed.has(body)),
      'everything is consumed',
    );
    this.#stop.abort();
    await Promise.all(this.#running);
  }
}

async function start(t: ExecutionContext): Promise<{ cluster: LocalCluster; traffic: Traffic }> {
  const cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 16 << 20 });
  t.teardown(() => cluster.stop());
  await cluster.createTopic({ name: 'orders', queues: 4 });
  const client = await connect({ addresses: cluster.brokers.map(({ clientAddress }) => clientAddress) });
  t.teardown(() => client.close({ drainMs: 0 }));
  return { cluster, traffic: new Traffic(client) };
}

test.serial(
  'the leader is drained, stopped, started and undrained under load, and no client notices',
  async (t) => {
    t.timeout(300_000);
    const { cluster, traffic } = await start(t);
    const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
    const run = async (...args: readonly string[]): Promise<unknown> => {
      const { code, stdout, stderr } = await flotilla(['cluster', ...args, '--json'], env);
      t.is(code, 0, `${args.join(' ')}: ${stderr}`);
      return JSON.parse(stdout);
    };
    await traffic.more(200);
    const name = await cluster.leader();

    const early = await flotilla(['cluster', 'health', '--without', name], env);
    t.is(early.code, 4);
    t.regex(early.stdout, /it is the leader, so sends would stall/);
    t.like(await run('drain', name, '--dry-run'), [{ action: 'drain', member: name }]);
    t.is(await cluster.leader(), name, 'a dry run changes nothing');

    const admin = cluster.brokers.find((broker) => broker.name === name)?.adminAddress;
    const probe = async (path: string): Promise<number> => (await fetch(`http://${admin}${path}`)).status;
    t.is(await probe('/readyz?routed'), 200);
    t.deepEqual(await run('drain', name, '--wait', '50s'), []);
    t.not(await cluster.leader(), name);
    await within(60_000, async () => (await probe('/readyz?routed')) === 503, 'load balancers avoid it');
    await within(60_000, async () => (await probe('/readyz')) === 200, 'it stays ready');
    await traffic.more(100);
    await cluster.kill(name, 'SIGTERM');
    await traffic.more(100);
    cluster.restart(name);
    await cluster.waitReady({ name });
    t.deepEqual(await run('health', '--wait', '50s'), []);
    const modes = async (): Promise<unknown> => {
      const rows: unknown = await run('status');
      return Array.isArray(rows) && rows.filter((row: { mode: string }) => row.mode === 'drained');
    };
    t.like(await modes(), [{ name, mode: 'drained', role: 'follower' }], 'a restart does not undo it');
    await run('undrain', name);
    t.deepEqual(await modes(), []);
    await run('transfer-leader', '--to', name);
    await traffic.more(200);

    await traffic.stop();
    t.log({ sent: traffic.sent.size, slowestMs: Math.round(traffic.slowestMs) });
    t.deepEqual(traffic.errors, []);
  },
);
