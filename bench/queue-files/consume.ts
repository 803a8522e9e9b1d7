import { toError } from '../../src/errors/flotilla-error.ts';
import { median } from '../support/median.ts';
import { target, type Measurement } from '../support/result.ts';
import { SdkConsumer } from '../support/sdk-consumer.ts';
import { until } from '../support/until.ts';
import { busyTopic, type CappedCluster } from './capped-cluster.ts';

const rounds = 5;

/** Consumes two backlogs of the same size in turns. Both are in the page cache, and are larger than the broker's own caches. */
export async function measureConsuming(capped: CappedCluster): Promise<Measurement> {
  const bytes = capped.maxBytes / 2;
  await capped.createHeld(['in-files', 'in-log'], 8);
  const inFiles = await capped.fill('in-files', bytes);
  await capped.replaceLog();
  const inLog = await capped.fill('in-log', bytes);
  await capped.fill(busyTopic, bytes / 2);
  const address = await capped.leaderAddress();
  const consume = async (topic: string, messages: number, round: number): Promise<number> => {
    const startedAt = performance.now();
    using consumer = new SdkConsumer(address, { group: `${topic}-${round}`, topic });
    await until(
      `the backlog of ${topic}`,
      () => consumer.acknowledged >= messages || consumer.error !== undefined,
    );
    if (consumer.error !== undefined) throw toError(consumer.error);
    return (1000 * messages) / (performance.now() - startedAt);
  };
  const fileRates: number[] = [];
  const logRates: number[] = [];
  for (let round = 0; round <= rounds; round++) {
    fileRates.push(await consume('in-files', inFiles, round));
    logRates.push(await consume('in-log', inLog, round));
  }
  // The first round is the warm-up.
  const [files, log] = [median(fileRates.slice(1)), median(logRates.slice(1))];
  return {
    numbers: { 'msg/s from the log': log, 'msg/s from queue files': files },
    targets: [target('consume rate', '>= the rate from the log', files >= log)],
  };
}
