import { request } from 'node:http';
import test from 'ava';
import { buildProgram } from '../../src/cli/program.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { keys, rule } from '../gateway/access/support.ts';
import { startGateway, testSecrets } from '../gateway/harness.ts';
import { UserAuthenticator } from '../../src/gateway/access/authenticator.ts';
import { splitAddress } from '../../src/net/address.ts';
import { plainRecord } from '../../src/store/settings/user-record.ts';
import { done, refused, type Outcome } from '../../src/errors/outcome.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import type { GroupSummary } from '../../src/model/groups.ts';
import { placed } from '../../src/model/placement.ts';
import type { TopicTotal } from '../../src/model/topics.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { PartialBackend } from '../support/partial-backend.ts';
import { startDashboard } from './support.ts';

/** Secret keys have no spaces here, as in production. */
const secretKey = 'k'.repeat(32);
const administrator = keys('root', secretKey);

function authenticatorOf(backend: FakeBackend): UserAuthenticator {
  const users = () => backend.access.users;
  return new UserAuthenticator({
    clock: systemClock,
    administrator,
    users,
    secrets: testSecrets,
    clockSkewMs: 60_000,
  });
}

const cookieOf = (response: Response): string => response.headers.get('set-cookie')?.split(';')[0] ?? '';

test('pages need no login if authentication is off, and show the equivalent command', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await using pages = await startDashboard(gateway);
  t.is((await pages.get('/')).headers.get('location'), '/cluster');
  for (const path of ['/cluster', '/topics', '/topics/orders', '/groups', '/groups/billing', '/node']) {
    const response = await pages.get(path);
    const text = await response.text();
    t.is(response.status, 200, path);
    t.regex(response.headers.get('content-security-policy') ?? '', /default-src 'none'; script-src 'self'/);
    t.notRegex(text, /<script(?! type="module" src="\/assets\/)|style=|https?:\/\//, path);
    for (const [, line = ''] of text.matchAll(/data-copy="flotilla ([^"]*)"/g)) {
      const [noun, verb] = line.split(' ');
      const group = buildProgram().commands.find((known) => known.name() === noun);
      t.true(
        group?.commands.some((known) => known.name() === verb),
        `flotilla ${line}`,
      );
    }
  }
  t.is((await pages.get('/nothing')).status, 404);
  t.is((await pages.get('/topics/missing')).status, 200, 'no error page: a reason');
  t.regex(await (await pages.get('/topics/missing')).text(), /topic &quot;missing&quot; does not exist/);
  t.is((await pages.get('/%')).status, 400);
  t.is((await pages.get('/assets/style.css')).headers.get('content-type'), 'text/css; charset=utf-8');
  t.is((await pages.get('/assets/..%2Fpackage.json')).status, 404);
  t.is(await (await pages.get('/livez')).text(), 'ok\n');
});

test('a consumer group page shows partial data and names the broker group without a leader', async (t) => {
  await using gateway = await startGateway({}, undefined, { backend: new PartialBackend([]) });
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/groups/billing')).text();
  t.regex(text, /The leader of g1 has not responded/);
  t.regex(text, /Lag: <strong>≥ 0<\/strong> messages/);
});

test('a shared topic shows the queues that are known when one of its broker groups has no leader', async (t) => {
  const backend = new PartialBackend([]);
  const config = backend.addTopic('clicks', { placement: placed(['g0', 'g1'], 1) });
  const queues = [{ queueId: 3, minOffset: 5, maxOffset: 25 }];
  backend.describeTopic = () => Promise.resolve(done({ config, pending: 2, expired: 0, queues }));
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/topics/clicks')).text();
  t.regex(text, /The leader of g1 has not responded/);
  t.regex(text, /<dt>Pending messages<\/dt><dd>≥ 2</);
  t.regex(text.replaceAll(/<[^>]*>|\s+/g, ' ').replaceAll(/ +/g, ' '), / g0 3 5 25 20 /);
});

/** Two broker groups that share the topic `clicks`. */
class SharingBackend extends FakeBackend {
  readonly silent = new Set<string>();

