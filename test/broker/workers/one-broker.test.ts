import test from 'ava';
import { getBrokerConfig, getRuntimeInfo } from '../../../src/classic-client/requests/admin.ts';
import { queryOffset, updateOffset } from '../../../src/classic-client/requests/consume.ts';
import { heartbeat } from '../../../src/classic-client/requests/membership.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { requestCodes } from '../../../src/proto/remoting/codes.ts';
import { startBroker } from '../../fronts/remoting/support.ts';

const { address, flotilla, peer } = await startBroker({ sets: ['gateway.workers=2'] });
const admin = new AdminClient({ addresses: [address], timeoutMs: 30_000 });
test.after.always(() => admin[Symbol.dispose]());

const queue = { topic: 'ready', queueId: 0, producerGroup: 'p' };
const ids = ['a', 'b', 'c', 'd'];
/** Each new connection goes to the worker with the fewest, so these clients are spread over both. */
const peers = ids.map((id) => ({ id, ...peer() }));

test.before(async () => {
  for (const { id, call } of peers) {
    await call(heartbeat(id, {}));
    await call(sendMessage(queue, { body: Buffer.from(id) }));
  }
});

test.serial("a worker reports the core's status with the busy clients of all workers", async (t) => {
  const { name, role, clients } = await admin.brokerStatus();
  t.deepEqual([name, role, clients?.count, clients?.ids.toSorted()], ['a', 'leader', ids.length, ids]);
});

test.serial("a worker serves the core's members, log, sizes, history and statistics", async (t) => {
  t.like(await admin.groupMembers('g0'), { members: [{ name: 'a' }] });
  await t.throwsAsync(admin.removeMember('g0', 'nobody', { force: false }), { code: 'MEMBER_NOT_FOUND' });
  const { endIndex } = await admin.logExtent('g0');
  t.true((await admin.readLog('g0', { of: 'log', index: endIndex, bytes: 1024 })).length > 0);
  await t.throwsAsync(admin.readLog('g0', { of: 'log', index: endIndex + 1000, bytes: 1024 }), {
    code: 'INVALID_ARGUMENT',
  });
  t.regex(JSON.stringify(await admin.call('BrokerConfig', {})), /"gateway.workers"[^}]*"value":"2"/);
  t.like(await flotilla.admin.topicSizes(), { topics: [{ name: 'ready' }] });
  t.like(await admin.call('History', { topic: 'ready' }), { broker: 'a', isKnown: true });
  t.is((await peer().call(getRuntimeInfo())).get('msgPutTotalTodayNow'), String(ids.length));
  t.is((await peer().call(getBrokerConfig())).get('brokerRole'), 'SYNC_MASTER');
});

test.serial('every connection reads the offset that another has just committed one-way', async (t) => {
  for (const [offset, writer] of peers.entries()) {
    await writer.oneWay(updateOffset('g', queue, offset + 1));
    // The response proves that the writer's worker has queued the commit.
    await writer.call(getBrokerConfig());
    t.is(await peers[(offset + 1) % peers.length]?.call(queryOffset('g', queue)), offset + 1);
  }
});

test.serial('the clients of all workers are listed, and can be disconnected', async (t) => {
  const { clients } = await flotilla.admin.clients();
  t.deepEqual(clients.map(({ id }) => id).toSorted(), ids);
  for (const connection of clients.flatMap(({ connections }) => connections))
    t.true(await flotilla.admin.disconnect(connection));
});

test.serial("a reply reaches the requester's newest connection from every worker", async (t) => {
  const recipients: string[] = [];
  const connections = ['oldest', 'older', 'old', 'newest'].map((name) =>
    peer({
      onRequest({ code }) {
        if (code === requestCodes.pushReplyMessageToClient) recipients.push(name);
        return { code: 0 };
      },
    }),
  );
  for (const { call } of connections) await call(heartbeat('requester', {}));
  const properties = Object.entries({ REPLY_TO_CLIENT: 'requester', CORRELATION_ID: '1' });
  const reply = sendMessage({ ...queue, topic: 'test_REPLY_TOPIC' }, { body: Buffer.from('!'), properties });
  for (const { call } of connections) await call({ ...reply, code: requestCodes.sendReplyMessageV2 });
  t.deepEqual(recipients, ['newest', 'newest', 'newest', 'newest']);
});
