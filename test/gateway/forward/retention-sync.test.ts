import test from 'ava';
import { changeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { defaultGroupSettings } from '../../../src/model/groups.ts';
import { BrokerGroups } from './broker-groups.ts';
import { within } from './harness.ts';

test('a broker group gets settings with a retention only once its data format can store them', async (t) => {
  const first = await BrokerGroups.open(t, 'g0');
  const kept = { ...defaultGroupSettings, deadLetterRetentionMs: Infinity };
  const change = { kind: 'set', group: 'billing', settings: kept } as const;
  await first.complete(first.gateway(t).router.call(changeGroup, change, within(20_000)));
  const groups = await first.with(t, 'g1');
  const joining = groups.world('g1');
  joining.format = dataFormats.retention - 1;
  await groups.catchUp(t, 'g1');
  t.is(joining.store.state.groups.configured.size, 0);
  joining.format = dataFormats.retention;
  for (const name of ['g0', 'g1']) {
    await groups.catchUp(t, name);
    t.deepEqual(groups.world(name).store.state.groups.settings('billing'), kept);
  }
});
