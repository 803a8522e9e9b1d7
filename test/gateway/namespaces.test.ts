import type { Metadata } from '@grpc/grpc-js';
import test from 'ava';
import { done } from '../../src/errors/outcome.ts';
import { resourceKey, splitKey, deadLetterKey } from '../../src/model/resource-key.ts';
import { message } from '../support/messages.ts';
import { addUser, rule, signedBy, startGuarded } from './access/support.ts';
import { grpcFrame, RawConnection } from './edge/raw-call.ts';
import { encode, rpcsOf } from './edge/requests.ts';
import { seeds } from './edge/seeds.ts';
import { call, headers, openTelemetry, receive, startGateway, type TestGateway } from './harness.ts';

/** Each row has the namespace in the resource, the one in the header, and the effective one. */
const variants: readonly (readonly [own: string, header: string, effective: string])[] = [
  ['', '', ''],
  ['a', '', 'a'],
  ['', 'b', 'b'],
  ['a', 'b', 'a'],
];
const inNamespace = (namespace: string, name: string): string => resourceKey({ namespace, name });

interface Names {
  readonly topic: { readonly name: string; readonly resourceNamespace: string };
  readonly group: { readonly name: string; readonly resourceNamespace: string };
}
function names(resourceNamespace: string): Names {
  return { topic: { name: 'orders', resourceNamespace }, group: { name: 'billing', resourceNamespace } };
}

type Rpc = (gateway: TestGateway, names: Names, metadata: Metadata) => Promise<string | undefined>;

const receiptHandle = 'h';
const recallHandle = (topic: string): string => `1.${Buffer.from(`${topic}\0m`).toString('base64url')}`;

/** Calls for every RPC that names a topic or a group. Each returns its status. */
const rpcs: Record<string, Rpc> = {
  QueryRoute: async (gateway, { topic }, metadata) =>
    (await call(gateway, 'QueryRoute', { topic }, { metadata })).status?.code,
  QueryAssignment: async (gateway, all, metadata) =>
    (await call(gateway, 'QueryAssignment', all, { metadata })).status?.code,
  Heartbeat: async (gateway, { group }, metadata) =>
    (await call(gateway, 'Heartbeat', { group, clientType: 'SIMPLE_CONSUMER' }, { metadata })).status?.code,
  NotifyClientTermination: async (gateway, { group }, metadata) =>
    (await call(gateway, 'NotifyClientTermination', { group }, { metadata })).status?.code,
  SendMessage: async (gateway, { topic }, metadata) => {
    const messages = [{ ...message('orders'), topic }];
    return (await call(gateway, 'SendMessage', { messages }, { metadata })).status?.code;
  },
  ReceiveMessage: async (gateway, { topic, group }, metadata) => {
    const request = {
      group,
      messageQueue: { topic },
      autoRenew: true,
      longPollingTimeout: { seconds: 0, nanos: 1 },
    };
    const code = (await receive(gateway, request, { metadata }))[0]?.status?.code;
    return code === 'MESSAGE_NOT_FOUND' ? 'OK' : code;
  },
  AckMessage: async (gateway, all, metadata) => {
    const entries = [{ messageId: 'm', receiptHandle }];
    return (await call(gateway, 'AckMessage', { ...all, entries }, { metadata })).status?.code;
  },
  ChangeInvisibleDuration: async (gateway, all, metadata) =>
    (await call(gateway, 'ChangeInvisibleDuration', { ...all, receiptHandle }, { metadata })).status?.code,
  ForwardMessageToDeadLetterQueue: async (gateway, all, metadata) => {
    const request = { ...all, receiptHandle };
    return (await call(gateway, 'ForwardMessageToDeadLetterQueue', request, { metadata })).status?.code;
  },
  RecallMessage: async (gateway, { topic }, metadata) => {
    const [namespace = ''] = metadata.get('x-mq-namespace').map(String);
    const effective = topic.resourceNamespace === '' ? namespace : topic.resourceNamespace;
    const request = { topic, recallHandle: recallHandle(inNamespace(effective, 'orders')) };
    return (await call(gateway, 'RecallMessage', request, { metadata })).status?.code;
  },
  Telemetry: (gateway, { topic, group }, metadata) => {
    const stream = openTelemetry(gateway, metadata);
    stream.on('error', () => undefined);
    const responded = new Promise<string | undefined>((resolve) => {
      stream.once('data', (command: { status: { code: string } | null }) => {
        resolve(command.status?.code);
        stream.cancel();
      });
    });
    const subscriptions = [{ topic, expression: { type: 'TAG' as const, expression: '*' } }];
    stream.write({ settings: { clientType: 'PUSH_CONSUMER', subscription: { group, subscriptions } } });
    return responded;
  },
};

