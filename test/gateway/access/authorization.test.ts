import type { Metadata } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { ProduceStream } from '../../../src/client/wire/produce/produce-stream.ts';
import { plainDialer, signingDialer } from '../../../src/net/dialer.ts';
import { signedHeaders } from '../../../src/net/signature.ts';
import { message } from '../../support/messages.ts';
import { call, headers, openTelemetry, receive, type TestGateway } from '../harness.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import { record } from '../forward/fake-leader.ts';
import { addUser, adminOf, keys, root, rule, signedBy, startGuarded } from './support.ts';
import { defaultGroupSettings } from '../../../src/model/groups.ts';

const minuteMs = 60_000;
const group = { name: 'workers' };
const topic = { name: 'orders' };
const orderHandle = `1.${Buffer.from('orders\0m').toString('base64url')}`;

/** Calls every client RPC with these headers. Returns each response code, or the message of the gRPC error. */
async function allResponseCodes(gateway: TestGateway, metadata: Metadata): Promise<Map<string, string>> {
  const entries = [{ messageId: 'm', receiptHandle: 'h' }];
  const invisibleDuration = { seconds: 20 };
  const given = { metadata };
  const responses = {
    QueryRoute: call(gateway, 'QueryRoute', { topic }, given),
    QueryAssignment: call(gateway, 'QueryAssignment', { topic, group }, given),
    Heartbeat: call(gateway, 'Heartbeat', { group, clientType: 'SIMPLE_CONSUMER' }, given),
    NotifyClientTermination: call(gateway, 'NotifyClientTermination', { group }, given),
    SendMessage: call(gateway, 'SendMessage', { messages: [message('orders')] }, given),
    AckMessage: call(gateway, 'AckMessage', { group, topic, entries }, given),
    ChangeInvisibleDuration: call(
      gateway,
      'ChangeInvisibleDuration',
      { group, topic, receiptHandle: 'h', invisibleDuration },
      given,
    ),
    RecallMessage: call(gateway, 'RecallMessage', { topic, recallHandle: orderHandle }, given),
    EndTransaction: call(
      gateway,
      'EndTransaction',
      { topic, transactionId: orderHandle, resolution: 'ROLLBACK' },
      given,
    ),
    ForwardMessageToDeadLetterQueue: call(
      gateway,
      'ForwardMessageToDeadLetterQueue',
      { group, topic, receiptHandle: 'h', messageId: 'm' },
      given,
    ),
  };
  const codes = new Map<string, string>();
  for (const [rpc, response] of Object.entries(responses))
    codes.set(rpc, (await response).status?.code ?? 'none');
  const receiving = { group, messageQueue: { topic }, batchSize: 1, invisibleDuration: { seconds: 20 } };
  const [first] = await receive(gateway, { ...receiving, longPollingTimeout: { nanos: 1 } }, given);
  codes.set('ReceiveMessage', first?.status?.code ?? 'none');
  codes.set('Telemetry', await telemetryCode(gateway, metadata));
  return codes;
}

function telemetryCode(gateway: TestGateway, metadata: Metadata): Promise<string> {
  const stream = openTelemetry(gateway, metadata);
  return new Promise((resolve) => {
    stream.once('data', (command: { status: { code: string } | null }) => {
      resolve(String(command.status?.code));
      stream.cancel();
    });
    stream.on('error', () => undefined);
    stream.write({ settings: { clientType: 'SIMPLE_CONSUMER', subscription: { group, subscriptions: [] } } });
  });
}

async function guarded(t: ExecutionContext): Promise<Awaited<ReturnType<typeof startGuarded>>> {
  const gateway = await startGuarded();
  t.teardown(() => gateway[Symbol.asyncDispose]());
  gateway.backend.addTopic('orders');
  return gateway;
}

const allowEverything = [rule('allow topic * pub sub admin'), rule('allow group * sub')];

