import test from 'ava';
import { buildProgram } from '../../../src/cli/program.ts';
import { settingsIn } from '../../../src/cli/shared/settings.ts';
import {
  FlotillaError,
  json,
  topic as typed,
  type Flotilla,
  type NewTopic,
} from '../../../src/client/index.ts';
import {
  coversPlacement,
  defaultType,
  readyForDefaultType,
} from '../../../src/gateway/admin/topic-creation.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { placed } from '../../../src/model/placement.ts';
import { topicSettings, topicTypes, withTopicDefaults, type TopicConfig } from '../../../src/model/topics.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { brokerWith } from '../support.ts';
import { silentGroup } from '../../../src/gateway/view/routes.ts';

/** Parses the command in a hint as the CLI does, carries it out, and returns the name of its topic. */
async function follow({ admin }: Flotilla, hint: string, newName: string): Promise<string> {
  const [, verb, written = '', flags = ''] =
    /`flotilla topic (create|update) '?([^\s'`]+)'?([^`]*)`/.exec(hint) ?? [];
  const topicCommands = buildProgram().commands.find((one) => one.name() === 'topic')?.commands;
  const command = topicCommands?.find((one) => one.name() === verb);
  if (command?.parseOptions(flags.split(' ')).unknown.length !== 0) throw new Error(`cannot follow: ${hint}`);
  const topic = {
    name: written === 'NAME' ? newName : written,
    ...settingsIn(topicSettings, command.opts()),
  };
  return (await (verb === 'create' ? admin.createTopic(topic) : admin.updateTopic(topic))).name;
}

test('creating a tuned topic compares only the named settings, and changes nothing', async (t) => {
  const declared = { name: 'orders', type: 'NORMAL', queues: 2, maxSendRate: 5 } as const;
  const { admin } = (await brokerWith(t, declared, { name: 'accounts', type: 'FIFO', queues: 1 })).flotilla;
  const tuning = {
    type: 'MIXED',
    queues: 4,
    retentionMs: 3_600_000,
    permission: 'READ',
    index: 'off',
  } as const;
  const tuned = await admin.updateTopic({ name: 'orders', ...tuning });
  for (const topic of [{ name: 'orders' }, declared, { ...declared, brokerGroups: 1 }, tuned])
    t.deepEqual(await admin.createTopic(topic), tuned);
  t.like(await admin.createTopic({ name: 'accounts' }), { type: 'FIFO', queues: 1 });
  for (const impossible of [{ type: 'FIFO' }, { index: 'levels' }] as const)
    await t.throwsAsync(admin.createTopic({ name: 'orders', ...impossible }), {
      code: 'TOPIC_EXISTS',
      message: /choose another name$/,
    });
});

test('the command in a TOPIC_EXISTS error makes the same creation succeed', async (t) => {
  const name = 'eu|orders';
  const { flotilla } = await brokerWith(t, {
    name,
    type: 'DELAY',
    queues: 2,
    retentionMs: 60_000,
    maxSendRate: 5,
  });
  const differences: readonly Omit<NewTopic, 'name'>[] = [
    { queues: 8 },
    { type: 'MIXED', queues: 1 },
    { retentionMs: 0 },
    { maxSendRate: 0 },
    { retentionMs: Infinity, maxSendBytes: 1e7, maxBacklogBytes: 1025, maxBacklogMessages: 7 },
    { permission: 'READ', unconsumed: 'drop', backlogPolicy: 'drop-oldest', index: 'off' },
  ];
  for (const settings of differences) {
    const error = await t.throwsAsync(flotilla.admin.createTopic({ name, ...settings }), {
      code: 'TOPIC_EXISTS',
    });
    await follow(flotilla, error.message, '');
    await flotilla.admin.createTopic({ name, ...settings });
  }
});

test('the command in a TOPIC_TYPE_MISMATCH error works for every type of topic and message', async (t) => {
  t.timeout(120_000);
  const { flotilla } = await brokerWith(t);
  const sends: Record<string, (name: string) => Promise<unknown>> = {
    normal: (name) => flotilla.send(name, 'a'),
    fifo: (name) => flotilla.send(name, 'a', { messageGroup: 'g' }),
    delay: (name) => flotilla.send(name, 'a', { delayMs: 60_000 }),
    priority: (name) => flotilla.send(name, 'a', { priority: 1 }),
    both: (name) => flotilla.send(name, 'a', { priority: 1, delayMs: 60_000 }),
    async transaction(name) {
      await using transactions = flotilla.transactions(typed(name, json<string>()), () => 'unknown');
      await transactions.run('a', () => Promise.resolve());
    },
  };
  const accepted: Record<string, string[]> = {};
  for (const type of [undefined, ...topicTypes])
    for (const [kind, send] of Object.entries(sends)) {
      const { name } = await flotilla.admin.createTopic({ name: `${type}-${kind}`, type, queues: 1 });
      try {
        await send(name);
        (accepted[type ?? 'untyped'] ??= []).push(kind);
      } catch (error) {
        if (!FlotillaError.is(error, 'TOPIC_TYPE_MISMATCH')) throw error;
        await send(await follow(flotilla, error.message, `${name}-new`));
      }
    }
  t.deepEqual(accepted, {
    untyped: ['normal', 'delay', 'transaction'],
    NORMAL: ['normal'],
    FIFO: ['fifo'],
    DELAY: ['delay'],
    TRANSACTION: ['transaction'],
    PRIORITY: ['normal', 'delay', 'priority', 'both'],
    MIXED: ['normal', 'delay', 'transaction'],
    MIXED_FIFO: ['normal', 'fifo', 'delay', 'transaction'],
  });
  const missing = await t.throwsAsync(flotilla.send('missing', 'a'), { instanceOf: FlotillaError });
  await flotilla.send(await follow(flotilla, missing.next, 'missing'), 'a', { delayMs: 60_000 });
});

