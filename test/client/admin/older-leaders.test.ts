import test from 'ava';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { lagCauses, stallsUnknown } from '../../../src/client/admin/lag-causes.ts';
import { done } from '../../../src/errors/outcome.ts';
import { describeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { defaultGroupSettings, type GroupStatus } from '../../../src/model/groups.ts';
import { startGateway } from '../../gateway/harness.ts';

const older: GroupStatus = {
  group: 'billing',
  settings: defaultGroupSettings,
  queues: [{ topic: 'orders', queueId: 0, committedOffset: 0, maxOffset: 900, lag: 900, leased: 10 }],
  subscriptions: [{ topic: 'orders', filter: 'tag *', clientId: 'c1' }],
};
const newer: GroupStatus = { ...older, stalls: [] };

test('a diagnosis says so if an older leader does not report failing messages', async (t) => {
  await using gateway = await startGateway();
  using admin = new AdminClient({ addresses: [gateway.address] });
  const diagnosisOf = async (...leaders: GroupStatus[]): Promise<string | undefined> => {
    const { route } = describeGroup;
    const joined = route.to === 'all' ? route.join(leaders, 'billing') : done(newer);
    gateway.backend.describeGroup = () => Promise.resolve(joined);
    return lagCauses(await admin.describeGroup('billing'), () => ({ inRate: 0, outRate: 0 }))[0]?.what;
  };
  t.true((await diagnosisOf(newer, older))?.includes(stallsUnknown));
  t.false((await diagnosisOf(newer, newer))?.includes(stallsUnknown));
});