  override get view(): ClusterView {
    const { clusterName, groups } = super.view;
    return { clusterName, groups: groups.flatMap((group) => [group, { ...group, name: 'g1' }]) };
  }

  override topicTotals = ({ brokerGroup } = { brokerGroup: '' }): Promise<Outcome<readonly TopicTotal[]>> => {
    if (this.silent.has(brokerGroup)) return Promise.resolve(refused('NO_LEADER', 'no leader'));
    const groups = [{ group: 'billing', lag: brokerGroup === 'g0' ? 30 : 4 }];
    return Promise.resolve(done([{ name: 'clicks', sent: 1000, stored: 500, groups }]));
  };

  override listGroups(): Promise<Outcome<readonly GroupSummary[]>> {
    const group = { group: 'billing', configured: false, topics: 1, lag: 34, leased: 0 };
    return Promise.resolve(done([{ ...group, lagMs: 8_040_000 }]));
  }
}

test('a shared topic is one row with the total, shown as a lower bound if a group is silent', async (t) => {
  const backend = new SharingBackend([]);
  const config = backend.addTopic('clicks', { placement: placed(['g1', 'g0'], 1) });
  const queues = [0, 1024].map((queueId) => ({ queueId, minOffset: 0, maxOffset: 0 }));
  backend.describeTopic = () => Promise.resolve(done({ config, pending: 0, expired: 0, queues }));
  await using gateway = await startGateway({}, undefined, { backend });
  const read = async (path: string): Promise<string> => {
    await using pages = await startDashboard(gateway);
    const text = await (await pages.get(path)).text();
    return text.replaceAll(/<[^>]*>|\s+/g, ' ').replaceAll(/ +/g, ' ');
  };
  t.regex(
    await read('/topics'),
    /Broker group clicks NORMAL 4 unknown unknown 1,000 unknown 34 billing g0, g1 1 topic /,
  );
  t.regex(await read('/groups'), /Topics billing 34 0 2 h 14 min no consumers unknown 1 1 consumer group /);
  t.regex(await read('/topics/clicks'), /Broker groups g0, g1 .* Stored 1,000 .* g1 0 0 0 0 none g0 1024 0 /);
  backend.silent.add('g1');
  t.regex(await read('/topics'), /clicks NORMAL 4 unknown unknown ≥ 500 unknown ≥ 30 billing g0, g1 /);
  t.regex(
    await read('/topics/clicks'),
    /The leader of g1 has not responded, .* Stored ≥ 500 .* billing ≥ 30 /,
  );
  t.regex(
    await read('/groups'),
    /Topics billing ≥ 30 unknown ≥ 2 h 14 min unknown unknown ≥ 1 ≥ 1 consumer group /,
  );
  t.regex(await read('/topics?as=csv'), /clicks,NORMAL,4,,,≥ 500,,≥ 30,"g0, g1"/);
  backend.silent.add('g0');
  t.regex(
    await read('/groups'),
    /The leader of g0, g1 has not responded, .* No consumer groups are currently known\./,
  );
});

test('consumer groups are sorted by their lag time', async (t) => {
  const backend = new FakeBackend([{ name: 'b0', live: true, address: 'a:1' }]);
  const times = new Map([
    ['short', 2000],
    ['long', 8_040_000],
    ['none', 0],
  ]);
  const groups = [...times.keys()].map((group) => ({ group, lag: 1 }));
  backend.addTopic('orders');
  backend.topicTotals = () => Promise.resolve(done([{ name: 'orders', sent: 9, stored: 9, groups }]));
  const known = { configured: false, topics: 1, lag: 1, leased: 0 };
  backend.listGroups = () =>
    Promise.resolve(done([...times].map(([group, lagMs]) => ({ ...known, group, lagMs }))));
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  const order = async (sort: string): Promise<readonly string[]> => {
    const text = await (await pages.get(`/groups?sort=${sort}`)).text();
    return [...text.matchAll(/<tr id="row-(\w+)"/g)].map(([, name = '']) => name);
  };
  t.deepEqual(await order('-time'), ['long', 'short', 'none']);
  t.deepEqual(await order('time'), ['none', 'short', 'long']);
});

