import test, { type ExecutionContext } from 'ava';
import { sessionField } from '../../../../src/model/mqtt/session-fields.ts';
import { FakeBroker, FakeClient } from './fake-client.ts';
import { FakeStore, turns } from './fake-store.ts';

async function drain(client: FakeClient): Promise<void> {
  for (let turn = 0; turn < 200; turn += 1) {
    await turns(1);
    client.read();
  }
}

/** Restores a session whose client has since received 40 messages, but no PUBREL. Then publishes 100 new messages. */
async function restored(t: ExecutionContext, qos: 1 | 2, staleIdsHex: string) {
  const [lost, store] = [new FakeStore(), new FakeStore()];
  const [original, broker] = [new FakeBroker(lost), new FakeBroker(store)];
  t.teardown(() => broker.subscribers.close());
  const client = new FakeClient('c').connect(original);
  await client.subscribe(['a'], { qos });
  const backup = { ...client.row, fields: [...client.row.fields] };
  for (let index = 0; index < 40; index += 1) lost.publish('a', { qos });
  await turns();
  client.read(Infinity, false);
  t.is(client.received.splice(0).length, 40);
  original.crash();
  backup.fields[sessionField.staleIds] = Buffer.from(staleIdsHex, 'hex');
  Object.assign(client.row, backup);
  client.connect(broker);
  for (let index = 0; index < 100; index += 1) store.publish('a', { qos });
  await turns();
  return { client, broker, offsets: store.log.map(({ offset }) => offset) };
}

test('S48 a subscriber that holds the packet ids of lost messages receives each new message once', async (t) => {
  const { client, broker, offsets } = await restored(t, 2, 'ffff');
  for (const packets of [0, 5, 32, 40, 3]) {
    client.read(packets);
    await turns();
    client.read(2, false);
    client.disconnect();
    client.connect(broker);
    await turns();
  }
  await drain(client);
  t.deepEqual(client.offsets, offsets);
  t.is(client.row.fields[sessionField.staleIds]?.readUInt16BE(), 0xffff - 100);
});

test('a restored session stops releasing packet ids after the last stale one', async (t) => {
  const { client, offsets } = await restored(t, 2, '0028');
  await drain(client);
  t.deepEqual(client.offsets, offsets);
  t.is(client.row.fields[sessionField.staleIds]?.length, 0);
});

test('a restored session without a QoS 2 subscription gets no PUBREL, and its packet ids stay stale', async (t) => {
  const { client, offsets } = await restored(t, 1, '0028');
  t.false(client.wire.some((packet) => 'pubrel' in packet));
  await drain(client);
  client.disconnect();
  t.deepEqual(client.offsets, offsets);
  t.is(client.row.fields[sessionField.staleIds]?.readUInt16BE(), 0xffff);
});
