import { paths } from '../../src/commitlog/format/paths.ts';
import { toError } from '../../src/errors/flotilla-error.ts';
import { allocatedBytes, mib } from '../queue-files/capped-cluster.ts';
import { median } from '../support/median.ts';
import { target, type Measurement } from '../support/result.ts';
import { SdkConsumer } from '../support/sdk-consumer.ts';
import { until } from '../support/until.ts';
import { type ArchiveContext, ArchiveRig, untilLeader } from './archive-rig.ts';

const topic = 'archived';
/** Four times the broker's cache of archived messages, so that every round downloads the backlog. */
const backlogBytes = 256 * mib;
const rounds = 3;

/** Consumes a backlog that exists only in the archive, with a new consumer group in each round. */
export async function measureBacklog(context: ArchiveContext): Promise<Measurement> {
  await using rig = await ArchiveRig.start(context, { keepsLog: false });
  await using capped = await rig.startCluster({ brokers: 1, maxBytes: 128 * mib });
  await capped.createHeld([topic], 8);
  const messages = await capped.fill(topic, backlogBytes);
  await capped.replaceLog();
  const localBytes = (): number => allocatedBytes(paths.queueFiles(capped.broker.dataDir));
  await untilLeader(
    capped,
    'the backlog to leave the disk',
    ({ bytes }) => bytes >= backlogBytes && localBytes() < mib,
  );

  const address = await capped.leaderAddress();
  const rates: number[] = [];
  const firstMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const startedAt = performance.now();
    using consumer = new SdkConsumer(address, { group: `round-${round}`, topic });
    const msUntil = async (count: number): Promise<number> => {
      await until(
        'the archived backlog',
        () => consumer.acknowledged >= count || consumer.error !== undefined,
      );
      if (consumer.error !== undefined) throw toError(consumer.error);
      return performance.now() - startedAt;
    };
    firstMs.push(await msUntil(1));
    rates.push((1000 * messages) / (await msUntil(messages)));
  }
  const [rate, first] = [median(rates), Math.max(...firstMs)];
  return {
    numbers: { 'msg/s': rate, 'slowest first message ms': first },
    targets: [
      target('consume rate', '>= 50,000 msg/s', rate >= 50_000),
      target('first message', '<= 1 s', first <= 1000),
    ],
  };
}