test('a PRIORITY topic gives unmarked messages priority 0, and delayed ones their own priority', async (t) => {
  const { flotilla } = await brokerWith(t, { name: 'jobs', type: 'PRIORITY', queues: 3 });
  for (const value of ['a', 'b']) await flotilla.send('jobs', value);
  await flotilla.send('jobs', 'late', { delayMs: 60_000 });
  await flotilla.send('jobs', 'urgent', { delayMs: 60_000, priority: 2 });
  await flotilla.sendBatch('jobs', [{ value: 'c' }, { value: 'high', priority: 1 }]);
  t.like(await flotilla.admin.topic('jobs'), { pending: 2 });
  flotilla.pass(60_000);
  for await (const { priority } of flotilla.reader('jobs', { follow: true })) if (priority === 2) break;
  await using consumer = flotilla.consumer('jobs', { group: 'g' });
  const values: string[] = [];
  while (values.length < 6) values.push(...(await consumer.receive()).map(({ value }) => value.toString()));
  t.deepEqual(values, ['urgent', 'high', 'a', 'b', 'c', 'late']);
});

test('a topic without a type is NORMAL where MIXED would be refused or slower', (t) => {
  const backend = new FakeBackend([]);
  backend.reportedFormat = dataFormats.classic - 1;
  const typeOf = (topic: NewTopic): string => defaultType(withTopicDefaults(topic), backend.view);
  t.like(readyForDefaultType(backend.view, false), { code: 'CHANGE_PENDING' });
  t.like(readyForDefaultType({ ...backend.view, groups: [] }, true), { code: 'NO_LEADER' });
  t.is(typeOf({ name: 'orders' }), 'NORMAL');
  backend.reportedFormat = dataFormats.classic;
  t.is(typeOf({ name: 'orders' }), 'MIXED');
  const groups = [...backend.view.groups, silentGroup('g9')];
  t.is(
    defaultType(withTopicDefaults({ name: 'orders' }), { ...backend.view, groups, isProvisional: true }),
    'MIXED',
  );
  for (const topic of [
    { name: 'x'.repeat(250) },
    { name: '%DLQ%g' },
    { name: 'mqtt', index: 'levels' },
  ] as const)
    t.is(typeOf(topic), 'NORMAL');
});

const topicIn = (groups: string[], goal = groups): TopicConfig => ({
  ...withTopicDefaults({ name: 'orders' }),
  placement: { ...placed(groups, 1), goal },
});

test('a topic that was spread further still has the broker groups that its creation names', (t) => {
  const covers = (wanted: TopicConfig): boolean =>
    coversPlacement(topicIn(['g0', 'g1']), wanted, { clusterName: 'test', groups: [] });
  t.true(covers(topicIn(['g1'])));
  t.true(covers(topicIn(['g2'], ['1'])));
  t.false(covers(topicIn(['g2'])));
  t.false(covers(topicIn(['g0', 'g1', 'g2'], ['3'])));
});

test('quotas, but not backlog limits, may be written as rates', async (t) => {
  const name = 'orders';
  const { flotilla } = await brokerWith(t, { name, maxSendRate: '100/s' });
  const { admin } = flotilla;
  t.like(await admin.updateTopic({ name, maxSendBytes: '10MB/s' }), { maxSendRate: 100, maxSendBytes: 1e7 });
  await follow(flotilla, '`flotilla topic update orders --max-send-rate 7/s --max-send-bytes 1KiB/sec`', '');
  t.like((await admin.topic(name)).config, { maxSendRate: 7, maxSendBytes: 1024 });
  await t.throwsAsync(follow(flotilla, '`flotilla topic update orders --max-backlog 1MB/s`', ''), {
    message: /expected a size/,
  });
  for (const maxSendRate of ['100/m', '10MB/s', '/s', '-1/s'])
    await t.throwsAsync(admin.updateTopic({ name, maxSendRate }), {
      code: 'INVALID_ARGUMENT',
      message: /100\/s/,
    });
});