/** What each RPC asked the cluster for: `METHOD topic group`. */
function recorded(gateway: TestGateway): string[] {
  const requests: string[] = [];
  const { backend } = gateway;
  const note = (method: string, { topic, group }: { topic: string; group?: string }): void => {
    requests.push([method, topic, group].filter((part) => part !== undefined).join(' '));
  };
  backend.lookupTopic = (topic) => {
    note('look up', { topic });
    const config = { name: topic, type: 'NORMAL', queues: 1, permission: 'READ_WRITE' } as const;
    return Promise.resolve(done(config));
  };
  backend.send = (request) => {
    requests.push(`send ${request.topic}`);
    return Promise.resolve(done({ queueIds: [0], queueOffsets: [0] }));
  };
  backend.receive = (request) => {
    note('receive', request);
    return Promise.resolve(done([]));
  };
  backend.ack = (request: { group: string; topic: string }) => {
    note('ack', request);
    return Promise.resolve(done(['ok']));
  };
  const changeInvisible = (request: { topic: string; group: string }): Promise<unknown> => {
    note('change', request);
    return Promise.resolve(done('h2'));
  };
  Object.assign(backend, { changeInvisible });
  backend.deadLetter = (request) => {
    note(`give up into ${deadLetterKey(request.group)}`, request);
    return Promise.resolve(done(null));
  };
  backend.recall = (request) => {
    note('recall', { topic: request.topic });
    return Promise.resolve(done(null));
  };
  return requests;
}

/** What the cluster is asked for, by RPC. */
function expected(effective: string): Record<string, string[]> {
  const topic = inNamespace(effective, 'orders');
  const group = inNamespace(effective, 'billing');
  const dead = inNamespace(effective, '%DLQ%billing');
  return {
    QueryRoute: [`look up ${topic}`],
    QueryAssignment: [`look up ${topic}`],
    Heartbeat: [],
    NotifyClientTermination: [],
    SendMessage: [`send ${topic}`],
    ReceiveMessage: [`look up ${topic}`, `receive ${topic} ${group}`],
    AckMessage: [`ack ${topic} ${group}`],
    ChangeInvisibleDuration: [`change ${topic} ${group}`],
    ForwardMessageToDeadLetterQueue: [`give up into ${dead} ${topic} ${group}`],
    RecallMessage: [`recall ${topic}`],
    Telemetry: [`look up ${topic}`],
  };
}

