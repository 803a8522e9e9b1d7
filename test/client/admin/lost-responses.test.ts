import { Server, ServerCredentials } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { done, refused } from '../../../src/errors/outcome.ts';
import { createAdminService } from '../../../src/fronts/native/admin/admin.ts';
import { AdminClient, type AdminClientOptions } from '../../../src/client/admin/admin-client.ts';
import type { FakeBackend } from '../../support/fake-backend.ts';
import { Proxy } from '../../support/proxy.ts';
import { startGateway } from '../../gateway/harness.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';

interface Served {
  readonly backend: FakeBackend;
  readonly proxy: Proxy;
  readonly admin: AdminClient;
  /** The calls that the cluster received. */
  readonly requests: string[];
}

/** Starts a cluster with the topic `t` and a client. The first `lost` changes are applied, but their responses are lost. */
async function serve(
  t: ExecutionContext,
  lost: number,
  options: Partial<AdminClientOptions> = {},
): Promise<Served> {
  const gateway = await startGateway();
  const proxy = await Proxy.listen(gateway.address);
  const { backend } = gateway;
  const admin = new AdminClient({
    addresses: [proxy.address],
    timeoutMs: 5000,
    persistent: true,
    ...options,
  });
  t.teardown(async () => {
    admin[Symbol.dispose]();
    await proxy[Symbol.asyncDispose]();
    await gateway[Symbol.asyncDispose]();
  });
  const requests: string[] = [];
  const respond = <T>(what: string, value: T): T => {
    requests.push(what);
    if (requests.length <= lost) proxy.cut();
    return value;
  };
  backend.addTopic('t');
  backend.deleteTopic = (name) => {
    const outcome = backend.topics.delete(name) ? done(null) : refused('TOPIC_NOT_FOUND', `no topic ${name}`);
    return Promise.resolve(respond('delete', outcome));
  };
  const redrive = backend.redrive.bind(backend);
  backend.redrive = (request) => respond('redrive', redrive(request));
  const createTopic = backend.createTopic.bind(backend);
  backend.createTopic = (config) => {
    const isOther = backend.topics.has(config.name) && backend.topics.get(config.name)?.type !== config.type;
    return respond(
      'create',
      isOther ? Promise.resolve(refused('TOPIC_EXISTS', 'it differs')) : createTopic(config),
    );
  };
  return { backend, proxy, admin, requests };
}

test('after a lost response, a topic that is gone counts as deleted', async (t) => {
  const { admin, requests } = await serve(t, 1);
  await admin.deleteTopic('t');
  t.deepEqual(requests, ['delete', 'delete']);
  await t.throwsAsync(admin.deleteTopic('t'), { code: 'TOPIC_NOT_FOUND' });
});

test('after a lost response, an identical topic counts as created', async (t) => {
  const { admin, requests } = await serve(t, 2);
  const config = { name: 'new', type: 'FIFO', queues: 3, permission: 'READ' } as const;
  t.deepEqual(await admin.createTopic(config), config);
  t.is(requests.length, 3);
});

test('after a lost response, a refusal does not prove that nothing happened', async (t) => {
  const { admin, backend } = await serve(t, 1);
  const createTopic = backend.createTopic.bind(backend);
  backend.createTopic = (config) => {
    const created = createTopic(config);
    backend.addTopic(config.name, { type: 'DELAY' });
    return created;
  };
  const config = { name: 'new', type: 'FIFO', queues: 3, permission: 'READ' } as const;
  await t.throwsAsync(admin.createTopic(config), {
    code: 'OUTCOME_UNKNOWN',
    message: /TOPIC_EXISTS: .*type is DELAY, not FIFO/,
  });
});

test('a redrive is never retried, and a lost response does not count as a refusal', async (t) => {
  const { admin, requests } = await serve(t, 1);
  const step = {
    topic: '%DLQ%c',
    brokerGroup: 'g0',
    queueId: 0,
    from: 3,
    until: 7,
    max: 2,
    to: '',
    dryRun: false,
  };
  await t.throwsAsync(admin.redrive(step), { code: 'OUTCOME_UNKNOWN' });
  t.deepEqual(requests, ['redrive']);
  t.like(await admin.redrive(step), { moved: 1 });
});

test('a change is unknown if all its responses are lost, but not if it never arrived', async (t) => {
  const { admin, requests } = await serve(t, Infinity, { timeoutMs: 8000 });
  await t.throwsAsync(admin.deleteTopic('t'), { code: 'OUTCOME_UNKNOWN' });
  t.true(requests.length > 2, 'retried until the timeout');
  const once = await serve(t, Infinity, { persistent: false });
  await t.throwsAsync(once.admin.deleteTopic('t'), { code: 'OUTCOME_UNKNOWN' });
  t.is(once.requests.length, 2);
  await once.proxy[Symbol.asyncDispose]();
  await t.throwsAsync(once.admin.deleteTopic('t'), { code: 'UNREACHABLE' });
});

// Serial, because a concurrent test could get the port while it is free.
test.serial('a call survives a restart of the only reachable process', async (t) => {
  const gateway = await startGateway();
  gateway.backend.addTopic('t');
  const address = gateway.address;
  await gateway[Symbol.asyncDispose]();
  const { definition, implementation } = createAdminService(new Gateway({ backend: gateway.backend }));
  const server = new Server();
  server.addService(definition, implementation);
  t.teardown(() => server.forceShutdown());
  const reasons: string[] = [];
  const start = (reason: string): void => {
    reasons.push(reason);
    server.bindAsync(address, ServerCredentials.createInsecure(), () => undefined);
  };
  using shortTimeout = new AdminClient({ addresses: [address], timeoutMs: 5000, onSilence: start });
  await t.throwsAsync(shortTimeout.listTopics(), { code: 'UNREACHABLE', message: /ECONNREFUSED/ });
  using admin = new AdminClient({ addresses: [address], persistent: true, onSilence: start });
  t.is((await admin.listTopics()).length, 1);
  t.is(reasons.length, 1);
  t.regex(reasons[0] ?? '', /ECONNREFUSED/);
});

test('a process that is slow to accept a connection gets the full call timeout', async (t) => {
  const { admin, proxy } = await serve(t, 0, { persistent: false, timeoutMs: 60_000 });
  proxy.freeze();
  const listed = admin.listTopics();
  setTimeout(() => proxy.thaw(), 5000);
  t.is((await listed).length, 1);
});

test('without a leader the next address is asked; NO_LEADER if no address knows one', async (t) => {
  const [cutOff, whole] = [await serve(t, 0), await serve(t, 0)];
  cutOff.backend.listTopics = () => Promise.resolve(refused('NO_LEADER', 'no majority'));
  const addresses = ['127.0.0.1:1', cutOff.proxy.address, whole.proxy.address];
  using admin = new AdminClient({ addresses });
  t.is((await admin.listTopics()).length, 1);
  using alone = new AdminClient({ addresses: addresses.slice(0, 2) });
  await t.throwsAsync(alone.listTopics(), { code: 'NO_LEADER', message: 'no majority' });
});
