import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { topicMessage } from '../../../src/proto/admin-wire.ts';
import { ScaledClock } from '../../support/scaled-clock.ts';
import { startGateway } from '../harness.ts';

test('no topic becomes MIXED while any broker group uses an older data format', async (t) => {
  await using gateway = await startGateway({ clock: new ScaledClock(20) });
  const { backend } = gateway;
  backend.addTopic('orders');
  const { view } = backend;
  const groups = view.groups.flatMap((group) => [
    { ...group, format: dataFormats.classic },
    { ...group, name: 'old', topics: new Map(), format: dataFormats.growth },
  ]);
  Object.defineProperty(backend, 'view', { value: { ...view, groups } });
  await using flotilla = await connect({ addresses: gateway.address });
  const refusal = { code: 'CHANGE_PENDING', message: /finalize-upgrade --group old/ };
  const limits = { timeoutMs: 60_000 };
  await Promise.all([
    t.throwsAsync(flotilla.admin.createTopic({ name: 'new', type: 'MIXED' }, limits), refusal),
    t.throwsAsync(flotilla.admin.updateTopic({ name: 'orders', type: 'MIXED' }, limits), refusal),
  ]);
});

test('a response reports a MIXED topic with a type that older clients know', (t) => {
  const message = topicMessage({ name: 'all', type: 'MIXED', queues: 1, permission: 'READ_WRITE' });
  t.like(message, { type: 'NORMAL', mixed: true });
});
