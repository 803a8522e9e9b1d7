import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { idBytes } from '../../chaos/client/messages.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { connect } from '../../src/client/connect/connect.ts';
import { partOfQueue } from '../../src/model/placement.ts';
import { flotilla } from '../cli/flotilla.ts';
import { eventually, within } from '../support/wait.ts';
import { buildFirstRelease, hasFirstRelease } from './first-release.ts';
import { Load } from './load.ts';
import { startSecondBrokerGroup } from './two-broker-groups.ts';

const topic = 'orders';
/** The cooldown after a topic moves. */
const cooldownTimeoutMs = 90_000;
const pauseMs = 2_000;

/** A shallow clone has no first release. */
(hasFirstRelease() ? test.serial : test.skip)(
  'a cluster of the first release is upgraded, shares a topic with a second broker group, and takes it back',
  async (t) => {
    t.timeout(480_000);
    const program = buildFirstRelease();
    const cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 4 << 20, program });
    t.teardown(async () => cluster.stop());
    await cluster.createTopic({ name: topic, queues: 2 });
    const load = Load.start(t, topic, cluster);
    await load.more(100);

    // The commands of docs/operations/upgrade.md and docs/multi-group-topics.md, in their order.
    const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
    const must = async (command: string): Promise<string> => {
      const { code, stdout, stderr } = await flotilla(command.split(' '), env);
      t.is(code, 0, `${command}: ${stderr}`);
      return stdout;
    };
    for (const { name } of [...cluster.namesrvs, ...cluster.brokers]) {
      await cluster.kill(name, 'SIGTERM');
      cluster.restart(name);
      await cluster.waitReady({ name });
      await must('cluster health --wait 60s');
    }
    await must('cluster finalize-upgrade --yes');

    const other = await startSecondBrokerGroup(t, cluster);
    await must('cluster health --wait 60s');
    await load.during(() => must('cluster balance'));
    await load.more(100);

    await using client = await connect({ addresses: cluster.namesrvAddresses });
    const isCooldownOver = async (): Promise<boolean> =>
      (await client.admin.topic(topic)).config.placement?.formerOwners.length === 0;
    await eventually(cooldownTimeoutMs, isCooldownOver, 'the cooldown ends');
    await load.more(100);
    const giveBack = async (): Promise<boolean> => {
      const { code } = await flotilla(['topic', 'update', topic, '--spread', 'g0'], env);
      if (code !== 0) await sleep(pauseMs);
      return code === 0;
    };
    await within(cooldownTimeoutMs, giveBack, 'the second broker group gets no more of it');
    await load.more(100);
    await load.stop();

    const parts = new Map<string, number>();
    let stored = 0;
    for await (const { value, queueId } of client.reader(topic)) {
      parts.set(value.subarray(0, idBytes).toString(), partOfQueue(queueId));
      stored += 1;
    }
    const acked = [...load.acked];
    t.deepEqual(load.failed, []);
    t.deepEqual(
      acked.filter((id) => !parts.has(id)),
      [],
      'nothing is lost',
    );
    t.is(stored, parts.size, 'nothing is stored twice');
    t.true([...parts.values()].includes(1), 'the second broker group had a share');
    t.true(
      acked.slice(-50).every((id) => parts.get(id) === 0),
      'and has none now',
    );
    await other.close();
  },
);