test('every RPC rejects unsigned and wrongly signed requests before it does any work', async (t) => {
  const gateway = await guarded(t);
  const alice = addUser(gateway, 'alice', ...allowEverything);
  const now = new Date();
  const own = signedHeaders(alice, now);
  const without = { ...own, 'x-mq-date-time': '' };
  const bad: Record<string, Metadata> = {
    unsigned: headers(),
    'no signature': headers({ ...own, authorization: 'MQv2-HMAC-SHA1 Credential=alice' }),
    'unknown user': signedBy(keys('mallory')),
    'wrong secret': signedBy(keys('alice', 'another secret of alice')),
    'secret of the administrator': signedBy({ ...root, accessKey: 'alice' }),
    'another time than the signed': signedBy(alice, now, { 'x-mq-date-time': '20210309T195445Z' }),
    'no time': headers(without),
    'too old': signedBy(alice, new Date(now.getTime() - 15 * 60 * minuteMs - minuteMs)),
    'too new': signedBy(alice, new Date(now.getTime() + 15 * 60 * minuteMs + minuteMs)),
  };
  for (const [what, metadata] of Object.entries(bad)) {
    for (const [rpc, code] of await allResponseCodes(gateway, metadata))
      t.is(code, 'UNAUTHORIZED', `${what}: ${rpc}`);
  }
  t.is(gateway.backend.storedIn('orders').length, 0);
  t.deepEqual(gateway.backend.received, []);
  t.deepEqual(gateway.backend.alive, []);
  t.deepEqual(gateway.backend.gone, []);
});

test('every RPC accepts signed, authorized callers in every header format', async (t) => {
  const gateway = await guarded(t);
  const alice = addUser(gateway, 'alice', ...allowEverything);
  const now = new Date();
  const { authorization = '' } = signedHeaders(alice, now);
  const forms = [
    signedBy(alice, now),
    signedBy(alice, now, { authorization: authorization.replace('=alice,', '=alice//Rocketmq,') }),
    signedBy(alice, now, {
      authorization: authorization.replace(/[0-9A-F]{40}$/, (hex) => hex.toLowerCase()),
    }),
    signedBy(alice, new Date(now.getTime() - 14 * 60 * minuteMs)),
    signedBy(root, now),
  ];
  for (const metadata of forms) {
    for (const [rpc, code] of await allResponseCodes(gateway, metadata))
      t.false(['UNAUTHORIZED', 'FORBIDDEN', 'none'].includes(code), `${rpc}: ${code}`);
  }
});

test('a caller without permissions gets FORBIDDEN from every RPC', async (t) => {
  const gateway = await guarded(t);
  const bob = addUser(gateway, 'bob');
  for (const [rpc, code] of await allResponseCodes(gateway, signedBy(bob))) t.is(code, 'FORBIDDEN', rpc);
  t.is(gateway.backend.storedIn('orders').length, 0);
  t.deepEqual(gateway.backend.received, []);
});

test('each RPC requires its own permissions', async (t) => {
  const gateway = await guarded(t);
  const allowed = async (...rules: string[]): Promise<string[]> => {
    const user = addUser(gateway, 'carol', ...rules.map(rule));
    const codes = await allResponseCodes(gateway, signedBy(user));
    return [...codes].flatMap(([rpc, code]) => (code === 'FORBIDDEN' ? [] : [rpc]));
  };
  const publishing = ['QueryRoute', 'SendMessage', 'RecallMessage', 'EndTransaction'];
  t.deepEqual(await allowed('allow topic orders pub'), publishing);
  t.deepEqual(await allowed('allow topic orders sub'), ['QueryRoute']);
  const groupOnly = ['Heartbeat', 'NotifyClientTermination', 'Telemetry'];
  t.deepEqual(await allowed('allow group workers sub'), groupOnly);
  const consuming = [
    'QueryAssignment',
    'AckMessage',
    'ChangeInvisibleDuration',
    'ForwardMessageToDeadLetterQueue',
    'ReceiveMessage',
  ];
  t.deepEqual(
    (await allowed('allow group work* sub', 'allow topic ord* sub')).toSorted(),
    ['QueryRoute', ...groupOnly, ...consuming].toSorted(),
  );
  t.deepEqual(await allowed('allow topic orders2 pub sub', 'allow topic order pub'), []);
  t.deepEqual(await allowed('allow topic * pub', 'deny topic orders pub'), []);
  t.deepEqual(await allowed('deny topic ord* pub', 'allow topic orders pub sub'), ['QueryRoute']);
  t.deepEqual(await allowed('allow group orders pub sub', 'allow topic workers sub'), []);
});

