import { startInProcess } from '../support/in-process-cluster.ts';
import { within } from '../support/wait.ts';
import { statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import test from 'ava';
import { MessageStamp, messageIdOf } from '../../chaos/client/messages.ts';
import { MessagingClient } from '../../chaos/client/messaging-client.ts';
import { connect } from '../../src/client/index.ts';

test.serial(
  'a broker whose disk is above the soft limit refuses only messages, with DISK_FULL (S16)',
  async (t) => {
    t.timeout(300_000);
    const { bavail, blocks } = statfsSync(tmpdir());
    const used = Math.floor(100 * (1 - bavail / blocks));
    t.true(used >= 1, 'this test needs a disk that is not empty');
    const cluster = await startInProcess({
      brokers: 1,
      segmentBytes: 4 << 20,
      sets: ['commitLog.disk.softLimit=1%', 'commitLog.disk.hardLimit=99%'],
    });
    t.teardown(async () => cluster.stop());
    await cluster.createTopic({ name: 'orders', queues: 2 });
    const [broker] = cluster.brokers;
    using client = new MessagingClient(broker?.clientAddress ?? '', 'full');
    const stamp = new MessageStamp('orders', 100);
    await within(
      60_000,
      async () => {
        const end = await client.send(stamp.request([messageIdOf('m', 1)]), 5000);
        if (!('response' in end)) return false;
        t.not(end.response.status.code, 20_000);
        return /DISK_FULL/.test(end.response.status.message);
      },
      'the send is refused for the disk',
    );
    const metrics = await (await fetch(`http://${broker?.adminAddress ?? ''}/metrics`)).text();
    t.regex(metrics, /^flotilla_disk_full 1$/m);
    const [status] = await cluster.statuses();
    t.like(status, { role: 'leader', ready: true });
  },
);

test.serial(
  'a broker group whose disks are all at the hard limit can still delete a topic (S39)',
  async (t) => {
    t.timeout(300_000);
    const cluster = await startInProcess({
      brokers: 3,
      segmentBytes: 4 << 20,
      sets: ['commitLog.disk.softLimit=0%', 'commitLog.disk.hardLimit=1%'],
    });
    t.teardown(async () => cluster.stop());
    await cluster.createTopic({ name: 'orders', queues: 2 });
    await using flotilla = await connect({ addresses: cluster.namesrvAddresses });
    await flotilla.admin.deleteTopic('orders');
    const full = (await flotilla.admin.health()).find(({ what }) => what.includes('its disk is full'));
    t.regex(full?.next ?? '', /^delete other files from its volume/);
  },
);
