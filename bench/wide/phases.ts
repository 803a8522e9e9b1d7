import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Flotilla } from '../../src/client/index.ts';
import type { LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { mib, type CappedCluster } from '../queue-files/capped-cluster.ts';
import { processUse, threadUse } from '../support/proc.ts';
import { target, type Measurement } from '../support/result.ts';
import { queueCount } from '../support/rig.ts';
import type { Traffic } from './traffic.ts';

interface Scene {
  readonly rig: CappedCluster;
  readonly client: Flotilla;
  readonly traffic: Traffic;
}

/** Idle consumers renew their long polls once in this time. */
const idleMs = 20_000;
/** These sends span three checkpoints. */
const measuredSends = 32_000;

/** The phases of one run, in order. */
export const phases: Readonly<Record<string, (scene: Scene) => Promise<Measurement>>> = {
  async create({ rig, traffic }) {
    return { numbers: { s: await seconds(rig.createHeld(traffic.topics, queueCount)) }, targets: [] };
  },

  async send({ rig, traffic }) {
    // The warm-up sends one message per queue.
    await traffic.send(Math.max(measuredSends, queueCount * traffic.topics.length));
    return { numbers: await rig.costs(() => traffic.send(measuredSends)), targets: [] };
  },

  async scrape({ rig }) {
    const url = `http://${(await leaderOf(rig)).adminAddress}/metrics`;
    const ms = 1000 * (await seconds(fetch(url).then((response) => response.text())));
    return { numbers: { ms }, targets: [target('scrape time', '<= 200 ms', ms <= 200)] };
  },

  async subscribe({ traffic }) {
    traffic.startConsumers();
    const s = await seconds(traffic.drain());
    return { numbers: { 'backlog consumed s': s, redeliveries: traffic.redeliveries }, targets: [] };
  },

  async idle({ rig }) {
    const { pid = 0 } = await leaderOf(rig);
    const mainMicros = (): number => threadUse(pid).get(pid)?.cpuMicros ?? Number.NaN;
    await sleep(idleMs / 2);
    const before = mainMicros();
    await sleep(idleMs);
    const percent = (mainMicros() - before) / idleMs / 10;
    return {
      numbers: {
        'main thread %': percent,
        'RSS MiB': processUse(pid).rssBytes / mib,
        'open files': readdirSync(`/proc/${pid}/fd`).length,
      },
      targets: [target('idle CPU', '<= 10 % of the main thread', percent <= 10)],
    };
  },

  async traffic({ rig, traffic }) {
    return { numbers: await traffic.during(sleep(rig.measureMs)), targets: [] };
  },

  retention: ({ rig, traffic }) => underLoad(traffic, rig.replaceLog(16)),

  async failover({ rig, traffic }) {
    const leader = await rig.leaderName();
    const killed = sleep(500).then(() => rig.cluster.kill(leader));
    return { numbers: await traffic.during(Promise.all([killed, sleep(rig.measureMs)])), targets: [] };
  },

  async restart({ rig: { cluster } }) {
    for (const { name, running } of cluster.brokers) if (!running) cluster.restart(name);
    const s = await seconds(cluster.waitReady());
    return { numbers: { s }, targets: [target('restart time', '<= 5 s', s <= 5)] };
  },

  async join({ rig: { cluster }, client, traffic }) {
    const { name, peerAddress } = await cluster.addBroker();
    await client.admin.members.add({ name, address: peerAddress });
    return underLoad(traffic, cluster.waitReady({ name, timeoutMs: 300_000 }));
  },
};

async function underLoad(traffic: Traffic, work: Promise<unknown>): Promise<Measurement> {
  const [s, numbers] = await Promise.all([seconds(work), traffic.during(work)]);
  return { numbers: { s, ...numbers }, targets: [] };
}

async function seconds(work: Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work;
  return (performance.now() - startMs) / 1000;
}

async function leaderOf(rig: CappedCluster): Promise<LocalBroker> {
  const leader = await rig.leaderName();
  return rig.cluster.brokers.find(({ name }) => name === leader) ?? rig.broker;
}
