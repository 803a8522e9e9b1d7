import { connect, type Flotilla } from '../../src/client/index.ts';
import { startKafka, type KafkaCluster } from '../kafka/kafka-cluster.ts';
import type { BenchCase } from '../support/case.ts';
import { compare } from '../support/comparison.ts';
import { inTurns, type Contender, type Turns } from '../support/in-turns.ts';
import { startLaneRig, type LaneRig } from '../support/lane-rig.ts';
import type { CaseResult, Numbers } from '../support/result.ts';
import type { Rig } from '../support/rig.ts';
import { consumeBacklog, readBacklog, readBatches, sendMessages } from '../support/sdk-transfers.ts';
import { besideIdle, measureTransfer, settle, whilePaused } from '../support/servers.ts';
import type { Transfer } from '../support/transfer.ts';

/** A turn of sends ends after `turnMessages`, which bounds the disk usage. The goals are multiples of Kafka's rate. */
const sizes = [
  { bodyBytes: 128, backlogMessages: 4_000_000, turnMessages: 1_000_000, readerGoal: 0.7, batchesGoal: 1 },
  { bodyBytes: 1024, backlogMessages: 800_000, turnMessages: 200_000, readerGoal: 0.8, batchesGoal: 0.8 },
] as const;

type Size = (typeof sizes)[number];
type Row = readonly [name: string, own: string, peer: string, ratioMin?: number];

interface Systems {
  readonly rig: Rig;
  readonly flotilla: Flotilla;
  readonly peer: KafkaCluster;
  readonly log: (line: string) => void;
}

/** Compares reading a backlog and batched sends with Kafka. */
export const kafka: BenchCase = {
  name: 'kafka',
  title:
    'in turns with Kafka 4.1, 3 replicas, acks=all, with and without fsync (needs Java, Maven and 55 GB of disk)',
  onDemand: true,
  skipsWarmUp: true,
  async run(rig, { log }) {
    await using peer = await startKafka(rig.cluster.dataDir);
    await using flotilla = await connect({ addresses: rig.addresses.map(({ address }) => address) });
    const systems = { rig, flotilla, peer, log };
    const results: CaseResult[] = [];
    // Reads come first, because writing their backlog warms up the send paths of both systems.
    for (const size of sizes) results.push(...(await compareReads(systems, size)));
    await using lanes = await startLaneRig(rig);
    for (const size of sizes) results.push(...(await compareSends(systems, lanes, size)));
    return results;
  },
};

async function compareReads(systems: Systems, size: Size): Promise<CaseResult[]> {
  const { rig, flotilla, peer, log } = systems;
  const { bodyBytes, backlogMessages } = size;
  log(`  reading a backlog, ${bodyBytes} B`);
  const topic = { name: await rig.topic(`read-${bodyBytes}`), bodyBytes };
  const backlog = { messages: backlogMessages, ms: Infinity };
  await peer.load.createTopic(topic.name);
  await peer.load.send(topic, backlog);
  await settle(peer.servers);
  await sendMessages(flotilla, topic, backlog);
  await settle(rig.cluster.brokers);
  const limits = { messages: backlogMessages, ms: rig.measureMs };
  const turns = await inTurns(
    [
      ours(systems, 'reader', () => readBacklog(flotilla, topic, limits)),
      ours(systems, 'batches', () => readBatches(flotilla, topic, limits)),
      theirs(systems, 'Kafka', () => peer.load.read(topic, limits)),
      ours(systems, 'consumer.run', () => consumeBacklog(flotilla, topic, limits)),
      ours(systems, 'async handler', () => consumeBacklog(flotilla, topic, limits, 'async')),
      theirs(systems, 'share group', () => peer.load.share(topic, limits)),
    ],
    log,
  );
  await peer.load.deleteTopic(topic.name);
  return compareRates(turns, size, [
    ['reader', 'reader', 'Kafka', size.readerGoal],
    ['batches', 'batches', 'Kafka', size.batchesGoal],
    ['run', 'consumer.run', 'Kafka', 0.6],
    ['run-async', 'async handler', 'Kafka'],
    ['share', 'consumer.run', 'share group', 1],
    ['share-async', 'async handler', 'share group', 1],
  ]);
}

async function compareSends(systems: Systems, lanes: LaneRig, size: Size): Promise<CaseResult[]> {
  const { rig, flotilla, peer, log } = systems;
  const { bodyBytes } = size;
  log(`  sending, ${bodyBytes} B`);
  const topic = { name: await rig.topic(`send-${bodyBytes}`), bodyBytes };
  const onLanes = { name: await lanes.rig.topic(`send-${bodyBytes}`), bodyBytes };
  const synced = { name: `${topic.name}-fsync`, bodyBytes };
  await peer.load.createTopic(topic.name);
  await peer.load.createTopic(synced.name, { fsync: true });
  const limits = { messages: size.turnMessages, ms: rig.measureMs };
  const turns = await inTurns(
    [
      theirs(systems, 'Kafka', () => peer.load.send(topic, limits)),
      ours(systems, 'sendAll', () => sendMessages(flotilla, topic, limits)),
      ours({ ...systems, ...lanes }, 'Raft on lanes', () => sendMessages(lanes.flotilla, onLanes, limits)),
      theirs(systems, 'Kafka with fsync', () => peer.load.send(synced, limits)),
    ],
    log,
  );
  for (const { name } of [topic, synced]) await peer.load.deleteTopic(name);
  return [
    ...compareRates(turns, size, [
      ['send-fsync', 'sendAll', 'Kafka with fsync', 1.2],
      ['send', 'sendAll', 'Kafka'],
      ['lanes-fsync', 'Raft on lanes', 'Kafka with fsync', 1.5],
      ['lanes', 'Raft on lanes', 'Kafka', 0.8],
    ]),
    compare(turns, {
      name: `kafka-cpu-${bodyBytes}`,
      own: 'sendAll',
      peer: 'Kafka',
      metric: 'servers us/msg',
    }),
  ];
}

function compareRates(turns: Turns, { bodyBytes }: Size, rows: readonly Row[]): CaseResult[] {
  return rows.map(([name, own, peer, ratioMin]) => {
    const pair = { name: `kafka-${name}-${bodyBytes}`, own, peer, metric: 'msg/s' };
    return compare(turns, ratioMin === undefined ? pair : { ...pair, goal: { ratioMin } });
  });
}

/** Kafka is paused during Flotilla's turns, because its idle JVMs would use up to 0.4 cores. */
function ours({ rig, peer }: Systems, name: string, work: () => Promise<Transfer>): Contender {
  const turn = (): Promise<Numbers> =>
    whilePaused(peer.servers, () => measureTransfer(rig.cluster.brokers, work));
  return { name, warmUpTurns: 3, turn };
}

/** A pause would cause an election in Flotilla, so its brokers keep running. A JVM's rate can level off briefly while it compiles. */
function theirs({ rig, peer }: Systems, name: string, work: () => Promise<Transfer>): Contender {
  const turn = (): Promise<Numbers> =>
    besideIdle(rig.cluster.brokers, () => measureTransfer(peer.servers, work));
  return { name, warmUpTurns: 6, turn };
}
