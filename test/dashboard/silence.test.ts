import test from 'ava';
import { done, refused } from '../../src/errors/outcome.ts';
import { startGateway } from '../gateway/harness.ts';
import { connect } from '../../src/client/index.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import { placed } from '../../src/model/placement.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { PartialBackend } from '../support/partial-backend.ts';
import { startDashboard, wordsOf } from './support.ts';

const noLeader = refused('NO_LEADER', 'no leader');

test('while no leader responds, pages keep their data and forms, and explain why', async (t) => {
  const gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await using pages = await startDashboard(gateway);
  const read = async (path: string): Promise<string> => (await pages.get(path)).text();
  t.notRegex(await read('/topics'), /has not responded/);
  await gateway[Symbol.asyncDispose]();
  const texts = await Promise.all(
    ['/topics', '/topics/orders', '/groups/billing', '/messages?topic=orders&key=k1'].map(read),
  );
  const [topics = '', topic = '', group = '', search = ''] = texts;
  t.regex(topics, /<tr id="row-orders"/);
  t.regex(topics, /The leader of g0 has not responded, so topics may be missing/);
  t.regex(topic, /<h1>orders<\/h1>[^]*<dt>Stored<\/dt><dd><span class="unknown">unknown</);
  t.regex(
    group,
    /<h1>billing<\/h1>[^]*has not responded, so the existence of this consumer group cannot be determined/,
  );
  t.regex(search, /name="key" value="k1"[^]*None of the cluster\S+ addresses responded in time\./);
  for (const text of texts) t.false(text.includes(gateway.address), 'no connection error text');
});

test('a failed search shows the reason below its form', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/messages?topic=orders&from=soon')).text();
  t.regex(text, /name="from" value="soon"[^]*From &quot;soon&quot;: expected a timestamp/);
});

test('a live page stays unchanged until three responses in a row are missing', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  await using pages = await startDashboard(gateway);
  const { body } = await pages.get('/groups/billing', { accept: 'text/event-stream' });
  let text = '';
  let misses = 0;
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('The leader of g0 has not responded')) break;
    if (!text.includes('event: page') || misses > 0) continue;
    backend.describeGroup = () => {
      misses += 1;
      return Promise.resolve(refused('NO_LEADER', 'No leader'));
    };
  }
  // Each request is made twice.
  t.is(misses, 6);
  t.is([...text.matchAll(/event: page/g)].length, 2);
});

test('a consumer group without fresh data keeps its last figures, with their age', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  const groups = ['billing', 'audit'].map((group) => ({ group, lag: 7 }));
  backend.topicTotals = () => Promise.resolve(done([{ name: 'orders', sent: 9, stored: 9, groups }]));
  const queue = { topic: 'orders', queueId: 3, committedOffset: 5, maxOffset: 9, lag: 4, leased: 1 };
  const status = { group: 'billing', settings: backend.groups.settings('billing'), subscriptions: [] };
  backend.describeGroup = () => Promise.resolve(done({ ...status, queues: [queue] }));
  await using pages = await startDashboard(gateway);
  const read = async (path: string): Promise<string> => wordsOf(await (await pages.get(path)).text());
  t.regex(await read('/groups/billing'), /Lag: 4 messages, .* orders 3 4 /);
  await read('/groups');
  backend.describeGroup = () => Promise.resolve(noLeader);
  const known = await read('/groups/billing');
  t.regex(
    known,
    /The leader of g0 has not responded, .* Next: run flotilla cluster health to find the cause/,
  );
  t.regex(
    known,
    / its current progress cannot be determined\. .* Connected clients unknown Last known state, /,
  );
  t.regex(known, /Last known state, .* ago The lag was 4 messages .* up to 17, .* orders 3 4 5 9 1 History /);
  t.regex(await read('/groups/audit'), /Last known state, .* ago The lag was 7 messages/, 'from the list');
  t.notRegex(await read('/groups/other'), /Last known state,/);
  backend.describeGroup = () => Promise.resolve(refused('GROUP_NOT_FOUND', 'no consumer group billing'));
  t.regex(await read('/groups/billing'), /^Consumer groups billing no consumer group billing /);
});

test('consumer groups stay listed while their leader is silent, with unknown numbers', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  const groups = [{ group: 'billing', lag: 7 }];
  backend.topicTotals = () => Promise.resolve(done([{ name: 'orders', sent: 9, stored: 9, groups }]));
  await using pages = await startDashboard(gateway);
  const read = async (): Promise<string> => wordsOf(await (await pages.get('/groups')).text());
  t.regex(await read(), /billing 7 /);
  backend.topicTotals = () => Promise.resolve(refused('FORBIDDEN', 'no'));
  let text = '';
  do text = await read();
  while (!text.includes('has not responded'));
  t.regex(text, / billing unknown unknown unknown unknown unknown unknown ≥ 1 consumer group$/);
});

