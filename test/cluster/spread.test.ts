import test, { type ExecutionContext } from 'ava';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import type { Flotilla } from '../../src/client/connect/flotilla.ts';
import { within } from '../support/wait.ts';
import { sendDuringChange, stored } from './send-during-change.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

const burstSize = 10;
const timeoutMs = 60_000;

interface Started {
  readonly cluster: LocalCluster;
  readonly flotilla: Flotilla;
  /** Leader of the only broker group that has the topic `clicks`. */
  readonly home: string;
}

/** Two broker groups of one broker each. */
async function start(t: ExecutionContext, processes: readonly string[] = []): Promise<Started> {
  const { cluster, flotilla } = await startTwoBrokerGroups(t, { processes });
  const { admin } = flotilla;
  t.is((await admin.createTopic({ name: 'clicks', queues: 2 })).placement, undefined);
  let home = '';
  const hasHome = async (): Promise<boolean> => {
    const { groups } = await admin.cluster();
    home = groups.find(({ topics }) => topics.has('clicks'))?.leader ?? '';
    return home !== '';
  };
  await within(60_000, hasHome, 'a broker group has the topic');
  return { cluster, flotilla, home };
}

test.serial('the unmodified client notices nothing while its topic is spread', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await start(t);
  const { parts } = await sendDuringChange(t, { cluster, flotilla }, () =>
    flotilla.admin.spreadTopic({ name: 'clicks', brokerGroups: 'all' }),
  );
  t.deepEqual(parts, [0, 1]);
});

test.serial(
  'a topic is spread though the leader of its home is killed: each message is stored once',
  async (t) => {
    t.timeout(300_000);
    const { flotilla, cluster, home } = await start(t, ['broker-0', 'broker-1']);
    const texts = Array.from({ length: 300 }, (_, at) => `message ${at}`);
    for (let from = 0; from < texts.length; from += burstSize) {
      const sending = texts
        .slice(from, from + burstSize)
        .map((text) => flotilla.send('clicks', text, { timeoutMs }));
      if (from === 5 * burstSize) {
        const [balanced] = await flotilla.admin.balance();
        t.is(balanced?.topic, 'clicks');
        t.is(balanced?.after.length, 2);
        await cluster.kill(home);
        cluster.restart(home);
      }
      await Promise.all(sending);
    }
    t.deepEqual(await stored(flotilla), { texts: texts.toSorted(), parts: [0, 1] });
  },
);