test('telemetry settings require permissions on the resources that they name', async (t) => {
  const gateway = await guarded(t);
  const user = addUser(gateway, 'dave', rule('allow topic orders pub'));
  const codeFor = (topics: { name: string }[]): Promise<string> => {
    const stream = openTelemetry(gateway, signedBy(user));
    stream.on('error', () => undefined);
    return new Promise((resolve) => {
      stream.once('data', (command: { status: { code: string } | null }) => {
        resolve(String(command.status?.code));
        stream.cancel();
      });
      stream.write({ settings: { clientType: 'PRODUCER', publishing: { topics } } });
    });
  };
  t.is(await codeFor([topic]), 'OK');
  t.is(await codeFor([topic, { name: 'other' }]), 'FORBIDDEN');
});

test('a user who is disabled or whose secret changed is rejected immediately', async (t) => {
  const gateway = await guarded(t);
  const alice = addUser(gateway, 'alice', ...allowEverything);
  const route = async (): Promise<string> => {
    const response = await call(gateway, 'QueryRoute', { topic }, { metadata: signedBy(alice) });
    return String(response.status?.code);
  };
  t.is(await route(), 'OK');
  const { access } = gateway.backend;
  const change = { kind: 'setUser', user: 'alice', sealedSecret: undefined, administrator: false } as const;
  access.apply({ ...change, enabled: false });
  t.is(await route(), 'UNAUTHORIZED');
  access.apply({ ...change, enabled: true });
  t.is(await route(), 'OK');
  access.apply({ ...change, sealedSecret: Buffer.from('sealed by a key that is not here'), enabled: true });
  t.is(await route(), 'UNAUTHORIZED');
  t.deepEqual(gateway.logged, [{ user: 'alice' }]);
});

test('a produce stream is authenticated once and authorized by the current rules', async (t) => {
  const gateway = await guarded(t);
  const alice = addUser(gateway, 'alice', rule('allow topic orders pub'));
  const unsigned = ProduceStream.connect(gateway.address);
  t.is((await t.throwsAsync(unsigned, { instanceOf: FlotillaError })).code, 'UNAUTHORIZED');
  const dialer = signingDialer(plainDialer, alice);
  await using stream = await ProduceStream.connect(gateway.address, { dialer });
  // Field 1 topic.name, field 3 system properties with a message id and the type NORMAL, field 4 body.
  const bytes = (field: number, value: Buffer): Buffer =>
    Buffer.concat([Buffer.from([field * 8 + 2, value.length]), value]);
  const frame = Buffer.concat([
    bytes(1, bytes(2, Buffer.from('orders'))),
    bytes(3, Buffer.concat([bytes(3, Buffer.from('id-1')), Buffer.from([0x30, 1])])),
    bytes(4, Buffer.from('body')),
  ]);
  const send = (): Promise<string> =>
    new Promise((resolve) => {
      stream.send([frame], (outcome) => resolve(outcome.kind === 'refused' ? outcome.code : outcome.kind));
    });
  t.is(await send(), 'done');
  gateway.backend.access.apply({ kind: 'setRule', user: 'alice', rule: rule('deny topic orders pub') });
  t.is(await send(), 'FORBIDDEN');
});

test('errors and logs never show secrets or signatures', async (t) => {
  const gateway = await guarded(t);
  const alice = addUser(gateway, 'alice');
  const wrong = signedBy(keys('alice', 'another secret of alice'));
  const texts: string[] = [];
  for (const metadata of [wrong, signedBy(alice), headers()]) {
    const response = await call(gateway, 'QueryRoute', { topic }, { metadata });
    texts.push(response.status?.message ?? '');
  }
  const shown = JSON.stringify([texts, gateway.logged, gateway.errors]);
  t.regex(texts[0] ?? '', /^UNAUTHORIZED: the signature does not match/);
  t.regex(
    texts[1] ?? '',
    /^FORBIDDEN: user alice lacks the right "pub" or "sub" or "admin" on topic orders$/,
  );
  t.regex(texts[2] ?? '', /^UNAUTHORIZED: the call is not signed/);
  for (const secret of ['secret of alice', ...wrong.get('authorization').map(String)])
    t.false(shown.includes(secret));
});

