import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../src/client/index.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import { target, type Measurement } from '../support/result.ts';
import { until } from '../support/until.ts';
import { allocatedBytes, bodyBytes, busyTopic, mib, type CappedCluster } from './capped-cluster.ts';

const readers = 1000;
const rounds = 10;
const settleMs = 5000;

/** Sends ten times `maxBytes`, and one message to every forgotten reader's topic in each of the ten rounds. */
export async function measureDisk(capped: CappedCluster): Promise<Measurement> {
  const topics = Array.from({ length: readers }, (_, n) => `quiet-${n}`);
  await capped.createHeld(topics, 1);
  await using flotilla = await connect({ addresses: await capped.leaderAddress() });
  const { dataDir } = capped.broker;
  let peakLog = 0;
  for (let round = 0; round < rounds; round++) {
    await Promise.all(topics.map((topic) => flotilla.send(topic, Buffer.alloc(bodyBytes))));
    await capped.fill(busyTopic, capped.maxBytes);
    peakLog = Math.max(peakLog, allocatedBytes(paths.segments(dataDir)));
  }
  await until('retention to finish', async () => {
    const [oldest] = capped.segments;
    await sleep(settleMs);
    return capped.segments[0] === oldest;
  });
  const segment = Math.max(...capped.segments.map((base) => allocatedBytes(paths.segment(dataDir, base))));
  const backlog = readers * rounds * bodyBytes;
  const limit = capped.maxBytes + 2 * segment + backlog;
  const [log, files] = [allocatedBytes(paths.segments(dataDir)), allocatedBytes(paths.queueFiles(dataDir))];
  const total = allocatedBytes(dataDir) - allocatedBytes(join(dataDir, 'ballast'));
  return {
    numbers: {
      'maxBytes MiB': capped.maxBytes / mib,
      'segment MiB': segment / mib,
      'limit MiB': limit / mib,
      'log MiB': log / mib,
      'queue files MiB': files / mib,
      'indexes and state MiB': (total - log - files) / mib,
      'peak log MiB': peakLog / mib,
    },
    targets: [
      target('log and files', '<= maxBytes + 2 segments + backlog', log + files <= limit),
      target('with indexes', '<= maxBytes + 2 segments + backlog', total <= limit),
    ],
  };
}
