import { getEventListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { z } from 'zod';
import { connect, json, topic, type StandardSchema, type Verdict } from '../../src/client/index.ts';
import { fakeFlotilla } from '../../src/testing/index.ts';
import { until } from '../gateway/forward/harness.ts';
import { brokerWith, firstDeadLetter, numbers, warningsOf } from './support.ts';

const invalid = { code: 'INVALID_ARGUMENT' };
const payments = topic('payments', json<number>());
const transactional = { name: 'payments', type: 'TRANSACTION' } as const;

test.serial('the id of a transaction that has ended is refused before the work runs', async (t) => {
  const { flotilla } = await brokerWith(t, transactional);
  const transactions = flotilla.transactions(payments, () => 'unknown');
  const unwanted = (): Promise<never> => t.fail('the work ran');
  await t.throwsAsync(
    transactions.run(1, () => Promise.reject(new Error('no')), { id: 'failed' }),
    { message: 'no' },
  );
  await transactions.run(2, () => t.throwsAsync(transactions.run(3, unwanted, { id: 'paid' }), invalid), {
    id: 'paid',
  });
  await t.throwsAsync(transactions.run(4, unwanted, { id: 'failed' }), {
    ...invalid,
    message: /rolled back/,
  });
  await t.throwsAsync(transactions.run(5, unwanted, { id: 'paid' }), { ...invalid, message: /committed/ });
  t.deepEqual(
    (await flotilla.sent(payments)).map(({ value }) => value),
    [2],
  );
});

test.serial('the id of a recalled message is refused, without harming sends of the same turn', async (t) => {
  const { flotilla } = await brokerWith(t, { name: 'reminders', type: 'DELAY' });
  await flotilla.recall(await flotilla.send('reminders', 'old', { id: 'cart', delayMs: 60_000 }));
  const again = flotilla.send('reminders', 'new', { id: 'cart', delayMs: 0 });
  const neighbour = flotilla.send('reminders', 'other', { delayMs: 0 });
  await t.throwsAsync(again, { ...invalid, message: /recalled/ });
  await neighbour;
  t.deepEqual(
    (await flotilla.sent('reminders')).map(({ value }) => value.toString()),
    ['other'],
  );
});

test.serial('receipts say which sends were duplicates', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  await flotilla.send('orders', 'x', { id: 'b' });
  const receipts = await flotilla.sendBatch(
    'orders',
    ['a', 'b', 'c'].map((id) => ({ id, value: 'x' })),
  );
  t.deepEqual(
    receipts.map(({ duplicate }) => duplicate),
    [false, true, false],
  );
});

test.serial(
  'transaction objects of one topic do not decide for each other, and outlive each other',
  async (t) => {
    const { flotilla } = await brokerWith(t, transactional);
    const requests: string[] = [];
    const checkOf = (name: string) => (): Verdict => {
      requests.push(name);
      return 'rollback';
    };
    const first = flotilla.transactions(payments, checkOf('first'));
    const second = flotilla.transactions(payments, checkOf('second'));
    await first.run(1, async () => {
      flotilla.pass(10_000);
      await delay(2500);
    });
    t.deepEqual(requests, []);
    await second[Symbol.asyncDispose]();
    // The commit is refused for lack of time, which leaves the transaction open.
    const options = { timeoutMs: 10_000 };
    await t.throwsAsync(first.run(2, () => Promise.resolve((options.timeoutMs = -1)), options));
    flotilla.pass(10_000);
    await until(() => requests.length > 0, 'the remaining check is called');
    t.deepEqual(requests, ['first']);
  },
);

test.serial('filters that are plainly mistakes are refused with the right form', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  const mistakes = {
    'new, paid': /"new \|\| paid"/,
    'new OR paid': /"new \|\| paid"/,
    'price > 20': /sql: "price > 20"/,
    "a='b'": /sql/,
    'order.*': /wildcards/,
  };
  for (const [filter, message] of Object.entries(mistakes)) {
    t.throws(() => flotilla.consumer('orders', { group: 'g', filter }), { ...invalid, message });
    t.throws(() => flotilla.reader('orders', { filter }), invalid);
  }
  for (const filter of ['*', 'a || b', 'in stock', 'env=prod', 'a->b'])
    t.notThrows(() => flotilla.reader('orders', { filter }));
});

test.serial('an unknown option causes one warning that names the nearest real one', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  const typos: object = { delay: 5, headers: {}, fifo: true };
  const warnings = await warningsOf(/has no option/, async () => {
    for (const _ of numbers(2)) await flotilla.send('orders', 'x', typos);
    const consumerOptions = { group: 'g', concurency: 2 };
    flotilla.consumer('orders', consumerOptions);
    const update = { name: 'g', maxAttemps: 2 };
    await flotilla.admin.updateGroup(update);
  });
  t.deepEqual(
    warnings.map((warning) => /did you mean "(\w+)"/.exec(warning)?.[1]),
    ['delayMs', 'properties', 'messageGroup', 'concurrency', 'maxAttempts'],
  );
});

test.serial('options that are passed to run cause a warning', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  const consumer = flotilla.consumer('orders', { group: 'g' });
  const untyped: { run(handler: () => void, options: object): Promise<void> } = consumer;
  const warnings = await warningsOf(/second argument/, async () => {
    await Promise.all([untyped.run(() => undefined, { concurrency: 2 }), consumer.close()]);
  });
  t.is(warnings.length, 1);
});