test('only administrators manage users, and secrets are never returned', async (t) => {
  const gateway = await guarded(t);
  using admin = adminOf(gateway, root);
  await admin.setUser({
    name: 'alice',
    administrator: false,
    enabled: true,
    secretKey: 'a secret of 16 letters'.replaceAll(' ', '-'),
  });
  const orders = rule('allow topic orders* pub');
  await admin.setRule('alice', orders);
  t.deepEqual(await admin.listUsers(), [
    { name: 'alice', administrator: false, enabled: true, rules: [orders] },
  ]);
  const alice = keys('alice', 'a-secret-of-16-letters');
  const sealed = gateway.backend.access.users.get('alice')?.sealedSecret;
  t.is(sealed?.indexOf(alice.secretKey), -1, 'the cluster gets it sealed');
  const send = () =>
    call(gateway, 'SendMessage', { messages: [message('orders')] }, { metadata: signedBy(alice) });
  t.is((await send()).status?.code, 'OK');
  using hers = adminOf(gateway, alice);
  for (const attempt of [
    hers.listUsers(),
    hers.deleteUser('alice'),
    hers.brokerStatus(),
    hers.deleteTopic('orders'),
  ])
    t.is((await t.throwsAsync(attempt, { instanceOf: FlotillaError })).code, 'FORBIDDEN');
  await admin.setUser({ name: 'alice', administrator: true, enabled: true });
  t.is((await hers.listUsers()).length, 1);
  await admin.deleteRule('alice', orders);
  await admin.deleteUser('alice');
  t.is((await send()).status?.code, 'UNAUTHORIZED');
});

test('the admin service checks topic permissions and lists only permitted topics', async (t) => {
  const gateway = await guarded(t);
  gateway.backend.addTopic('secrets');
  const alice = addUser(gateway, 'alice', rule('allow topic orders sub'), rule('allow topic mine* admin'));
  using admin = adminOf(gateway, alice);
  t.deepEqual(
    (await admin.listTopics()).map(({ name }) => name),
    ['orders'],
  );
  const [view] = (await admin.clusterStatus()).groups;
  t.deepEqual([...(view?.topics.keys() ?? [])], ['orders']);
  t.is((await admin.describeTopic('orders')).config.name, 'orders');
  const settings = { type: 'NORMAL', queues: 1, permission: 'READ_WRITE' } as const;
  t.is((await admin.createTopic({ name: 'mine-1', ...settings })).name, 'mine-1');
  t.is((await admin.updateTopic({ name: 'mine-1', queues: 9 })).queues, 9);
  await admin.deleteTopic('mine-1');
  const code = async (attempt: Promise<unknown>): Promise<string> =>
    (await t.throwsAsync(attempt, { instanceOf: FlotillaError })).code;
  t.is(await code(admin.describeTopic('secrets')), 'FORBIDDEN');
  t.is(await code(admin.createTopic({ name: 'other', ...settings })), 'FORBIDDEN');
  t.is(await code(admin.updateTopic({ name: 'other', queues: 9 })), 'FORBIDDEN');
  t.is(await code(admin.deleteTopic('orders')), 'FORBIDDEN');
  t.is(await code(admin.describeGroup('workers')), 'FORBIDDEN');
  t.is(await code(admin.readQueue('secrets', 0, { offset: 0, maxMessages: 1 })), 'FORBIDDEN');
  t.is(await code(adminOf(gateway, keys('alice', 'wrong wrong wrong')).listTopics()), 'UNAUTHORIZED');
});

