import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { connect } from '../../src/client/index.ts';
import { bodyBytes, busyTopic, type CappedCluster, mib } from '../queue-files/capped-cluster.ts';
import { target, type Measurement } from '../support/result.ts';
import { type ArchiveContext, ArchiveRig, killAll, untilArchived } from './archive-rig.ts';
import { sendSingles, singlesPerSecond } from './single-sends.ts';

const restoredBytes = 1024 * mib;
/** Retention deletes nothing below this size. */
const maxBytes = 4 * restoredBytes;
/** The loss depends on the time since the last upload, so the rounds end at different points of the one-second interval. */
const extraMsByRound = [300, 600, 900];

/** Kills all brokers under load, deletes their data, and counts the acknowledged messages that a restore lacks. */
export async function measureLoss(context: ArchiveContext): Promise<Measurement> {
  const losses: number[] = [];
  for (const extraMs of extraMsByRound) {
    await using rig = await ArchiveRig.start(context, { keepsLog: true });
    let sent: number;
    {
      await using capped = await rig.startCluster({ brokers: 3, maxBytes });
      await untilArchived(capped);
      ({ sent } = await sendSingles(capped, context.measureMs + extraMs));
      await killAll(capped);
    }
    await rig.restore();
    await using restored = await rig.startCluster({ brokers: 1, maxBytes });
    losses.push(sent - (await storedMessages(restored)));
    context.log(`    lost ${losses.at(-1)} of ${sent} messages`);
  }
  const seconds = Math.max(...losses) / singlesPerSecond;
  return {
    numbers: { 'most messages lost': Math.max(...losses), 'seconds lost': seconds },
    targets: [target('loss', '<= 2 s of messages', seconds <= 2)],
  };
}

/** Measures from the start of the command until the restored broker, which must rebuild its ConsumeQueues, finds the last message by id. */
export async function measureRestore(context: ArchiveContext): Promise<Measurement> {
  await using rig = await ArchiveRig.start(context, { keepsLog: true });
  let messages: number;
  let lastId: string;
  {
    await using capped = await rig.startCluster({ brokers: 1, maxBytes });
    messages = (await capped.fill(busyTopic, restoredBytes)) + 1;
    await using flotilla = await connect({ addresses: await capped.leaderAddress() });
    lastId = (await flotilla.send(busyTopic, Buffer.alloc(bodyBytes))).messageId;
    await untilArchived(capped);
    await killAll(capped);
  }
  const startedAt = performance.now();
  await rig.restore();
  const commandMs = performance.now() - startedAt;
  await using restored = await rig.startCluster({ brokers: 1, maxBytes });
  await using flotilla = await connect({ addresses: await restored.leaderAddress() });
  await flotilla.admin.message(lastId);
  const ms = performance.now() - startedAt;
  if ((await storedMessages(restored)) !== messages) throw new Error('the restore lacks messages');
  const rate = (messages * bodyBytes) / mib / (ms / 1000);
  return {
    numbers: { 'MiB/s': rate, 'command ms': commandMs, 'broker ms': ms - commandMs },
    targets: [target('restore rate', '>= 100 MiB/s', rate >= 100)],
  };
}

async function storedMessages(capped: CappedCluster): Promise<number> {
  using admin = new AdminClient({ addresses: [await capped.leaderAddress()] });
  const { queues } = await admin.describeTopic(busyTopic);
  return queues.reduce((sum, { minOffset, maxOffset }) => sum + maxOffset - minOffset, 0);
}
