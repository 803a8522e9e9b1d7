import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { siteRows } from '../../src/cli/site/status.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { BrokerGroupClient } from '../../src/client/admin/broker-group.ts';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { distantPort } from '../standby/distant-port.ts';
import type { BenchCase } from '../support/case.ts';
import { killOnAbort } from '../support/child.ts';
import { fixedRate } from '../support/load.ts';
import { target } from '../support/result.ts';

const roundTripMs = 80;
const perSecond = 10_000;
const batch = Array.from({ length: 100 }, () => Buffer.alloc(1024, 'x'));
const program = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url));

/** Three voters and three standbys, whose peer ports are behind a delay. */
export const standby: BenchCase = {
  name: 'standby',
  title: `lag, switch and failover of a standby site at ${roundTripMs} ms round trip`,
  onDemand: true,
  skipsWarmUp: true,
  async run({ cluster: shared, measureMs }, { signal, brokerEnv: env }) {
    await using stack = new ResourceStack();
    const dataDir = join(shared.dataDir, this.name);
    const cluster = await LocalCluster.start({ brokers: 3, dataDir, sets: ['site=main'], env, signal });
    stack.defer(() => cluster.stop());
    stack.use(killOnAbort(cluster, signal));
    const addresses = cluster.namesrvAddresses;
    const flotilla = (...args: readonly string[]): Promise<unknown> =>
      promisify(execFile)(process.execPath, [program, ...args, '--namesrv', addresses.join()], { signal });
    await cluster.createTopic({ name: 'orders', queues: 4 });
    const standbys: string[] = [];
    while (standbys.length < 3) {
      const { name, peerAddress } = await cluster.addBroker('g0', 'dr');
      await flotilla('cluster', 'add', name, stack.use(await distantPort(peerAddress, roundTripMs)).address);
      standbys.push(name);
    }
    const client = stack.use(await connect({ addresses, timeoutMs: 30_000 }));
    const open = (address?: string): AdminClient =>
      new AdminClient({ addresses: address === undefined ? addresses : [address], timeoutMs: 30_000 });
    const admin = stack.use(new BrokerGroupClient({ name: 'g0', open, timeoutMs: 30_000 }));

    await lagUnderLoad(client, admin, measureMs);
    const lagP99Ms = await lagUnderLoad(client, admin, measureMs);
    const switchPauseMs = await longestSend(
      client,
      flotilla('site', 'switch', 'dr', '--yes', '--route-wait', '2s'),
    );
    await Promise.all(standbys.map((name) => cluster.kill(name)));
    const killedMs = performance.now();
    await flotilla('site', 'failover', 'main', '--yes', '--ignore-open-ports');
    await client.send('orders', 'after the failover');
    const failoverMs = performance.now() - killedMs;

    const targets = [
      target('standby lag', 'p99 at most 250 ms', lagP99Ms <= 250),
      target('site switch', 'no pause above 2 s', switchPauseMs <= 2000),
      target('site failover', 'at most 15 s', failoverMs <= 15_000),
    ];
    return [
      { name: this.name, title: this.title, numbers: { lagP99Ms, switchPauseMs, failoverMs }, targets },
    ];
  },
};

/** Returns the 99th percentile of the lag that `flotilla site status` shows. */
async function lagUnderLoad(client: Flotilla, admin: BrokerGroupClient, ms: number): Promise<number> {
  const send = async (): Promise<boolean> => (await client.sendAll('orders', batch)) === batch.length;
  const load = fixedRate(perSecond / batch.length, ms, send);
  const lags: number[] = [];
  for (const endMs = performance.now() + ms; performance.now() < endMs; await sleep(50))
    lags.push(siteRows(await admin.members()).find(({ role }) => role === 'standby')?.lagMs ?? Infinity);
  if ((await load).failed > 0) throw new Error('sends failed');
  return lags.toSorted((a, b) => a - b)[Math.floor(0.99 * lags.length)] ?? Infinity;
}

/** Sends batches one after another until `work` has ended, and returns the duration of the slowest. */
async function longestSend(client: Flotilla, work: Promise<unknown>): Promise<number> {
  const over = new AbortController();
  const send = async (): Promise<number> => {
    let longestMs = 0;
    for (; !over.signal.aborted; await sleep(10)) {
      const startMs = performance.now();
      await client.sendAll('orders', batch);
      longestMs = Math.max(longestMs, performance.now() - startMs);
    }
    return longestMs;
  };
  return (await Promise.all([send(), work.finally(() => over.abort())]))[0];
}