test('the list of 2,000 topics is paginated and can be exported', async (t) => {
  await using gateway = await startGateway();
  for (let at = 0; at < 2000; at++) gateway.backend.addTopic(`topic-${String(at).padStart(4, '0')}`);
  gateway.backend.addTopic('-1+2');
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/topics?page=40')).text();
  t.is([...text.matchAll(/<tr id="row-topic-/g)].length, 50);
  t.regex(text, /2,001 topics.*page 40 of 41/);
  const file = await pages.get('/topics?as=csv');
  const lines = (await file.text()).split('\r\n');
  t.is(file.headers.get('content-disposition'), 'attachment; filename="topics.csv"');
  t.deepEqual([lines.length, lines[1]?.split(',')[0]], [2003, "'-1+2"]);
});

test('the page of a process shows its newest log lines, and takes a CPU profile', async (t) => {
  await using gateway = await startGateway({}, (backend) => authenticatorOf(backend));
  await using pages = await startDashboard(gateway, { gate: authenticatorOf(gateway.backend) });
  const logIn = async (accessKey: string): Promise<Record<string, string>> => ({
    cookie: cookieOf(await pages.post('/login', { accessKey, secretKey })),
  });
  const root = await logIn('root');
  const text = await (await pages.get('/node', root)).text();
  t.regex(text, /second &lt;i&gt;[\s\S]*&lt;b&gt;[\s\S]*first/, 'newest first, as text');
  t.regex(text, /Take a CPU profile/);
  const file = await pages.post('/node/profile', { seconds: '0.1' }, root);
  t.is(file.headers.get('content-disposition'), 'attachment; filename="broker-0.cpuprofile"');
  t.regex(await file.text(), /^\{"nodes":\[/);
  for (const seconds of ['0', '16', 'x', ''])
    t.regex(await (await pages.post('/node/profile', { seconds }, root)).text(), /at most 15 seconds/);
  const taken = pages.post('/node/profile', { seconds: '0.5' }, root);
  const both = await Promise.all([taken, pages.post('/node/profile', { seconds: '0.5' }, root)]);
  t.deepEqual(new Set(both.map(({ status }) => status)), new Set([200, 409]), 'one at a time');

  const sealedSecret = testSecrets.seal('bob', Buffer.from(secretKey));
  gateway.backend.access.apply({
    kind: 'setUser',
    user: 'bob',
    sealedSecret,
    administrator: false,
    enabled: true,
  });
  const bob = await logIn('bob');
  const seen = await (await pages.get('/node', bob)).text();
  t.notRegex(seen, /second &lt;|Take a CPU profile/);
  t.regex(await (await pages.post('/node/profile', { seconds: '0.1' }, bob)).text(), /FORBIDDEN/);
  await using readOnly = await startDashboard(gateway, { access: 'read' });
  t.notRegex(await (await readOnly.get('/node')).text(), /Take a CPU profile/);
  t.is((await readOnly.post('/node/profile', { seconds: '0.1' })).status, 403);
});

test('live updates include the title and commands, because they may replace an error page', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await using pages = await startDashboard(gateway);
  const { body } = await pages.get('/topics/orders', { accept: 'text/event-stream' });
  let text = '';
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('event: page')) break;
  }
  t.regex(
    text,
    /^event: title\ndata: "orders – test – Flotilla"\n\nevent: commands\ndata: ".*describe orders</,
  );
});

test('a host name that other sites could point at this address is refused', async (t) => {
  await using gateway = await startGateway();
  await using pages = await startDashboard(gateway);
  const statusOf = (host: string): Promise<number | undefined> => {
    const at = { ...splitAddress(pages.http.address), path: '/topics', headers: { host } };
    return new Promise((resolve) => {
      request(at, (response) => resolve(response.resume().statusCode)).end();
    });
  };
  t.is(await statusOf('evil.example:80'), 421);
  for (const host of ['127.0.0.1:1', '[::1]:80', 'localhost', 'FLOTILLA.test:7'])
    t.is(await statusOf(host), 200, host);
});

test('a change requires a form from this process, and does what the preview showed', async (t) => {
  await using gateway = await startGateway();
  const config = gateway.backend.addTopic('orders', { queues: 2 });
  await using pages = await startDashboard(gateway);
  const form = { topic: 'orders', positions: '0:5 1:7' };
  const resets: unknown[] = [];
  const { backend } = gateway;
  const original = backend.resetGroup.bind(backend);
  backend.resetGroup = (reset) => {
    resets.push(reset);
    return original(reset);
  };
  const queues = [0, 1].map((queueId) => ({ queueId, minOffset: 0, maxOffset: 9 }));
  backend.describeTopic = () => Promise.resolve(done({ config, pending: 0, expired: 0, queues }));
  for (const origin of ['https://evil.example', 'null', `http://${pages.http.address}.evil.example`])
    t.is((await pages.post('/groups/billing/reset', form, { origin })).status, 403, origin);
  t.deepEqual(resets, []);
  const changed = await pages.post('/groups/billing/reset', form);
  t.deepEqual([changed.status, changed.headers.get('location')], [303, '/groups/billing']);
  t.like(resets[0], {
    group: 'billing',
    topic: 'orders',
    dryRun: false,
    positions: [
      { queueId: 0, queueOffset: 5 },
      { queueId: 1, queueOffset: 7 },
    ],
  });
  await using readers = await startDashboard(gateway, { access: 'read' });
  t.is((await readers.post('/groups/billing/reset', form)).status, 403);
  t.is((await readers.get('/groups/billing/reset?topic=orders&to=1h')).status, 404);
  t.is(resets.length, 1);
});

test('dead letters are counted before they are redriven', async (t) => {
  await using gateway = await startGateway();
  const place = { brokerGroup: 'g0', group: 'billing', topic: '%DLQ%billing', queueId: 0 };
  gateway.backend.letters = [{ ...place, from: 0, end: 3, left: 3 }];
  await using pages = await startDashboard(gateway);
  t.regex(await (await pages.get('/groups/billing')).text(), /Dead letters: 3/);
  t.regex(await (await pages.get('/groups/billing/redrive')).text(), /1 message would be redriven/);
  t.deepEqual(
    gateway.backend.redrives.map(({ dryRun }) => dryRun),
    [true],
  );
  t.is((await pages.post('/groups/billing/redrive', {})).headers.get('location'), '/groups/billing');
  t.deepEqual(
    gateway.backend.redrives.map(({ dryRun }) => dryRun),
    [true, false],
  );
  await pages.post('/groups/billing/redrive', { allGroups: 'on' });
  t.deepEqual(
    gateway.backend.redrives.map(({ isGroupOnly }) => isGroupOnly),
    [true, true, false],
  );
  gateway.backend.redrive = () =>
    Promise.resolve({ kind: 'done', value: { moved: 1, skipped: 0, next: 3, problem: '' } });
  t.regex(await (await pages.get('/groups/billing/redrive')).text(), /Warning: every consumer group/);
});

test('topics are created, changed and deleted; a deletion needs the name', async (t) => {
  await using gateway = await startGateway();
  const { topics } = gateway.backend;
  await using pages = await startDashboard(gateway);
  const wanted = '/topics?create=orders&type=FIFO&queues=3';
  t.regex(await (await pages.get(wanted)).text(), /creates a FIFO topic with 3 queues/);
  t.is(topics.size, 0, 'nothing has been created yet');
  const created = await pages.post('/topics', { name: 'orders', type: 'FIFO', queues: '3' });
  t.deepEqual([created.status, created.headers.get('location')], [303, '/topics/orders']);
  t.like(topics.get('orders'), { type: 'FIFO', queues: 3, permission: 'READ_WRITE' });
  t.regex(await (await pages.get(wanted)).text(), /topic &quot;orders&quot; already exists/);
  t.is((await pages.post('/topics', { name: 'x', type: 'FIFO', queues: 'many' })).status, 409);

  const preview = await (await pages.get('/topics/orders/change?queues=5&permission=READ&index=off')).text();
  t.regex(preview, /3 settings would change/);
  t.is(topics.get('orders')?.queues, 3, 'nothing has changed yet');
  t.regex(
    await (await pages.get('/topics/orders/change?queues=2')).text(),
    /number of queues cannot be reduced/,
  );
  await pages.post('/topics/orders/change', { queues: '5', permission: 'READ', index: 'off' });
  t.like(topics.get('orders'), { queues: 5, permission: 'READ', index: 'off' });

  t.is((await pages.post('/topics/orders/delete', { name: 'other' })).status, 409);
  t.true(topics.has('orders'));
  t.is((await pages.post('/topics/orders/delete', { name: 'orders' })).headers.get('location'), '/topics');
  t.false(topics.has('orders'));
});

test('with authentication, a login is required and users see only their own resources', async (t) => {
  await using gateway = await startGateway({}, (backend) => authenticatorOf(backend));
  gateway.backend.addTopic('orders');
  gateway.backend.addTopic('secret');
  const sealedSecret = testSecrets.seal('alice', Buffer.from(secretKey));
  const rules = [rule('allow topic orders sub')];
  gateway.backend.access.restore(
    plainRecord({ name: 'alice', sealedSecret, administrator: false, enabled: true, rules }),
  );
  await using pages = await startDashboard(gateway, { gate: authenticatorOf(gateway.backend) });
  const hidden = await pages.get('/topics?sort=lag');
  t.deepEqual([hidden.status, hidden.headers.get('location')], [303, '/login?next=%2Ftopics%3Fsort%3Dlag']);
  t.is((await pages.get('/cluster', { accept: 'text/event-stream', cookie: 'x=1' })).status, 200);
  t.is((await pages.post('/groups/billing/reset', {})).headers.get('location'), '/login');

  const login = { accessKey: 'alice', secretKey, next: '/topics' };
  t.is((await pages.post('/login', { ...login, secretKey: 'x'.repeat(20) })).status, 401);
  const entered = await pages.post('/login', login);
  t.deepEqual([entered.status, entered.headers.get('location')], [303, '/topics']);
  t.regex(entered.headers.get('set-cookie') ?? '', /; HttpOnly; SameSite=Strict$/);
  for (const next of [
    'https://evil.example',
    '//evil.example',
    String.raw`/\evil.example`,
    '/.//evil.example',
  ])
    t.is((await pages.post('/login', { ...login, next })).headers.get('location'), '/cluster', next);

  const cookie = cookieOf(entered);
  const topics = await (await pages.get('/topics', { cookie })).text();
  t.true(topics.includes('/topics/orders') && !topics.includes('secret'));
  t.regex(await (await pages.get('/topics/secret', { cookie })).text(), /or you have no access to it/);

  gateway.backend.access.apply({ kind: 'deleteUser', user: 'alice' });
  t.is((await pages.get('/topics', { cookie })).status, 303, 'a deleted user is logged out immediately');
  t.is((await pages.post('/login', login)).status, 401);
});

test('repeated failed logins are throttled, and a logout ends the session', async (t) => {
  await using gateway = await startGateway({}, (backend) => authenticatorOf(backend));
  await using pages = await startDashboard(gateway, { gate: authenticatorOf(gateway.backend) });
  const login = { accessKey: 'root', secretKey };
  const cookie = cookieOf(await pages.post('/login', login));
  t.is((await pages.get('/cluster', { cookie })).status, 200);
  await pages.post('/logout', {}, { cookie });
  t.is((await pages.get('/cluster', { cookie })).status, 303);
  for (let tries = 0; tries < 10; tries++)
    await pages.post('/login', { ...login, secretKey: `guess number ${tries} of many` });
  const late = await pages.post('/login', login);
  t.is(late.status, 401);
  t.regex(await late.text(), /too many failed logins; retry in 10 minutes/);
});
