import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { freePort } from '../../support/free-port.ts';

test('a call that has no dry run refuses one, and does not make the change', async (t) => {
  await using flotilla = await connect({ addresses: `127.0.0.1:${await freePort()}`, wait: false });
  const { admin } = flotilla;
  const dry = { dryRun: true, timeoutMs: 100 };
  const calls = [
    () => admin.deleteTopic('orders', dry),
    () => admin.createTopic({ name: 'orders', ...dry }),
    () => admin.updateTopic({ name: 'orders', queues: 16, ...dry }),
    () => admin.updateGroup({ name: 'billing', ...dry }),
    () => admin.members.remove('broker-1', { brokerGroup: 'g0', ...dry }),
    () => admin.resetGroup({ group: 'billing', topic: 'orders', to: 'latest' }, dry),
  ];
  for (const call of calls)
    await t.throwsAsync(call, { code: 'INVALID_ARGUMENT', message: /dryRun/ }, String(call));
});
