import { ClassicLoad } from '../rocketmq/classic-load.ts';
import { RocketMqCluster } from '../rocketmq/rocketmq-cluster.ts';
import type { BenchCase } from '../support/case.ts';
import { compare } from '../support/comparison.ts';
import { inTurns, type Turns } from '../support/in-turns.ts';
import { median } from '../support/median.ts';
import { besideIdle, measureTransfer, type Servers } from '../support/servers.ts';
import type { Transfer } from '../support/transfer.ts';

/** Sending this backlog also warms up the JVMs, of which RocketMQ has five on the same cores. */
const backlogMessages = 200_000;
const fillStepMs = 5000;

interface System {
  readonly name: string;
  readonly load: ClassicLoad;
  readonly servers: Servers;
}

export const classic: BenchCase = {
  name: 'classic',
  title:
    'the classic Java client 5.5.0: 128 sending threads and a push consumer, 1 KiB (needs Java and Maven)',
  onDemand: true,
  async run({ cluster, measureMs }, { log }) {
    await using load = await ClassicLoad.start(cluster.namesrvAddresses.join(';'));
    const loads = await measure([{ name: 'Flotilla', load, servers: cluster.brokers }], measureMs, log);
    return Object.entries(loads).map(([kind, turns]) => {
      const medianOf = (metric: string): number =>
        median((turns.get('Flotilla') ?? []).map((numbers) => numbers[metric] ?? Number.NaN));
      const numbers = { 'msg/s': medianOf('msg/s'), 'servers us/msg': medianOf('servers us/msg') };
      return { name: `classic-${kind}`, title: this.title, numbers, targets: [] };
    });
  },
};

export const rocketmq: BenchCase = {
  name: 'rocketmq',
  title: 'the case classic in turns with RocketMQ 5.5.0 with DLedger, no fsync (needs Java and Maven)',
  onDemand: true,
  skipsWarmUp: true,
  async run({ cluster, measureMs }, { log }) {
    await using peer = await RocketMqCluster.start();
    await using theirs = await ClassicLoad.start(peer.nameServer);
    await using ours = await ClassicLoad.start(cluster.namesrvAddresses.join(';'));
    const systems = [
      { name: 'RocketMQ', load: theirs, servers: peer.servers },
      { name: 'Flotilla', load: ours, servers: cluster.brokers },
    ];
    const rate = { own: 'Flotilla', peer: 'RocketMQ', metric: 'msg/s', goal: { ratioMin: 1 } };
    return Object.entries(await measure(systems, measureMs, log)).map(([kind, turns]) =>
      compare(turns, { ...rate, name: `rocketmq-${kind}` }),
    );
  },
};

/** Neither system is paused during the other's turns, because both would hold an election. */
async function measure(
  systems: readonly System[],
  turnMs: number,
  log: (line: string) => void,
): Promise<{ readonly send: Turns; readonly consume: Turns }> {
  for (const { name, load } of systems) {
    log(`  sending ${backlogMessages} messages to ${name}`);
    for (let sent = 0; sent < backlogMessages;) sent += (await send(load, fillStepMs, log)).messages;
  }
  const run = (title: string, work: (load: ClassicLoad) => Promise<Transfer>): Promise<Turns> => {
    log(`  ${title}`);
    const contenders = systems.map(({ name, load, servers }) => {
      const idle = systems.flatMap((other) => (other.name === name ? [] : other.servers));
      return {
        name,
        warmUpTurns: 3,
        turn: () => besideIdle(idle, () => measureTransfer(servers, () => work(load))),
      };
    });
    return inTurns(contenders, log);
  };
  return {
    send: await run('128 threads of synchronous sends', (load) => send(load, turnMs, log)),
    consume: await run('a push consumer on a backlog', consume),
  };
}

async function send(load: ClassicLoad, forMs: number, log: (line: string) => void): Promise<Transfer> {
  const [messages = 0, failed = 0, ms = 0] = await load.run('send', forMs);
  if (messages === 0) throw new Error(`no send succeeded within ${forMs} ms`);
  if (failed > 0) log(`    ${failed} sends failed`);
  return { messages, ms };
}

async function consume(load: ClassicLoad): Promise<Transfer> {
  const [ms = 0] = await load.run('consume', backlogMessages);
  return { messages: backlogMessages, ms };
}