test('a search and a trace show only messages of topics that the caller may read', async (t) => {
  const gateway = await guarded(t);
  gateway.backend.addTopic('secrets');
  using admin = adminOf(
    gateway,
    addUser(gateway, 'alice', rule('allow topic orders sub'), rule('allow group workers sub')),
  );
  const next = { position: 1, passed: 0 };
  gateway.backend.found = ['orders', 'secrets'].map((name) => ({ record: record(name, 'm'), next }));
  const places = ['orders', 'secrets'].map((name) => ({ topic: name, queueId: 0, queueOffset: 0 }));
  const about = { group: '', clientId: '', attempt: 0, broker: '', brokerGroup: 'g0', term: 1, position: 0 };
  gateway.backend.trace = {
    steps: places.map((place) => ({ ...about, ...place, step: 'stored', atMs: 1, untilMs: undefined })),
    consumption: places.map((place) => ({ ...place, group: 'workers', state: 'done', attempts: 0 })),
    gaps: [],
  };
  const wanted = { topic: '', messageId: 'm', key: '', tag: '', fromMs: 0, toMs: 0, max: 9, after: '' };
  const search = async (name: string): Promise<readonly string[]> =>
    (await admin.call('SearchMessages', { ...wanted, topic: name })).messages.map(({ record: found }) =>
      messageView.topic(found, 0),
    );
  t.deepEqual(await search(''), ['orders']);
  const { steps, consumption } = await admin.traceMessage('m', '');
  t.deepEqual(
    [steps, consumption].flat().map((place) => place.topic),
    ['orders', 'orders'],
  );
  await t.throwsAsync(search('secrets'), { code: 'FORBIDDEN' });
  for (const [name, code] of Object.entries({ secrets: 'FORBIDDEN', '': 'INVALID_ARGUMENT' })) {
    await t.throwsAsync(admin.call('ScanMessages', { search: { topic: name } }), { code });
    await t.throwsAsync(admin.call('ListDelayedMessages', { topic: name }), { code });
  }
  await t.throwsAsync(admin.call('ScanMessages', {}), { code: 'INVALID_ARGUMENT' });
  await t.throwsAsync(admin.traceMessage('m', 'secrets'), { code: 'FORBIDDEN' });
  using unknownUser = adminOf(gateway, keys('mallory'));
  await t.throwsAsync(unknownUser.call('SearchMessages', wanted), { code: 'UNAUTHORIZED' });
  await t.throwsAsync(unknownUser.traceMessage('m', ''), { code: 'UNAUTHORIZED' });
});

test('changing a consumer group or redriving its dead letters requires admin permission', async (t) => {
  const gateway = await guarded(t);
  const alice = addUser(gateway, 'alice', rule('allow group mine admin'), rule('allow group seen sub'));
  using admin = adminOf(gateway, alice);
  const code = async (attempt: Promise<unknown>): Promise<string> =>
    (await t.throwsAsync(attempt, { instanceOf: FlotillaError })).code;
  const settings = { ...defaultGroupSettings, maxAttempts: 2 };
  for (const name of ['seen', 'other']) {
    t.is(await code(admin.setGroup(name, settings)), 'FORBIDDEN');
    t.is(await code(admin.deleteGroup(name)), 'FORBIDDEN');
    t.is(await code(admin.call('RetryGroup', { group: name, topic: 'orders' })), 'FORBIDDEN');
    t.is(await code(admin.removeExpiredFilters({ group: name, topic: 'orders' })), 'FORBIDDEN');
    gateway.backend.groups.apply({ kind: 'set', group: name, settings });
  }
  await admin.setGroup('mine', settings);
  t.deepEqual((await admin.describeGroup('mine')).settings, settings);
  t.deepEqual((await admin.describeGroup('seen')).settings, settings);
  t.is(await code(admin.describeGroup('other')), 'FORBIDDEN');
  t.deepEqual((await admin.listGroups()).map((known) => known.group).toSorted(), ['mine', 'seen']);
  const letters = { topic: '', brokerGroup: 'g0', queueId: 0, from: 1, end: 5, left: 4 };
  gateway.backend.letters = ['mine', 'seen', 'other'].map((name) => ({ ...letters, group: name }));
  t.deepEqual(
    (await admin.listDeadLetters()).map((queue) => queue.group),
    ['mine', 'seen'],
  );
  const step = { brokerGroup: 'g0', queueId: 0, from: 1, until: 5, max: 3, to: '', dryRun: false };
  t.like(await admin.redrive({ ...step, topic: '%DLQ%mine' }), { moved: 1, next: 5 });
  t.deepEqual(gateway.backend.redrives, [
    { ...step, topic: '%DLQ%mine', allGroups: false, isGroupOnly: true },
  ]);
  t.is(await code(admin.redrive({ ...step, topic: '%DLQ%seen' })), 'FORBIDDEN');
  t.is(await code(admin.redrive({ ...step, topic: '%DLQ%mine', to: 'orders' })), 'FORBIDDEN');
  await admin.deleteGroup('mine');
  t.false(gateway.backend.groups.configured.has('mine'));
});
