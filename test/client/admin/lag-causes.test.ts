import test from 'ava';
import { lagCauses } from '../../../src/client/admin/lag-causes.ts';

const queue = { topic: 'orders', queueId: 0, committedOffset: 0, maxOffset: 900, lag: 900, leased: 10 };
const status = {
  group: 'billing',
  queues: [queue],
  subscriptions: [{ topic: 'orders', filter: 'tag *', clientId: 'c1' }],
};
const stall = {
  topic: 'orders',
  queueId: 0,
  retrying: 0,
  overdue: 0,
  blocked: 0,
  error: '',
  offset: 0,
  attempt: 1,
  clientId: 'c1',
  ageMs: 40_000,
};
const kindsOf = (...args: Parameters<typeof lagCauses>) => lagCauses(...args).map(({ kind }) => kind);

test('consumers are slow only if their rate is known and too low for the backlog', (t) => {
  t.deepEqual(kindsOf(status), []);
  t.deepEqual(
    kindsOf(status, () => ({ inRate: 500, outRate: 500 })),
    [],
  );
  t.regex(
    lagCauses(status, () => ({ inRate: 50, outRate: 20 }))[0]?.what ?? '',
    /20 .* 50 .* do not catch up/,
  );
  t.regex(lagCauses(status, () => ({ inRate: 10, outRate: 100 }))[0]?.what ?? '', /catch up in about 10/);
});

test('failing, blocked and overdue messages are not blamed on slow consumers', (t) => {
  const stuck = () => ({ inRate: 0, outRate: 0 });
  t.deepEqual(kindsOf({ ...status, stalls: [{ ...stall, retrying: 900 }] }, stuck), ['retries']);
  t.deepEqual(kindsOf({ ...status, stalls: [{ ...stall, retrying: 1, blocked: 5 }] }, stuck), ['blocked']);
  t.deepEqual(kindsOf({ ...status, stalls: [{ ...stall, overdue: 900 }] }, stuck), ['overdue']);
});

test("a group's own dead letters are not lag, unlike those of another group that it consumes", (t) => {
  const queues = ['%DLQ%billing', 'orders'].map((topic) => ({ ...queue, topic, leased: 0 }));
  const topicsOf = (group: string) =>
    lagCauses({ group, queues, subscriptions: [] }).map(({ topic }) => topic);
  t.deepEqual(topicsOf('billing'), ['orders']);
  t.deepEqual(topicsOf('repair'), ['%DLQ%billing', 'orders']);
});
