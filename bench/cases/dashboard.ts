import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import type { BenchCase } from '../support/case.ts';
import { target, type CaseResult } from '../support/result.ts';

const topics = 10_000;
const createsInFlight = 50;
const targetMs = 1000;
/** The NameServer needs up to this long to notice that a broker hangs. */
const detectionMs = 12_000;
const detailPages = ['/topics/orders', '/groups/billing', '/messages?topic=orders'];

export const dashboard: BenchCase = {
  name: 'dashboard',
  title: 'the slowest dashboard page with 10,000 topics',
  onDemand: true,
  skipsWarmUp: true,
  async run(_rig, { log }) {
    await using cluster = await LocalCluster.start({ brokers: 3, logLevel: 'error' });
    log(`  creating ${topics} topics`);
    await fill(cluster);
    const measure = async (state: string, servers: readonly string[]): Promise<CaseResult> => {
      const { ms, url } = await slowestPage(servers);
      log(`  ${state}: the slowest page is ${url}`);
      return {
        name: this.name,
        title: `${this.title}, ${state}`,
        numbers: { ms },
        targets: [target('response time', `${targetMs} ms, ${state}`, ms <= targetMs)],
      };
    };
    const serversWithout = (names: readonly string[]): readonly string[] =>
      [...cluster.namesrvs, ...cluster.brokers]
        .filter(({ name }) => !names.includes(name))
        .map(({ adminAddress }) => `http://${adminAddress}`);
    const results = [await measure('healthy', serversWithout([]))];
    for (const [signal, fault] of [
      ['SIGSTOP', 'hung'],
      ['SIGKILL', 'killed'],
    ] as const) {
      const leader = await cluster.leader();
      const victims = [
        leader,
        ...cluster.brokers.map(({ name }) => name).filter((name) => name !== leader),
      ].slice(0, 2);
      for (const name of victims) await cluster.kill(name, signal);
      results.push(await measure(`two brokers just ${fault}`, serversWithout(victims)));
      await sleep(detectionMs);
      results.push(await measure(`two brokers ${fault}`, serversWithout(victims)));
      if (signal === 'SIGKILL') break;
      for (const name of victims) await cluster.kill(name, 'SIGCONT');
      await cluster.waitReady();
    }
    return results;
  },
};

async function fill(cluster: LocalCluster): Promise<void> {
  await using flotilla = await connect({
    addresses: cluster.brokers.map(({ clientAddress }) => clientAddress),
  });
  let created = 1;
  await flotilla.admin.createTopic({ name: 'orders' });
  const createMore = async (): Promise<void> => {
    while (created < topics) await flotilla.admin.createTopic({ name: `topic-${created++}`, queues: 1 });
  };
  await Promise.all(Array.from({ length: createsInFlight }, createMore));
  await Promise.all(Array.from({ length: 1000 }, (_, at) => flotilla.send('orders', `order ${at}`)));
  await flotilla.admin.resetGroup({ group: 'billing', topic: 'orders', to: 'earliest', create: true });
}

interface PageTime {
  readonly url: string;
  readonly ms: number;
}

/** Loads each page of each server once, one at a time. Returns the page whose last byte took longest to arrive. */
async function slowestPage(servers: readonly string[]): Promise<PageTime> {
  const times: PageTime[] = [];
  for (const server of servers) {
    const [navigation = ''] = /<nav[^]*<\/nav>/.exec(await (await fetch(`${server}/none`)).text()) ?? [];
    const listed = Array.from(navigation.matchAll(/href="([^"]+)"/g), ([, path = '']) => path);
    for (const path of [...listed, ...detailPages]) times.push(await load(server + path));
  }
  return times.reduce((a, b) => (b.ms > a.ms ? b : a));
}

async function load(url: string): Promise<PageTime> {
  const startedMs = performance.now();
  const response = await fetch(url, { headers: { accept: 'text/html' } });
  await response.text();
  if (!response.ok) throw new Error(`${url} responded with status ${response.status}`);
  return { url, ms: performance.now() - startedMs };
}
