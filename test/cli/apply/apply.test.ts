import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { root, startBroker } from '../../fronts/broker.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { flotilla, type Run } from '../flotilla.ts';

const secretKey = 'the-first-secret-of-alice';

async function start(t: ExecutionContext) {
  t.timeout(180_000);
  const broker = await startBroker(t, { hasUsers: true });
  const dir = tempDir(t);
  const write = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
  };
  const env = {
    FLOTILLA_NAMESRV: broker.clientAddress,
    FLOTILLA_CREDENTIALS_FILE: write('root.key', `${root.accessKey}:${root.secretKey}`),
  };
  const run = (args: readonly string[], input = ''): Promise<Run> =>
    flotilla([...args, '--timeout', '1m'], env, input);
  const apply = (text: string, ...flags: string[]): Promise<Run> =>
    run(['apply', '-f', write('r.yaml', text), '-o', 'name', ...flags]);
  const { admin } = broker.flotilla;
  const topics = async (): Promise<string[]> => (await admin.topics()).map(({ name }) => name).sort();
  return { admin, write, run, apply, topics };
}

test('apply is idempotent, keeps omitted settings, and reverts changes since an export', async (t) => {
  const { admin, write, run, apply } = await start(t);
  write('alice', `${secretKey}\r\n`);
  const file = `
topics:
  orders: { type: FIFO, queues: 2, retention: 1w, maxBacklog: 40GB, groups: all }
consumerGroups:
  audit:
  billing: { retry: 1.5s..1h30m*1.333, idleExpiry: never, maxDeliveryRate: 100/s, maxInFlight: 10 }
users:
  alice: { secretFile: alice, allow: { 'topic:orders': [sub, pub], 'mqtt:a/*': sub } }`;
  const first = await apply(file, '--json');
  t.like(first, { code: 0, stderr: 'changed 4 objects, 0 unchanged\n' });
  t.like((await admin.topic('orders')).config, {
    queues: 2,
    retentionMs: 604_800_000,
    maxBacklogBytes: 40e9,
  });
  await admin.updateGroup({ name: 'billing', paused: true });
  const second = await apply(file);
  t.like(second, { code: 0, stdout: '' });
  t.regex(second.stderr, /billing keeps settings that the file omits: paused true/);

  const { stdout: exported } = await run(['export']);
  t.false((first.stdout + exported).includes(secretKey));
  t.regex(exported, /maxBacklog: 40GB/);
  t.regex(exported, /maxDeliveryRate: 100\s+maxInFlight: 10\b/);
  const users = await admin.users.list();
  await admin.updateTopic({ name: 'orders', maxSendRate: 5 });
  await admin.users.setRule('alice', {
    effect: 'deny',
    resource: 'group',
    match: 'prefix',
    name: '',
    actions: ['sub'],
  });
  const reverted = await run(
    ['apply', '-f', '-', '--prune', 'topics,consumerGroups,users', '-o', 'name'],
    exported,
  );
  t.like(reverted, { code: 0, stdout: 'orders\nalice\n' });
  t.is((await admin.topic('orders')).config.maxSendRate, undefined);
  t.deepEqual(await admin.users.list(), users);
});

test('a file with an impossible change changes nothing', async (t) => {
  const { apply, topics } = await start(t);
  const { code, stderr } = await apply('topics:\n  valid:\n  ready: { type: FIFO }\n  a.b:\nusers:\n  bob:');
  t.is(code, 2);
  t.regex(stderr, /:3: topics.ready: .*type.*\n.*:4: topics.a.b: .*\n.*:6: users.bob: .*secretFile/);
  t.deepEqual(await topics(), ['ready']);
});

test('pruning requires confirmation, and spares internal objects and the caller', async (t) => {
  const { admin, write, apply, topics } = await start(t);
  for (const name of ['%DLQ%old', 'mqtt', 'jobs']) await admin.createTopic({ name, queues: 1 });
  for (const name of ['old', 'queue-jobs']) await admin.updateGroup({ name, maxAttempts: 2 });
  for (const name of ['alice', 'bob']) await admin.users.set({ name, secretKey, administrator: true });
  const asAlice = ['--credentials', write('alice.key', `alice:${secretKey}`)];
  const prune = (...flags: string[]): Promise<Run> =>
    apply(
      'topics: { jobs: }\nconsumerGroups:\nusers:',
      '--prune',
      'topics,consumerGroups,users',
      ...asAlice,
      ...flags,
    );
  const stdout = 'bob\nold\nready\n';
  t.like(await prune('--dry-run', '--yes'), { code: 0, stdout });
  t.like(await prune(), { code: 2, stdout });
  t.like(await prune('--yes'), { code: 0, stdout });
  t.deepEqual(await topics(), ['%DLQ%old', 'jobs', 'mqtt']);

  write('new', 'the-second-secret-of-alice');
  const rotated = await apply('users: { alice: { secretFile: new }, bob: { secretFile: new } }', ...asAlice);
  t.like(rotated, { code: 0, stdout: 'bob\nalice\n' }, "the caller's own key is replaced last");
});

test('apply rotates a secret key once, and never admits a subject that an operator has refused', async (t) => {
  const { admin, write, run, apply } = await start(t);
  await admin.users.set({ name: 'alice', secretKey });
  await admin.users.setRule('alice', {
    effect: 'deny',
    resource: 'subject',
    match: 'exact',
    name: 'a',
    actions: [],
  });
  write('alice', 'the-second-secret-of-alice');
  const file = `
users:
  alice: { secretFile: alice, keepOld: 24h, deny: { 'subject:b*': [] } }
  fleet: { noSecret: true }`;
  t.like(await apply(file), { code: 0, stderr: 'changed 2 objects, 0 unchanged\n' });
  const users = await admin.users.list();
  t.like(users, [{ rules: [{ name: 'a' }, { name: 'b' }] }, { noSecret: true }]);
  t.truthy(users[0]?.oldSecretExpiresAtMs);
  const { stdout: exported } = await run(['export']);
  t.regex(exported, /subject:a: \[\][^]*noSecret: true/);
  t.like(await apply(file), { code: 0, stdout: '' });
  t.deepEqual(await admin.users.list(), users);
});

test('a topic without a type is MIXED, and neither default type is drift', async (t) => {
  const { admin, apply } = await start(t);
  await admin.createTopic({ name: 'old', type: 'NORMAL' });
  const file = 'topics: { old: {}, new: { maxSendRate: 100/s, maxSendBytes: 10MB/s } }';
  t.like(await apply(file), { code: 0, stderr: 'changed 1 object, 1 unchanged\n' });
  t.like((await admin.topic('new')).config, { type: 'MIXED', maxSendRate: 100, maxSendBytes: 1e7 });
  const typed = await apply('topics: { new: { type: NORMAL } }');
  t.like(typed, { code: 0, stdout: '' });
  t.regex(typed.stderr, /keeps the type MIXED/);
});