test.serial('options that follow the address in connect cause a warning', async (t) => {
  const untyped: (address: string, options: object) => Promise<unknown> = connect;
  const warnings = await warningsOf(/connect ignores/, async () => {
    await t.throwsAsync(untyped('not an address', { credentials: {} }));
  });
  t.is(warnings.length, 1);
});

test.serial('a misspelled dryRun is refused', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  const reset = { group: 'g', topic: 'orders', to: 'latest', create: true, dryrun: true } as const;
  await t.throwsAsync(flotilla.admin.resetGroup(reset), { ...invalid, message: /is spelled dryRun/ });
});

test.serial('an asynchronous hook that fails causes a warning, not an unhandled rejection', async (t) => {
  const hooks: object = { connected: () => Promise.reject(new Error('the logger is down')) };
  const warnings = await warningsOf(/the logger is down/, async () => {
    await using flotilla = await fakeFlotilla({ topics: ['orders'], hooks });
    await flotilla.send('orders', 'x');
  });
  t.is(warnings.length, 1);
});

test.serial(
  'a tag with surrounding whitespace is trimmed with a warning, so that filters match it',
  async (t) => {
    const { flotilla } = await brokerWith(t, 'orders');
    t.is((await warningsOf(/the tag "new "/, () => flotilla.send('orders', 'x', { tag: 'new ' }))).length, 1);
    t.is((await flotilla.consumer('orders', { group: 'g', filter: 'new' }).receive()).length, 1);
  },
);

test.serial('an asynchronous schema works at both ends and keeps the order of the calls', async (t) => {
  const { flotilla } = await brokerWith(t, { name: 'accounts', type: 'FIFO' });
  const validate = async (value: unknown): Promise<unknown> => {
    await delay(50 - 10 * Number(value));
    return typeof value === 'number' ? { value } : { issues: [{ message: 'not a number' }] };
  };
  const schema: StandardSchema<unknown, number> = { '~standard': { version: 1, validate } };
  const accounts = topic('accounts', json(schema));
  const options = { messageGroup: 'a' };
  const first = flotilla.send(accounts, 0, options);
  flotilla.post(accounts, 1, options);
  await Promise.all([first, flotilla.sendBatch(accounts, [{ value: 2, ...options }])]);
  await flotilla.sendAll(accounts, [3], { each: () => options });
  await t.throwsAsync(flotilla.send(accounts, null, options), { ...invalid, message: 'not a number' });
  const handled: number[] = [];
  const consumer = flotilla.consumer(accounts, { group: 'g' });
  await consumer.run(({ value }) => handled.push(value) === 4 && void consumer.close());
  const received = await flotilla.consumer(accounts, { group: 'h' }).receive();
  for (const values of [
    handled,
    ...[received, await flotilla.sent(accounts)].map((all) => all.map(({ value }) => value)),
  ])
    t.deepEqual(values, numbers(4));
});

test.serial(
  'a message that cannot be decoded is reported to the hook, and its dead letter has the error',
  async (t) => {
    const { flotilla, failures } = await brokerWith(t, 'orders');
    const { messageId } = await flotilla.send('orders', '"x"');
    const throwing = z.string().transform((): string => {
      throw new Error('bad transform');
    });
    const orders = topic('orders', json(throwing));
    await t.throwsAsync(flotilla.send(orders, 'x'), { ...invalid, message: /bad transform/ });
    void flotilla.consumer(orders, { group: 'g' }).run(() => t.fail());
    t.regex((await firstDeadLetter(flotilla, 'g')).properties['DLQ_ERROR'] ?? '', /bad transform/);
    t.like(failures, [{ messageId, attempt: 1 }]);
  },
);

test.serial('a value that no consumer could decode is refused when it is sent', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  await t.throwsAsync(flotilla.send(topic('orders', json(z.date())), new Date()), {
    ...invalid,
    message: /after conversion to JSON/,
  });
  await t.notThrowsAsync(flotilla.send(topic('orders', json(z.coerce.date())), new Date()));
});

test.serial('compressed bodies arrive as they were sent', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  // Uncompressed it is larger than a broker accepts.
  const body = 'x'.repeat(8 << 20);
  await flotilla.send('orders', body, { compress: true });
  t.true((await flotilla.consumer('orders', { group: 'g' }).receive())[0]?.value.toString() === body);
});

test.serial('calls leave nothing behind in a signal that they share', async (t) => {
  const { flotilla } = await brokerWith(t, 'orders');
  const { signal } = new AbortController();
  await flotilla.consumer('orders', { group: 'g' }).receive({ waitMs: 0, signal });
  await flotilla.reader('orders').pull({ queueId: 0, offset: 0 }, { signal });
  for await (const _ of flotilla.reader('orders', { signal })) t.fail();
  await flotilla.admin.topics({ signal });
  t.deepEqual(getEventListeners(signal, 'abort'), []);
  // Where `AbortSignal.any` keeps its references.
  t.false(
    Object.getOwnPropertySymbols(signal).some(({ description }) => description === 'kDependantSignals'),
  );
});

test.serial('a retry policy may be a list of durations', async (t) => {
  const { flotilla } = await brokerWith(t);
  const { retry } = await flotilla.admin.updateGroup({ name: 'g', retry: [250, '1.5s', '2m'] });
  t.deepEqual(retry, { kind: 'list', delaysMs: [250, 1500, 120_000] });
  await t.throwsAsync(flotilla.admin.updateGroup({ name: 'g', retry: ['soon'] }), {
    ...invalid,
    message: /retry\[0\]/,
  });
});
