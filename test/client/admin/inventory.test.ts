import test from 'ava';
import { heartbeat, unregisterClient } from '../../../src/classic-client/requests/membership.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { listClients } from '../../../src/client/admin/connected-clients.ts';
import { connect, type Flotilla } from '../../../src/client/index.ts';
import { classicIdentity } from '../../../src/fronts/remoting/client-identity.ts';
import { registryLimits } from '../../../src/gateway/clients/client-registry.ts';
import { GrpcServer } from '../../../src/net/grpc-server.ts';
import { sdkVersion } from '../../../src/proto/sdk-version.ts';
import { secretKey, startBroker } from '../../fronts/remoting/support.ts';
import { freePort } from '../../support/free-port.ts';
import { within } from '../../support/wait.ts';

const { flotilla, address, peer } = await startBroker({ isSecure: true });
const { admin } = flotilla;

/** Connects as a new user who has one right on one topic. */
async function userWith(name: string, action: 'pub' | 'admin', topic: string): Promise<Flotilla> {
  await admin.users.set({ name, secretKey });
  const rule = { effect: 'allow', resource: 'topic', match: 'exact', name: topic } as const;
  await admin.users.setRule(name, { ...rule, actions: [action] });
  return connect({ addresses: address, credentials: { accessKey: name, secretKey } });
}

test('SDK producers and consumers are listed until they close', async (t) => {
  await admin.createTopic({ name: 'sdk' });
  const app = await connect({ addresses: address, credentials: { accessKey: 'root', secretKey } });
  await app.send('sdk', 'one');
  for await (const message of app.consumer('sdk', { group: 'billing' })) {
    const { clients, missing } = await admin.clients({ topic: 'sdk' });
    const sdk = { protocol: 'flotilla', library: 'Flotilla SDK', version: sdkVersion, user: 'root' };
    t.like(clients, [
      { ...sdk, produces: ['sdk'] },
      { ...sdk, consumes: [{ topic: 'sdk', group: 'billing' }] },
    ]);
    t.regex(clients[0]?.connections[0]?.address ?? '', /^127\.0\.0\.1:\d+$/);
    t.deepEqual(missing, []);
    t.is((await admin.clients({ group: 'billing' })).clients.length, 1);
    await message.ack();
    break;
  }
  await app.close();
  await within(
    20_000,
    async () => (await admin.clients({ topic: 'sdk' })).clients.length === 0,
    'no clients',
  );
});

test('a classic client is listed with its current subscriptions until it disconnects', async (t) => {
  await admin.createTopic({ name: 'classic' });
  const { call, client } = peer();
  await call(sendMessage({ producerGroup: 'p', topic: 'classic', queueId: 0 }, { body: Buffer.from('x') }));
  await call(heartbeat('app@1', { consumers: [{ groupName: 'cg', subscriptions: [{ topic: 'classic' }] }] }));
  t.like((await admin.clients({ group: 'cg' })).clients, [
    { id: 'app@1', protocol: 'classic', user: 'root', produces: ['classic'] },
  ]);
  await call(unregisterClient('app@1', { consumerGroup: 'cg' }));
  t.deepEqual((await admin.clients({ group: 'cg' })).clients, []);
  client.close();
  const isGone = async (): Promise<boolean> =>
    (await admin.clients({ topic: 'classic' })).clients.length === 0;
  await within(20_000, isGone, 'no clients');
});

test.serial('a filtered list is incomplete if a client has topics that were not recorded', async (t) => {
  const { call, client } = peer();
  const subscriptions = Array.from({ length: registryLimits.topicsPerRecord + 1 }, (_, at) => ({
    topic: `wide-${at}`,
  }));
  await using bystander = await userWith('bystander', 'pub', 'wide-1000');
  await using owner = await userWith('wide-owner', 'admin', 'wide-1000');
  const subscribe = (from: number, to: number) => ({
    groupName: `wide-${from}`,
    subscriptions: subscriptions.slice(from, to),
  });
  await call(heartbeat('wide@1', { consumers: [subscribe(0, 500), subscribe(500, 1001)] }));
  t.like(await admin.clients({ topic: 'wide-0' }), {
    clients: [{ consumesMore: true, producesMore: false }],
    missing: [],
  });
  for (const viewer of [admin, owner.admin])
    t.like(await viewer.clients({ topic: 'wide-1000' }), {
      clients: { length: 0 },
      missing: [{ code: 'LIMIT_EXCEEDED' }],
    });
  t.deepEqual(await bystander.admin.clients({ topic: 'wide-1000' }), { clients: [], missing: [] });
  t.deepEqual((await admin.clients()).missing, []);
  await call(heartbeat('wide@1', { consumers: [subscribe(500, 1001)] }));
  t.deepEqual((await admin.clients({ topic: 'wide-0' })).missing, []);
  client.close();
  await within(20_000, async () => (await admin.clients()).clients.length === 0, 'no clients');
});

