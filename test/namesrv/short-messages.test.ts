import { Client, credentials, type ServerDuplexStream } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { Registrar } from '../../src/broker/registration/registrar.ts';
import { applyWatchMessage, watchMessage } from '../../src/gateway/view/route-messages.ts';
import { encodeKnownTopic } from '../../src/gateway/view/topic-messages.ts';
import { emptyView } from '../../src/gateway/view/routes.ts';
import { NameService } from '../../src/namesrv/name-service.ts';
import { Registry } from '../../src/namesrv/registry.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import { placed, spread } from '../../src/model/placement.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import {
  nameServerService,
  watchMethod,
  type RegisterRequest,
  type RegisterResponse,
  type WatchResponse,
} from '../../src/proto/namesrv.ts';
import { Proxy } from '../support/proxy.ts';
import { RawStream } from './raw-stream.ts';
import { clusterName, FakeBroker, identity, report, startNameServer, topic, until } from './support.ts';

const names = Array.from({ length: 12 }, (_, at) => `g${at}`);

function sharedTopic(name: string, version = 1): TopicConfig {
  return { ...topic(name), placement: placed(names, version) };
}

/** A registry where each of these broker groups has a leader and the topic `clicks`. */
function registryOf(versionIn: (group: string) => number): Registry {
  const registry = new Registry({ clusterName, silenceMs: 3_600_000 });
  for (const group of names) register(registry, group, versionIn(group));
  return registry;
}

function register(registry: Registry, group: string, version: number, leader = `${group}-0`): void {
  const topics = new Map([['clicks', sharedTopic('clicks', version)]]);
  registry.join(identity(`${group}-0`, group), report(1, leader, { role: 'LEADER', topics }));
}

function registrarOf(
  t: ExecutionContext,
  address: string,
  group: string,
  broker = new FakeBroker(),
): Registrar {
  broker.lead(`${group}-0`, 1);
  for (let at = 0; at < 200; at += 1) broker.topics.set(`topic-${at}`, sharedTopic(`topic-${at}`));
  const options = { addresses: [address], self: identity(`${group}-0`, group), state: broker.state };
  const registrar = new Registrar(options);
  t.teardown(() => registrar[Symbol.asyncDispose]());
  return registrar;
}

const drained = spread(placed(names, 1), names.slice(1), 2);

function drainFirst(broker: FakeBroker): void {
  for (const [name, config] of broker.topics) broker.topics.set(name, { ...config, placement: drained });
  broker.topicsVersion += 1;
}

test('only the first broker sends the placement of a topic, even after the NameServer loses track of one', async (t) => {
  await using server = await startNameServer();
  const bytes: number[] = [];
  for (const group of ['g0', 'g1']) {
    const proxy = await Proxy.listen(server.address);
    t.teardown(() => proxy[Symbol.asyncDispose]());
    const registrar = registrarOf(t, proxy.address, group);
    await until('registered', () => registrar.registered === 1);
    bytes.push(proxy.sent);
  }
  const [first = 0, second = 0] = bytes;
  t.true(second < first / 2, `${bytes.join(' and ')} bytes`);
  const { registry } = server;
  registry.leave(registry.join(identity('g1-0', 'g1'), report(1, undefined)));
  await until('registered again', () => registry.view.groups[1]?.brokers.length === 1);
  t.deepEqual(new Map(registry.view.groups[1]?.topics), new Map(registry.view.groups[0]?.topics));
  t.deepEqual(registry.view.groups[1]?.topics.get('topic-7')?.placement, placed(names, 1));
});

test('a short registration is refused until all of its placements are known', async (t) => {
  await using server = await startNameServer();
  using stream = new RawStream(server.address);
  const short = {
    baseVersion: 5,
    version: 5,
    identity: identity('g1-0', 'g1'),
    topics: [encodeKnownTopic(sharedTopic('clicks'))],
  };
  stream.send(short);
  t.deepEqual(await stream.response(1), { version: 0, sendFull: true });
  register(server.registry, 'g0', 2);
  stream.send(short);
  t.deepEqual(await stream.response(2), { version: 0, sendFull: true }, 'it knows another version');
  t.is(server.registry.view.groups.length, 1);
  register(server.registry, 'g0', 1);
  stream.send(short);
  t.deepEqual(await stream.response(3), { version: 5, sendFull: false });
  t.deepEqual(server.registry.view.groups[1]?.topics.get('clicks')?.placement, placed(names, 1));
});

