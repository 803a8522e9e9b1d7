import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { checkedBlocks, QueueFileBuilder, recordsOf } from '../../src/commitlog/queue-files/file-format.ts';
import { queueFilePath, type QueueFile } from '../../src/commitlog/queue-files/queue-file.ts';
import { QueueFiles } from '../../src/commitlog/queue-files/queue-files.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { frameMessages, FrameSender } from '../support/frames.ts';
import { median } from '../support/median.ts';
import { target, type Measurement } from '../support/result.ts';
import type { CappedCluster } from './capped-cluster.ts';

const filesMin = 100_000;
/** The broker merges small files while it runs, so the first restart has some to spare. */
const messages = 1.1 * filesMin;
const restarts = 3;

/** Restarts a broker whose backlog is in a few queue files, and then with the same backlog split into one file per message. */
export async function measureRestart(capped: CappedCluster): Promise<Measurement> {
  await capped.createHeld(['held'], 64);
  {
    await using sender = new FrameSender(await capped.leaderAddress(), capped.ids, {
      topic: 'held',
      bodyBytes: 32,
    });
    for (let sent = 0; sent < messages; sent += frameMessages)
      if ((await sender.sendFrame()) === 0) throw new Error('the broker refused the backlog');
  }
  await capped.replaceLog();
  const { name, dataDir } = capped.broker;
  await capped.cluster.kill(name, 'SIGKILL');
  const fewMs = await medianRestartMs(capped);
  for (const file of await listFiles(dataDir)) split(dataDir, file);
  const manyMs = await medianRestartMs(capped);
  const files = (await listFiles(dataDir)).length;
  return {
    numbers: { 'ready ms': fewMs, 'ready ms with many files': manyMs, files },
    targets: [
      target('restart time', '<= 1 s longer', manyMs - fewMs <= 1000),
      target('valid run', '>= 100,000 queue files', files >= filesMin),
    ],
  };
}

/** The broker must be stopped, and is stopped again afterwards. */
async function medianRestartMs({ cluster, broker }: CappedCluster): Promise<number> {
  const times: number[] = [];
  while (times.length < restarts) {
    const startedAt = performance.now();
    cluster.restart(broker.name);
    await cluster.waitReady();
    times.push(performance.now() - startedAt);
    await cluster.kill(broker.name, 'SIGKILL');
  }
  return median(times);
}

async function listFiles(dir: string): Promise<QueueFile[]> {
  await using files = new QueueFiles({ disk: systemDisk, dir });
  return files.queues().flatMap(({ topic, queueId }) => files.list(topic, queueId));
}

function split(dir: string, whole: QueueFile): void {
  const path = queueFilePath(dir, whole);
  const records = checkedBlocks(whole, readFileSync(path)).flatMap((block) => recordsOf(block));
  rmSync(path);
  for (const { position, record } of records) {
    const builder = new QueueFileBuilder(whole);
    builder.add(position, record);
    const { file, parts } = builder.finish();
    writeFileSync(queueFilePath(dir, file), Buffer.concat(parts));
  }
}