test.serial('a reader is no longer listed once its connection has closed', async (t) => {
  await admin.createTopic({ name: 'read' });
  await flotilla.send('read', 'x');
  const app = await connect({ addresses: address, credentials: { accessKey: 'root', secretKey } });
  const readers = async (): Promise<number> =>
    (await admin.clients({ topic: 'read' })).clients.filter(({ consumes }) => consumes.length > 0).length;
  for await (const _ of app.reader('read')) t.is(await readers(), 1);
  await app.close();
  await within(
    registryLimits.idleMs * 0.8,
    async () => (await readers()) === 0,
    'the record is removed before it expires',
  );
});

test('the version numbers of classic Java clients are shown as releases', (t) => {
  const client = { clientId: 'c', address };
  t.deepEqual(
    [213, 409, 478, 513].map((version) => classicIdentity({ language: 'JAVA', version }, client).version),
    ['4.0.0', '4.9.8', '5.3.3-SNAPSHOT', '5.5.0'],
  );
  t.is(classicIdentity({ language: 'GO', version: 317 }, client).version, 'protocol 317');
});

test('users see only the clients, sizes and configuration that their rights allow', async (t) => {
  for (const name of ['open', 'private']) await admin.createTopic({ name });
  await using sender = await userWith('sender', 'pub', 'open');
  await using owner = await userWith('owner', 'admin', 'open');
  await sender.send('open', 'x');
  for (const topic of ['open', 'private']) await flotilla.send(topic, 'x');
  const seenBy = async (user: Flotilla): Promise<readonly string[]> =>
    (await user.admin.clients()).clients.map((one) => `${one.user} ${one.produces.join()}`).toSorted();
  t.deepEqual(await seenBy(sender), ['sender open']);
  t.deepEqual(await seenBy(owner), ['root open', 'sender open']);
  t.deepEqual(
    (await sender.admin.topicSizes()).topics.map(({ name }) => name),
    ['open'],
  );
  await t.throwsAsync(sender.admin.topicSizes('private'), { code: 'FORBIDDEN' });
  await t.throwsAsync(owner.admin.brokerConfigs(), { code: 'FORBIDDEN' });
  const configs = JSON.stringify(await admin.brokerConfigs());
  t.regex(configs, /"auth.adminFile","value":"[^"]*admin\.key"/);
});

test('a size counts each pack once, and starts at zero when the topic is recreated', async (t) => {
  await admin.createTopic({ name: 'sized' });
  await Promise.all(Array.from({ length: 1000 }, () => flotilla.send('sized', Buffer.alloc(1000, 'x'))));
  const [{ messages, bytes = 0 } = {}] = (await admin.topicSizes('sized')).topics;
  t.is(messages, 1000);
  t.true(bytes > 1_000_000 && bytes < 1_300_000, `${bytes} bytes`);
  await admin.deleteTopic('sized');
  await t.throwsAsync(admin.topicSizes('sized'), { code: 'TOPIC_NOT_FOUND' });
  await admin.createTopic({ name: 'sized' });
  t.like((await admin.topicSizes('sized')).topics, [{ messages: 0, bytes: 0 }]);
  await t.throwsAsync(admin.clients({ topic: '' }), { code: 'INVALID_ARGUMENT' });
});

test('an incomplete list names an unresponsive gateway worker as its cause', async (t) => {
  using client = new AdminClient({ addresses: [address] });
  const response = { records: [], nameServers: [], isTruncated: true, hasUnresponsiveWorker: true };
  const stalled = Object.assign(client, { call: () => Promise.resolve(response) });
  const brokers = [{ name: 'a', clientAddress: address, peerAddress: '', live: true }];
  const group = { name: 'g0', term: 1, leader: 'a', brokers, topics: new Map() };
  const { missing } = await listClients([group], (_, query) => query(stalled), {});
  t.deepEqual(missing, [
    { name: 'a', code: 'UNREACHABLE', reason: 'has a gateway worker that did not respond' },
  ]);
});

test('a broker that lacks the request is reported as too old', async (t) => {
  const clientAddress = `127.0.0.1:${await freePort()}`;
  await using _server = await GrpcServer.listen(clientAddress, []);
  using client = new AdminClient({ addresses: [clientAddress] });
  const brokers = [{ name: 'old', clientAddress, peerAddress: '', live: true }];
  const group = { name: 'g0', term: 1, leader: 'old', brokers, topics: new Map() };
  const { missing } = await listClients([group], (_, query) => query(client), {});
  t.like(missing, [{ name: 'old', code: 'UNSUPPORTED' }]);
});
