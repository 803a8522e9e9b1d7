import test from 'ava';
import { connect } from '../../src/client/connect/connect.ts';
import { done } from '../../src/errors/outcome.ts';
import { placed } from '../../src/model/placement.ts';
import { startGateway } from '../gateway/harness.ts';
import { PartialBackend } from '../support/partial-backend.ts';
import { flotilla } from './flotilla.ts';

const summary = { group: 'billing', configured: true, topics: 1, lag: 5, leased: 0, lagMs: 61_000 };
const letters = {
  brokerGroup: 'g0',
  group: 'billing',
  topic: '%DLQ%billing',
  queueId: 0,
  from: 0,
  end: 3,
  left: 3,
};

test('lists print partial results, name the missing broker groups, and exit with an error', async (t) => {
  const backend = new PartialBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  const { address } = gateway;
  backend.addTopic('orders');
  backend.addTopic('both', { placement: placed(['g0', 'g1'], 1) });
  backend.listGroups = () => Promise.resolve(done([summary]));
  backend.letters = [letters];
  const cases: readonly (readonly [string, RegExp, RegExp])[] = [
    ['topic ls', /^orders +NORMAL/m, /"name": "orders"/],
    ['topic describe both', /^both {2}NORMAL .* ≥ 0 messages$/m, /"missing": \[\s*"g1"\s*\]/],
    ['group ls', /^billing +≥ 1 +≥ 5 +≥ 1 min 1 s +≥ 0/m, /"lag": 5,[^}]*"missing": \[\s*"g1"\s*\]/],
    ['group describe billing', /^billing {2}lag ≥ 0,/m, /"missing": \[\s*"g1"\s*\]/],
    ['dlq redrive billing', /^moved +1$/m, /"moved": 1/],
    ['dlq ls', /^billing +%DLQ%billing +g0 +3/m, /"left": 3/],
  ];
  const run = (command: string, ...args: string[]) =>
    flotilla([...command.split(' '), '--timeout', '5s', ...args], { FLOTILLA_NAMESRV: address });
  for (const [command, table, json] of cases) {
    const [shown, data] = await Promise.all([run(command), run(command, '--json')]);
    t.regex(shown.stdout, table);
    t.regex(data.stdout, json);
    for (const { code, stderr } of [shown, data]) {
      t.is(code, 3, command);
      t.regex(stderr, /^error: broker group g1 has no leader.*^ {2}code {2}NO_LEADER/ms);
    }
  }
  backend.missing = [];
  await run('dlq redrive billing --all-groups');
  t.deepEqual(
    backend.redrives.map(({ isGroupOnly }) => isGroupOnly),
    [true, true, false],
  );
  const [shown, data] = await Promise.all([run('group ls'), run('group ls', '--json')]);
  t.deepEqual([shown.code, data.code], [0, 0]);
  t.notRegex(shown.stdout + data.stdout, /≥|missing/);
});

test('a search names the broker groups that are missing, and fails as lists do', async (t) => {
  const backend = new PartialBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  backend.addTopic('both', { placement: placed(['g0', 'g1'], 1) });
  const search = () =>
    flotilla(['message', 'search', 'both', '--key', 'k2'], { FLOTILLA_NAMESRV: gateway.address });
  const part = await search();
  t.is(part.code, 3);
  t.regex(part.stderr, /^error: broker group g1 has no leader.*^ {2}code {2}NO_LEADER/ms);
  backend.missing = [];
  t.is((await search()).code, 0);
});

test('consume prints the available messages and reports the missing broker group', async (t) => {
  const backend = new PartialBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  backend.addTopic('both', { placement: placed(['g0', 'g1'], 1) });
  backend.addTopic('orders');
  const run = (...args: string[]) => flotilla(args, { FLOTILLA_NAMESRV: gateway.address });
  for (const topic of ['both', 'orders']) await run('produce', topic, 'hello');
  const part = await run('consume', 'both', '-g', 'billing', '-o', 'body');
  t.like(part, { code: 3, stdout: 'hello\n' });
  t.regex(part.stderr, /1 received[^]*^error: broker group g1 has no leader.*^ {2}code {2}NO_LEADER/ms);
  t.like(await run('consume', 'both', '-g', 'audit', '--max', '1'), { code: 0 }, 'it needs nothing more');
  const whole = await run('consume', 'orders', '-g', 'billing');
  t.is(whole.code, 0, 'g1 has nothing of it');
  t.notRegex(whole.stderr, /could not check/);
});

test('consumer groups are changed while a broker group has no leader', async (t) => {
  const backend = new PartialBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  const config = backend.addTopic('orders');
  const queues = [{ queueId: 0, minOffset: 0, maxOffset: 5 }];
  backend.describeTopic = () => Promise.resolve(done({ config, pending: 0, expired: 0, queues }));
  const run = (command: string) =>
    flotilla([...command.split(' '), '--timeout', '3s'], { FLOTILLA_NAMESRV: gateway.address });
  t.like(await run('group set billing --consume-from latest'), { code: 0 });
  t.like(await run('group set billing --max-attempts 5'), { code: 0 });
  t.like(backend.groups.settings('billing'), { maxAttempts: 5, consumeFrom: 'latest' });
  t.like(await run('group reset billing --topic orders --to earliest --yes'), { code: 0 });
  const deletion = await run('group delete billing --yes');
  t.is(deletion.code, 0);
  t.regex(deletion.stderr, /its progress on ≥ 0 topics/);
  t.false(backend.groups.configured.has('billing'));
});

test('the SDK returns partial results to callers that ask which groups are missing', async (t) => {
  const backend = new PartialBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  backend.addTopic('orders', { placement: placed(['g0', 'g1'], 1) });
  await using client = await connect({ addresses: [gateway.address] });
  const { admin } = client;
  const missing: string[] = [];
  const options = { onMissing: (names: readonly string[]) => void missing.push(...names) };
  t.deepEqual(
    (await admin.topics(options)).map(({ name }) => name),
    ['orders'],
  );
  t.deepEqual(await admin.groups(options), []);
  t.deepEqual(await admin.deadLetters(undefined, options), []);
  t.is((await admin.group('billing', options)).group, 'billing');
  t.is((await admin.topic('orders', options)).config.name, 'orders');
  t.deepEqual(missing, ['g1', 'g1', 'g1', 'g1', 'g1']);
  await t.throwsAsync(admin.topics({ timeoutMs: 500 }), { code: 'NO_LEADER' });
});