for (const [rpc, make] of Object.entries(rpcs)) {
  test(`${rpc}: the resource namespace takes precedence over the header, and both are optional`, async (t) => {
    await using gateway = await startGateway();
    gateway.backend.topicsInView = false;
    const requests = recorded(gateway);
    for (const [own, header, effective] of variants) {
      const code = await make(gateway, names(own), headers({ 'x-mq-namespace': header }));
      t.is(code, 'OK', `${own} ${header}`);
      t.deepEqual(requests.splice(0), expected(effective)[rpc], `${own} ${header}`);
    }
  });

  test(`${rpc}: rules for names in one namespace allow nothing in another`, async (t) => {
    await using gateway = await startGuarded();
    for (const namespace of ['', 'a', 'b'])
      gateway.backend.addTopic(inNamespace(namespace, 'orders'), { type: 'NORMAL' });
    const rules = ['allow topic a%orders pub sub', 'allow group a%billing sub'].map(rule);
    const user = addUser(gateway, 'tenant-a', ...rules);
    for (const [own, header, effective] of variants) {
      const code = await make(gateway, names(own), signedBy(user, new Date(), { 'x-mq-namespace': header }));
      t.is(code === 'FORBIDDEN', effective !== 'a', `${own} ${header} ${code}`);
    }
  });

  test(`${rpc}: a namespace may not contain %, because names would collide`, async (t) => {
    await using gateway = await startGateway();
    const code = await make(gateway, names('a%b'), headers());
    const inHeader = await make(gateway, names(''), headers({ 'x-mq-namespace': 'a%b' }));
    for (const found of [code, inHeader])
      t.true(found === 'ILLEGAL_TOPIC' || found === 'ILLEGAL_CONSUMER_GROUP', found);
  });
}

test('routes, assignments and settings echo names as the client wrote them', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('a%orders');
  for (const [own, header] of [
    ['a', ''],
    ['', 'a'],
    ['a', 'b'],
  ] as const) {
    const { topic, group } = names(own);
    const metadata = headers({ 'x-mq-namespace': header });
    const route = await call(gateway, 'QueryRoute', { topic }, { metadata });
    for (const queue of route.messageQueues) t.deepEqual(queue.topic, topic);
    const assigned = await call(gateway, 'QueryAssignment', { topic, group }, { metadata });
    for (const { messageQueue } of assigned.assignments) t.deepEqual(messageQueue?.topic, topic);
    t.true(route.messageQueues.length > 0 && assigned.assignments.length > 0);
  }
});

test('a recall handle of one namespace recalls nothing in another', async (t) => {
  await using gateway = await startGateway();
  const requests = recorded(gateway);
  const { topic } = names('a');
  const foreign = await call(gateway, 'RecallMessage', { topic, recallHandle: recallHandle('b%orders') });
  t.is(foreign.status?.code, 'BAD_REQUEST');
  t.deepEqual(requests, []);
});

test('a group has the same dead-letter topic whether or not its name includes the namespace', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('a%orders');
  const topic = { name: 'orders', resourceNamespace: 'a' };
  for (const group of [{ name: 'billing', resourceNamespace: 'a' }, { name: 'a%billing' }])
    await call(gateway, 'ForwardMessageToDeadLetterQueue', { group, topic, receiptHandle });
  t.deepEqual(
    gateway.backend.deadLetters.map(({ group }) => deadLetterKey(group)),
    ['a%%DLQ%billing', 'a%%DLQ%billing'],
  );
});

test('a produce stream is in the namespace of its header', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('a%orders');
  using connection = await RawConnection.open(gateway.address);
  const [stream] = rpcsOf('flotilla.v1.Produce');
  if (stream === undefined) return t.fail('no RPC');
  const data = [grpcFrame(encode(stream.request, { ...seeds['Stream'] }))];
  // Send the header twice, as clients do when they retry a call.
  const sent = { 'x-mq-namespace': ['a', 'a'] };
  await connection.call({ path: stream.path, headers: sent, data });
  return t.is(gateway.backend.storedIn('a%orders').length, 1);
});

test('a key splits into the parts that it was built from', (t) => {
  const parts = [
    { namespace: '', name: 'orders' },
    { namespace: 'a', name: 'orders' },
    { namespace: '', name: '%DLQ%billing' },
    { namespace: 'a', name: '%DLQ%billing' },
    { namespace: 'a', name: 'x%y' },
  ];
  for (const each of parts) t.deepEqual(splitKey(resourceKey(each)), each);
  t.is(deadLetterKey('billing'), '%DLQ%billing');
  t.is(deadLetterKey('a%billing'), 'a%%DLQ%billing');
});
