import { MessageStamp } from '../../chaos/client/messages.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import { Http2Sender } from '../support/http2-unary.ts';
import { closedLoad, fixedRate, percentiles } from '../support/load.ts';
import { median } from '../support/median.ts';
import { PackSender } from '../support/packs.ts';
import { target, type Measurement } from '../support/result.ts';
import {
  allocatedBytes,
  bodyBytes,
  busyTopic,
  mib,
  packsInFlight,
  type CappedCluster,
} from './capped-cluster.ts';

const rounds = 3;
const [heldTopic, droppedTopic] = ['held', 'dropped'];
const singlesPerSecond = 500;
/** The packs add 25 MiB/s, so that segments keep falling due while single sends are timed. */
const packsPerSecond = 100;

interface Turn {
  readonly rate: number;
  readonly packP99: number;
  readonly singleP99: number;
}

/** Sends every tenth pack to a second topic, which is alternately one whose messages are copied and one whose messages are deleted. */
export async function measureSendsWhileCopying(capped: CappedCluster): Promise<Measurement> {
  await capped.createHeld([heldTopic], 8);
  await capped.cluster.createTopic({ name: droppedTopic, queues: 8, unconsumed: 'drop' });
  await turn(capped, heldTopic);
  const plain: Turn[] = [];
  const copying: Turn[] = [];
  for (let round = 0; round < rounds; round++) {
    plain.push(await turn(capped, droppedTopic));
    copying.push(await turn(capped, heldTopic));
  }
  const of = (turns: readonly Turn[], field: keyof Turn): number => median(turns.map((one) => one[field]));
  const ratio = (field: keyof Turn): number => of(copying, field) / of(plain, field);
  const copied = allocatedBytes(paths.queueFiles(capped.broker.dataDir));
  if (copied === 0) throw new Error('no messages were copied into queue files');
  return {
    numbers: {
      'msg/s': of(plain, 'rate'),
      'msg/s copying': of(copying, 'rate'),
      'pack p99 ms': of(plain, 'packP99'),
      'pack p99 ms copying': of(copying, 'packP99'),
      'send p99 ms': of(plain, 'singleP99'),
      'send p99 ms copying': of(copying, 'singleP99'),
      'copied MiB': copied / mib,
    },
    targets: [
      target('send rate', '>= 0.85 x without copying', ratio('rate') >= 0.85),
      target('send p99', '<= 1.5 x without copying', ratio('singleP99') <= 1.5),
    ],
  };
}

async function turn(capped: CappedCluster, topic: string): Promise<Turn> {
  const address = await capped.leaderAddress();
  await using busy = await PackSender.connect(address, { topic: busyTopic, bodyBytes });
  await using tenth = await PackSender.connect(address, { topic, bodyBytes });
  using single = new Http2Sender(address, 'bench@queue-files');
  const stamp = new MessageStamp(busyTopic, bodyBytes);
  let packs = 0;
  const sendPack = (): Promise<number> => (++packs % 10 === 0 ? tenth : busy).sendPack();
  // Replace the previous turn's segments first, because they decide what retention copies.
  const previous = capped.segments.at(-1) ?? 0;
  for (let seconds = 0; capped.segments.includes(previous); seconds++) {
    if (seconds === 30) throw new Error('retention does not keep up with the sends');
    await closedLoad(packsInFlight, 1000, sendPack);
  }
  const ms = capped.measureMs / 2;
  const batched = await closedLoad(packsInFlight, ms, sendPack);
  const [singles, background] = await Promise.all([
    fixedRate(singlesPerSecond, ms, () => single.send(stamp.request([capped.ids.next()]))),
    fixedRate(packsPerSecond, ms, async () => (await sendPack()) > 0),
  ]);
  const failed = batched.failed + singles.failed + background.failed;
  if (failed > 0) throw new Error(`${failed} sends failed`);
  return { rate: batched.perSecond, packP99: batched.p99, singleP99: percentiles(singles.latency).p99 };
}