test('stale data from a silent broker group is shown below the current data of the others', async (t) => {
  const backend = new PartialBackend([]);
  backend.missing = [];
  const queue = { topic: 'orders', committedOffset: 0, maxOffset: 9, leased: 0 };
  const queues = [
    { ...queue, queueId: 0, lag: 2 },
    { ...queue, queueId: 1, lag: 5 },
  ];
  const status = { group: 'billing', settings: backend.groups.settings('billing'), subscriptions: [] };
  backend.describeGroup = () => Promise.resolve(done({ ...status, queues }));
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  const read = async (): Promise<string> => wordsOf(await (await pages.get('/groups/billing')).text());
  t.notRegex(await read(), /Last known state,/);
  backend.missing = ['g1'];
  backend.describeGroup = () => Promise.resolve(done({ ...status, queues: queues.slice(0, 1) }));
  const text = await read();
  t.regex(text, /The leader of g1 has not responded, .* Lag: ≥ 2 messages, .* Connected clients unknown /);
  t.regex(text, /Last known state, .* ago The lag was 5 messages Topic .* In flight orders 1 5 0 9 0 /);
});

/** Two broker groups, each with a leader. */
class TwoLeaders extends FakeBackend {
  override get view(): ClusterView {
    const { clusterName, groups } = super.view;
    return { clusterName, groups: groups.flatMap((group) => [group, { ...group, name: 'g1' }]) };
  }
}

test('no leader is blamed where several could be late', async (t) => {
  const backend = new TwoLeaders([]);
  await using gateway = await startGateway({}, undefined, { backend });
  backend.describeGroup = () => Promise.resolve(noLeader);
  await using pages = await startDashboard(gateway);
  const text = wordsOf(await (await pages.get('/groups/billing')).text());
  t.regex(text, /^Consumer groups billing The request timed out, so the existence /);
});

test('a change with an unknown effect keeps its form and explains why', async (t) => {
  const gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await using pages = await startDashboard(gateway);
  const read = async (path: string): Promise<string> => (await pages.get(path)).text();
  const invalid = await read('/groups/billing/reset?topic=orders&to=soon');
  t.regex(invalid, /name="topic" value="orders"[^]*name="to" value="soon"/);
  t.regex(invalid, /&quot;soon&quot; is not a valid position/);
  t.notRegex(invalid, /cannot be previewed/);
  await read('/topics/orders');
  await gateway[Symbol.asyncDispose]();
  const paths = ['/groups/billing/reset?topic=orders&to=1h', '/groups/billing/redrive'];
  const [reset = '', redrive = ''] = await Promise.all(paths.map(read));
  t.regex(reset, /name="to" value="1h"/);
  t.regex(wordsOf(reset), /Reset billing on orders The change cannot be previewed right now\. .* Next: /);
  t.regex(wordsOf(redrive), /Dead letters of billing The change cannot be previewed right now\. .* Next: /);
});

test('the topic list and the delete page explain unknown numbers from a silent leader', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  gateway.backend.topicTotals = () => Promise.resolve(refused('FORBIDDEN', 'no'));
  await using pages = await startDashboard(gateway);
  const read = async (path: string): Promise<string> => wordsOf(await (await pages.get(path)).text());
  t.regex(
    await read('/topics'),
    /The leader of g0 has not responded, so the figures for these topics are incomplete\./,
  );
  t.regex(
    await read('/topics/orders/delete'),
    /The leader of g0 has not responded, .* This permanently deletes: unknown ?\./,
  );
});

test('an unknown topic may exist in a silent broker group', async (t) => {
  const backend = new PartialBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  const read = async (): Promise<string> => wordsOf(await (await pages.get('/topics/orders')).text());
  t.regex(await read(), /^Topics orders cannot determine whether topic &quot;orders&quot; exists, .* g1 /);
  backend.missing = [];
  t.regex(await read(), /topic &quot;orders&quot; does not exist/);
});

test('an open message stays on the page when its leader stops responding', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  backend.addTopic('orders');
  await using flotilla = await connect({ addresses: [gateway.address] });
  const { messageId } = await flotilla.send('orders', 'hello');
  const next = { position: 1, passed: 0 };
  backend.found = backend.storedIn('orders').map((record) => ({ record, next }));
  await using pages = await startDashboard(gateway);
  const path = `/messages?id=${messageId}&in=orders`;
  const { body } = await pages.get(path, { accept: 'text/event-stream' });
  let text = '';
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('event: page')) backend.searchMessages = () => Promise.resolve(noLeader);
    if (text.includes('Below is')) break;
  }
  const last = text.slice(text.lastIndexOf('event: page'));
  t.regex(last, /no leader.*Below is the last known state of the message.*>hello</);
  const form = await (await pages.get(path)).text();
  t.true(form.includes(`name="id" value="${messageId}"`));
  t.regex(
    form,
    /data-live[^]*The message cannot be looked up right now[^]*no leader[^]*Next: /,
    'it appears automatically once the cluster responds',
  );
});

test('a topic may have consumer groups where its leader is silent', async (t) => {
  const backend = new PartialBackend([]);
  backend.addTopic('orders', { placement: placed(['g0', 'g1'], 1) });
  backend.topicTotals = () => Promise.resolve(done([{ name: 'orders', sent: 0, stored: 0, groups: [] }]));
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  t.regex(wordsOf(await (await pages.get('/topics/orders')).text()), /Consumer groups unknown Queues/);
});