test('an older NameServer that does not support short registrations gets a full one', async (t) => {
  const held: RegisterRequest[] = [];
  const implementation = {
    Register: (call: ServerDuplexStream<RegisterRequest, RegisterResponse>) => {
      call.on('data', (request: RegisterRequest) => {
        const fits = request.baseVersion === (held.at(-1)?.version ?? 0) || request.baseVersion === 0;
        if (fits) held.push(request);
        call.write({ version: fits ? request.version : 0, sendFull: !fits });
      });
      call.on('end', () => call.end());
    },
    Watch: () => undefined,
  };
  await using server = await GrpcServer.listen('127.0.0.1:0', [
    { definition: nameServerService, implementation },
  ]);
  const broker = new FakeBroker();
  const registrar = registrarOf(t, `127.0.0.1:${server.port}`, 'g0', broker);
  await until('registered', () => registrar.registered === 1);
  t.is(held[0]?.baseVersion, 0);
  t.is(held[0]?.topics.length, 200);
  t.deepEqual(held[0]?.topics[7]?.placement, placed(names, 1));
  drainFirst(broker);
  const change = (): RegisterRequest | undefined => held.slice(1).find(({ topics }) => topics.length > 0);
  await until('the new placements', () => change() !== undefined);
  t.deepEqual(change()?.topics[7]?.placement, drained, 'nor does it know changes of placements');
});

test('a broker sends a new placement as a delta', async (t) => {
  await using server = await startNameServer();
  await using proxy = await Proxy.listen(server.address);
  const broker = new FakeBroker();
  const registrar = registrarOf(t, proxy.address, 'g0', broker);
  await until('registered', () => registrar.registered === 1);
  const before = proxy.sent;
  drainFirst(broker);
  const shown = () => server.registry.view.groups[0]?.topics.get('topic-7')?.placement;
  await until('the new placements', () => shown()?.version === drained.version);
  t.deepEqual(shown(), drained);
  t.true(proxy.sent - before < 200 * 100, `${proxy.sent - before} bytes for 200 topics`);
});

test('watchers get the same view from short and long messages', (t) => {
  const before = registryOf(() => 1).view;
  const registry = registryOf((group) => (group === 'g3' ? 2 : 1));
  const views = [before, registry.view];
  registry.join(identity('g5-1', 'g5'), report(1, 'g5-0'));
  register(registry, 'g4', 2);
  views.push(registry.view);
  const bytes = [true, false].map((short) => {
    let seen = emptyView(clusterName);
    let [sent, size]: [ClusterView | undefined, number] = [undefined, 0];
    for (const view of views) {
      const message = watchMethod.responseSerialize(watchMessage(sent, view, { settled: true, short }));
      if (sent !== undefined) size += message.length;
      seen = applyWatchMessage(seen, watchMethod.responseDeserialize(message));
      sent = view;
      t.deepEqual(seen, view);
    }
    return size;
  });
  const [short = 0, long = 0] = bytes;
  t.true(short < 0.75 * long, `${bytes.join(' and ')} bytes`);
});

test('placement updates from several broker groups are batched, but a new leader is sent at once', async (t) => {
  const registry = registryOf(() => 1);
  const service = new NameService({ clusterName, registry, settleMs: 0 });
  await using server = await GrpcServer.listen('127.0.0.1:0', [service]);
  t.teardown(() => service.drain());
  const client = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure());
  t.teardown(() => client.close());
  const updates: WatchResponse[] = [];
  let seen = emptyView(clusterName);
  const { path, requestSerialize, responseDeserialize } = watchMethod;
  const request = { cluster: clusterName, short: true };
  const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
  call.on('data', (message: WatchResponse) => {
    seen = applyWatchMessage(seen, message);
    if (message.groups.length + message.sharedTopics.length > 0) updates.push(message);
  });
  call.on('error', () => undefined);
  await until('the whole view', () => updates.length === 1);

  for (const group of names) register(registry, group, 2);
  await until('the placement', () =>
    seen.groups.every(({ topics }) => topics.get('clicks')?.placement?.version === 2),
  );
  t.is(updates.length, 3, 'the first one, then all others');

  updates.length = 1;
  for (const leader of ['a', 'b', 'c']) {
    registry.join(identity(leader, 'g0'), report(1, undefined));
    registry.join(identity('g0-0', 'g0'), report(2, leader));
  }
  await until('the last leader', () => updates.at(-1)?.groups[0]?.leader === 'c');
  const leaders = updates.slice(1).flatMap(({ groups }) => groups.map(({ leader }) => leader));
  t.deepEqual(
    leaders.filter((leader) => ['a', 'b', 'c'].includes(leader)),
    ['a', 'b', 'c'],
  );
});
