import { join } from 'node:path';
import { bodyBytes, busyTopic, CappedCluster, mib, packsInFlight } from '../queue-files/capped-cluster.ts';
import { inTurns } from '../support/in-turns.ts';
import { closedLoad } from '../support/load.ts';
import { median } from '../support/median.ts';
import { PackSender } from '../support/packs.ts';
import { target, type Measurement, type Numbers } from '../support/result.ts';
import { type ArchiveContext, ArchiveRig, untilArchived, untilLeader } from './archive-rig.ts';
import { sendSingles } from './single-sends.ts';

const size = { brokers: 3, maxBytes: 256 * mib } as const;

/** Compares two clusters in turns, of which one has an archive: first with batched sends, and then with single sends while the store is down. */
export async function measureSends(context: ArchiveContext): Promise<Measurement> {
  const { measureMs, log } = context;
  await using rig = await ArchiveRig.start(context, { keepsLog: false });
  await using plain = await CappedCluster.start({
    ...context,
    ...size,
    dataDir: join(context.dataDir, 'plain'),
  });
  await using archived = await rig.startCluster(size);
  const compare = async (
    turn: (capped: CappedCluster) => Promise<Numbers>,
  ): Promise<(name: string, figure: string) => number> => {
    const contenders = Object.entries({ plain, archived }).map(([name, capped]) => ({
      name,
      warmUpTurns: 2,
      turn: () => turn(capped),
    }));
    const turns = await inTurns(contenders, log);
    return (name, figure) => median((turns.get(name) ?? []).map((numbers) => numbers[figure] ?? Number.NaN));
  };

  await untilArchived(archived);
  const batched = await compare(async (capped) => {
    await using sender = await PackSender.connect(await capped.leaderAddress(), {
      topic: busyTopic,
      bodyBytes,
    });
    const { perSecond, failed } = await closedLoad(packsInFlight, measureMs, () => sender.sendPack());
    if (failed > 0) throw new Error(`${failed} sends failed`);
    const endedAt = performance.now();
    if (capped === archived) await untilArchived(archived);
    return { 'batched msg/s': perSecond, 'catch-up ms': performance.now() - endedAt };
  });

  await rig.stopServer();
  await sendSingles(archived, 100);
  await untilLeader(archived, 'the leader to notice the outage', (_, { problems }) => problems.length > 0);
  const singles = await compare(async (capped) => ({ 'p99 ms': (await sendSingles(capped, measureMs)).p99 }));

  const [rate, rateArchived] = [batched('plain', 'batched msg/s'), batched('archived', 'batched msg/s')];
  const [p99, p99Down] = [singles('plain', 'p99 ms'), singles('archived', 'p99 ms')];
  return {
    numbers: {
      'msg/s': rate,
      'msg/s archiving': rateArchived,
      'catch-up ms': batched('archived', 'catch-up ms'),
      'send p99 ms': p99,
      'send p99 ms, store down': p99Down,
    },
    targets: [
      target('send rate', '>= 0.85 x without an archive', rateArchived >= 0.85 * rate),
      target('send p99', '<= 1.2 x without an archive', p99Down <= 1.2 * p99),
    ],
  };
}
