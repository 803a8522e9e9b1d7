import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { done } from '../../src/errors/outcome.ts';
import { startGateway } from '../gateway/harness.ts';
import { startDashboard } from './support.ts';

test('a trace shows when a majority had the message, and the effect of a reset', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  backend.addTopic('orders');
  await using flotilla = await connect({ addresses: [gateway.address] });
  const { messageId } = await flotilla.send('orders', 'hello');
  const next = { position: 1, passed: 0 };
  backend.found = backend.storedIn('orders').map((record) => ({ record, next }));
  const place = { topic: 'orders', queueId: 0, queueOffset: 0, brokerGroup: 'g0', position: 0 };
  const step = { ...place, clientId: '', attempt: 0, broker: 'a', term: 1, atMs: 1 };
  backend.trace = {
    steps: [
      { ...step, step: 'synced', group: '' },
      { ...step, step: 'reset', group: 'billing' },
    ],
    consumption: [],
    gaps: [],
  };
  await using pages = await startDashboard(gateway);
  const text = (await (await pages.get(`/messages?id=${messageId}&in=orders`)).text()).replaceAll(
    /<[^>]*>/g,
    '',
  );
  t.regex(text, /synced to a majority \(estimated time\) a, term 1/);
  t.regex(text, /skipped or rewound in an offset reset by consumer group billing/);
});

test('the progress of a consumer group begins with its lag, which fits on a phone', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  const queue = { topic: 'orders', queueId: 0, committedOffset: 5, maxOffset: 9, lag: 4, leased: 1 };
  const status = { group: 'billing', settings: backend.groups.settings('billing'), subscriptions: [] };
  backend.describeGroup = () => Promise.resolve(done({ ...status, queues: [queue] }));
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/groups/billing')).text();
  const headers = Array.from(text.matchAll(/<th [^>]*>([^<]*)/g), ([, header]) => header);
  t.deepEqual(headers, ['Topic', 'Queue', 'Lag', 'Lag time', 'Committed', 'Next offset', 'In flight']);
  t.notRegex(text, /backlog/i);
});

test('the reset form and command do not default to a dead-letter topic', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  const queue = { queueId: 0, committedOffset: 5, maxOffset: 9, lag: 4, leased: 1 };
  const queues = ['%DLQ%billing', 'orders'].map((topic) => ({ ...queue, topic }));
  const status = { group: 'billing', settings: backend.groups.settings('billing'), subscriptions: [] };
  backend.describeGroup = () => Promise.resolve(done({ ...status, queues }));
  await using pages = await startDashboard(gateway);
  const text = await (await pages.get('/groups/billing')).text();
  t.regex(text, /<select name="topic"><option>orders<\/option><option>%DLQ%billing</);
  t.regex(text, /group reset billing --topic orders /);
});

test('an unknown message id stays in the form, with an error', async (t) => {
  await using gateway = await startGateway();
  await using pages = await startDashboard(gateway);
  const id = '0180C5486073CE22407926010200000013';
  const faults = [
    [id, 'No stored message has this id.'],
    [id.slice(1), 'No stored message has this id: it has 33 digits, but client-generated ids have 34.'],
    [id.toLowerCase(), 'No stored message has this id: client-generated ids are upper case.'],
    [
      'hello',
      'No stored message has this id: client-generated ids contain only the characters 0 to 9 and A to F.',
    ],
  ] as const;
  for (const [wanted, fault] of faults) {
    const text = await (await pages.get(`/messages?id=${wanted}`)).text();
    t.true(text.includes(`name="id" value="${wanted}"`), wanted);
    t.true(text.includes(`>${fault}</p>`), fault);
    t.regex(text, /<input name="key"/);
  }
});
