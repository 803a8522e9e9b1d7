import { randomBytes } from 'node:crypto';
import { MessageStamp } from '../../chaos/client/messages.ts';
import { connect } from '../../src/client/index.ts';
import { natsClient } from '../peers/nats-client.ts';
import { natsProgram } from '../peers/nats-program.ts';
import type { BenchCase } from '../support/case.ts';
import { compare } from '../support/comparison.ts';
import { Http2Sender } from '../support/http2-unary.ts';
import { inTurns, type Contender } from '../support/in-turns.ts';
import { startLaneRig } from '../support/lane-rig.ts';
import { closedLoad, fixedRate, percentiles } from '../support/load.ts';
import { measureTransfer, settle, type Servers } from '../support/servers.ts';

const bodyBytes = 1024;
const perSecond = 1000;
/** With few sends in flight, there are many Raft rounds, so the per-round code is optimized too. */
const warmUpInFlight = 2;

/** A client that sends single messages. */
interface Sender {
  readonly name: string;
  readonly servers: Servers;
  readonly warmUpMs: number;
  /** Resolves when the servers have acknowledged one message, and rejects if the send fails. */
  readonly send: () => Promise<unknown>;
}

/** Compares single sends with NATS JetStream. Both systems sync to disk, and each client is connected to its leader. */
export const nats: BenchCase = {
  name: 'nats',
  title: 'in turns with NATS JetStream, 3 replicas, fsync on every write (needs nats-server or Go)',
  onDemand: true,
  async run(rig, { log }) {
    log(`  ${(await natsProgram()).version}`);
    await using peer = await natsClient({ parent: rig.cluster.dataDir, fsync: true });
    await using flotilla = await connect({ addresses: rig.addresses.map(({ address }) => address) });
    using grpc = new Http2Sender(await rig.leaderAddress(), 'bench@nats');
    const topic = await rig.topic('nats');
    await using lanes = await startLaneRig(rig);
    const laneTopic = await lanes.rig.topic('nats');
    const sendOnLanes = (): Promise<unknown> => lanes.flotilla.send(laneTopic, body);
    const stamp = new MessageStamp(topic, bodyBytes);
    const body = randomBytes(bodyBytes);
    const sendGrpc = async (): Promise<void> => {
      if (!(await grpc.send(stamp.request([rig.ids.next()])))) throw new Error('a SendMessage call failed');
    };
    // The SDK's path needs the longest warm-up: the common warm-up has covered gRPC, and the NATS server has no JIT compiler.
    const senders: readonly Sender[] = [
      { name: 'SDK', servers: rig.cluster.brokers, warmUpMs: 10_000, send: () => flotilla.send(topic, body) },
      { name: 'NATS', servers: peer.servers, warmUpMs: 2000, send: () => peer.send(body) },
      { name: 'lanes', servers: lanes.rig.cluster.brokers, warmUpMs: 15_000, send: sendOnLanes },
      { name: 'gRPC', servers: rig.cluster.brokers, warmUpMs: 3000, send: sendGrpc },
    ];
    for (const { send, warmUpMs } of senders)
      await closedLoad(warmUpInFlight, warmUpMs, () => send().then(() => 1));
    const turnMs = rig.measureMs / 2;
    log('  one send in flight');
    const rates = await inTurns(
      senders.map((sender) => oneInFlight(sender, turnMs)),
      log,
    );
    log(`  latency at ${perSecond} msg/s`);
    const latencies = await inTurns(
      senders.map((sender) => latency(sender, turnMs)),
      log,
    );
    return ['SDK', 'lanes', 'gRPC'].flatMap((own) => {
      const pair = { own, peer: 'NATS' };
      const name = `nats-${own.toLowerCase()}`;
      return [
        compare(rates, {
          ...pair,
          name: `${name}-one`,
          metric: 'msg/s',
          goal: { ratioMin: own === 'lanes' ? 1.1 : 1 },
        }),
        compare(latencies, { ...pair, name: `${name}-p50`, metric: 'p50 ms', goal: { ratioMax: 1.3 } }),
        compare(latencies, { ...pair, name: `${name}-p99`, metric: 'p99 ms', goal: { below: 10 } }),
      ];
    });
  },
};

function oneInFlight({ name, servers, send }: Sender, ms: number): Contender {
  return {
    name,
    warmUpTurns: 3,
    turn: () =>
      measureTransfer(servers, async () => {
        const load = await closedLoad(1, ms, () => send().then(() => 1));
        return { messages: load.messages, ms: (1000 * load.messages) / load.perSecond };
      }),
  };
}

function latency({ name, servers, send }: Sender, ms: number): Contender {
  return {
    name,
    warmUpTurns: 0,
    async turn() {
      const load = await fixedRate(perSecond, ms, () => send().then(() => true));
      await settle(servers);
      const { p50, p99 } = percentiles(load.latency);
      return { 'p50 ms': p50, 'p99 ms': p99 };
    },
  };
}
