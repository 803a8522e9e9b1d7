import test from 'ava';
import { done, refused } from '../../src/errors/outcome.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { defaultGroupSettings } from '../../src/model/groups.ts';
import { placed } from '../../src/model/placement.ts';
import { startGateway } from '../gateway/harness.ts';
import { startDashboard, wordsOf } from './support.ts';

test('settings that routes omit are shown as the leader reports them, and a change preserves them', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  const config = {
    ...backend.addTopic('orders'),
    unconsumed: 'drop',
    maxSendRate: 5000,
    index: 'off',
  } as const;
  backend.describeTopic = () => Promise.resolve(done({ config, pending: 0, expired: 0, queues: [] }));
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/topics/orders')).text();
  t.regex(wordsOf(text), /deleted by retention Send quota 5,000 messages per second Message index off/);
  t.regex(text, /selected>drop<[^]*value="5000"[^]*selected>off</);
  const plan = await (
    await pages.get('/topics/orders/change?maxSendRate=0&index=off&unconsumed=unchanged')
  ).text();
  t.regex(wordsOf(plan), /1 setting would change\. .* per second 5,000 unlimited /);
  t.deepEqual(plan.match(/(?<=type="hidden" )[^>]*/g), ['name="maxSendRate" value="0"']);
});

test('settings that no leader reports are unknown, and the form proposes none', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  gateway.backend.describeTopic = () => Promise.resolve(refused('NO_LEADER', 'no leader'));
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/topics/orders')).text();
  t.regex(wordsOf(text), /Unconsumed messages unknown Send quota unknown Message index unknown/);
  t.notRegex(text, /selected>(keep|on)<|value="0"/);
});

test('the form offers MIXED only for a topic that can be converted, and previews the conversion', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  gateway.backend.reportedFormat = dataFormats.newest;
  gateway.backend.addTopic('accounts', { type: 'FIFO' });
  await using pages = await startDashboard(gateway);
  const textOf = async (path: string): Promise<string> => (await pages.get(path)).text();
  t.regex(await textOf('/topics/orders'), /selected>NORMAL<\/option><option>MIXED</);
  t.notRegex(await textOf('/topics/accounts'), /MIXED/);
  const plan = await textOf('/topics/orders/change?type=MIXED');
  t.regex(wordsOf(plan), /Type NORMAL MIXED .*cannot be changed back/);
  t.deepEqual(plan.match(/(?<=type="hidden" )[^>]*/g), ['name="type" value="MIXED"']);
  t.regex(await textOf('/topics/accounts/change?type=MIXED'), /has type FIFO.*type cannot be changed/);
});

test('the confirmation of a deletion counts the delayed messages, which are in no queue yet', async (t) => {
  await using gateway = await startGateway();
  const config = gateway.backend.addTopic('reminders');
  gateway.backend.describeTopic = () => Promise.resolve(done({ config, pending: 7, expired: 0, queues: [] }));
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/topics/reminders/delete')).text();
  t.regex(wordsOf(text), /It also deletes 7 delayed or uncommitted messages/);
});

test('the page shows the retention and the backlog limit, and the preview warns of expiring messages', async (t) => {
  await using gateway = await startGateway();
  const config = { ...gateway.backend.addTopic('ledger'), retentionMs: Infinity, maxBacklogMessages: 500 };
  gateway.backend.reportedFormat = dataFormats.newest;
  const queues = [{ queueId: 0, minOffset: 2, maxOffset: 9 }];
  gateway.backend.describeTopic = () => Promise.resolve(done({ config, pending: 0, expired: 0, queues }));
  await using pages = await startDashboard(gateway);
  const textOf = async (path: string): Promise<string> => (await pages.get(`/topics/ledger${path}`)).text();
  t.regex(wordsOf(await textOf('')), /Retention forever Backlog limit 500 messages, then sends are refused/);
  const plan = await textOf('/change?retention=default&maxBacklogMessages=500');
  t.regex(wordsOf(plan), /Retention forever default .*up to 7 messages will expire/);
  t.deepEqual(plan.match(/(?<=type="hidden" )[^>]*/g), ['name="retention" value="default"']);
  t.regex(await textOf('/change?retention=soon'), /retention: .* is not a duration/);
});

test('the form accepts the values that the flags accept, and refuses the others', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  backend.reportedFormat = dataFormats.newest;
  backend.addTopic('orders');
  await using pages = await startDashboard(gateway);
  const textOf = async (path: string): Promise<string> => (await pages.get(`/topics/orders${path}`)).text();
  t.regex(
    wordsOf(await textOf('/change?maxBacklogBytes=10GiB')),
    /Max backlog bytes unlimited 10,737,418,240/,
  );
  await pages.post('/topics/orders/change', {
    maxBacklogBytes: '10GiB',
    maxSendBytes: '1.5 MB',
    permission: 'read',
  });
  t.like(backend.topics.get('orders'), {
    maxBacklogBytes: 10 * 2 ** 30,
    maxSendBytes: 1_500_000,
    permission: 'READ',
  });
  t.regex(
    await textOf(''),
    /<input name="maxBacklogBytes" value="10GiB"/,
    'a number field would reject the unit',
  );
  t.regex(await textOf('/change?maxBacklogBytes=10Gb'), /is not a size/);
  t.regex(await textOf('/change?maxSendRate=1KiB'), /is not a non-negative integer/);
  t.regex(await textOf('/change?queues=1025'), /from 1 to 1024/);
  t.regex(await textOf('/change?unconsumed=dorp'), /is not one of keep, drop/);
});

test('the preview refuses what `topic update --dry-run` refuses', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  backend.reportedFormat = dataFormats.newest;
  const placement = placed(['g0', 'g1'], 1, 4);
  let config = { ...backend.addTopic('accounts', { type: 'FIFO', queues: 4 }), placement };
  backend.describeTopic = () => Promise.resolve(done({ config, pending: 0, expired: 0, queues: [] }));
  await using pages = await startDashboard(gateway);
  const preview = async (query: string): Promise<string> =>
    wordsOf(await (await pages.get(`/topics/accounts/change?${query}`)).text());
  t.regex(await preview('index=levels'), /cannot be changed to levels/);
  t.regex(await preview('queues=6'), /can only grow to a multiple of 4/);
  t.regex(await preview('queues=8'), /1 setting would change/);
  config = { ...config, placement: { ...placement, formerOwners: placement.owners } };
  t.regex(await preview('queues=8'), /cannot be changed yet/);
});

test('a preview requires a newer data format only for the settings that change', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  backend.reportedFormat = dataFormats.retention - 1;
  backend.addTopic('orders');
  backend.describeGroup = (group) =>
    Promise.resolve(done({ group, settings: defaultGroupSettings, queues: [], subscriptions: [] }));
  await using pages = await startDashboard(gateway);
  const textOf = async (path: string): Promise<string> => wordsOf(await (await pages.get(path)).text());
  for (const path of [
    '/topics/orders/change?retention=1h',
    '/topics?create=refunds&type=MIXED_FIFO',
    '/groups/billing/change?idleExpiry=7d',
  ])
    t.regex(await textOf(path), /does not use data format 7 yet/);
  for (const path of [
    '/topics/orders/change?retention=default&maxBacklogBytes=0&maxSendRate=5',
    '/groups/billing/change?idleExpiry=default&maxAttempts=3',
  ])
    t.regex(await textOf(path), /1 setting would change/);
});
