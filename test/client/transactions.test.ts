import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { connect, json, topic, type Flotilla, type HalfMessage, type Hooks } from '../../src/client/index.ts';
import { fakeFlotilla } from '../../src/testing/index.ts';
import { until } from '../gateway/forward/harness.ts';
import { clusterAndClient } from './cluster.ts';

type Lost = Parameters<NonNullable<Hooks['lost']>>[0];

const payments = topic('payments', json<{ amount: number }>());

test.serial(
  'a transaction commits after its work, rolls back if it throws, and is checked if its sender dies',
  async (t) => {
    t.timeout(300_000);
    const lost: Lost[] = [];
    const { cluster, flotilla } = await clusterAndClient(t, {
      hooks: { lost: (event) => void lost.push(event) },
    });
    await cluster.createTopic({ name: 'payments', queues: 1, type: 'TRANSACTION' });
    const checked: HalfMessage<{ amount: number }>[] = [];
    await using transactions = flotilla.transactions(payments, (half) => {
      checked.push(half);
      if (half.value.amount === 4) throw new Error('no database');
      return half.value.amount === 3 ? 'commit' : 'rollback';
    });
    const result = await transactions.run({ amount: 1 }, (half) => Promise.resolve(half.messageId), {
      tag: 'eu',
    });
    t.regex(result, /^01[0-9A-F]{32}$/);
    const failure = new Error('card refused');
    await t.throwsAsync(
      transactions.run({ amount: 2 }, () => Promise.reject(failure)),
      { is: failure },
    );

    // This producer never reports the outcome of its transaction.
    const dying = await connect({ addresses: cluster.namesrvAddresses });
    const others = dying.transactions(payments, () => 'unknown');
    const begin = (amount: number): Promise<void> =>
      new Promise((resolve) => {
        void others.run({ amount }, () => {
          resolve();
          return new Promise(() => undefined);
        });
      });
    await Promise.all([begin(3), begin(4)]);
    await dying.close({ drainMs: 0 });
    await until(() => checked.length > 1, 'the cluster sent a transaction check');
    t.deepEqual(new Set(checked.map(({ value }) => value.amount)), new Set([3, 4]));
    t.like(checked[0], { topic: 'payments' });
    t.like(lost[0], {
      call: 'check',
      error: { code: 'INVALID_ARGUMENT', message: '`check` failed: no database' },
    });
    const consumer = flotilla.consumer(payments, { group: 'billing' });
    const amounts: number[] = [];
    while (amounts.length < 2)
      for (const message of await consumer.receive()) {
        amounts.push(message.value.amount);
        await message.ack();
      }
    t.deepEqual(amounts, [1, 3]);
  },
);

test.serial(
  'a commit that fails after the work is unknown while the cluster can still check it',
  async (t) => {
    const flotilla = await fakeFlotilla({ topics: [{ name: 'payments', type: 'TRANSACTION' }] });
    const transactions = flotilla.transactions(payments, () => 'unknown');
    const gone = transactions.run({ amount: 1 }, () => flotilla.admin.deleteTopic('payments'));
    await t.throwsAsync(gone, { code: 'TOPIC_NOT_FOUND' });
    await flotilla.admin.createTopic({ name: 'payments', type: 'TRANSACTION' });
    // A closed client must not use up this time.
    const longTimeout = { timeoutMs: 600_000 };
    const cutOff = transactions.run({ amount: 2 }, () => flotilla.close({ drainMs: 0 }), longTimeout);
    await t.throwsAsync(cutOff, { code: 'OUTCOME_UNKNOWN', message: /the local transaction succeeded/ });
    await t.throwsAsync(
      transactions.run({ amount: 3 }, () => Promise.resolve(), longTimeout),
      { code: 'CLOSED' },
    );
    const delayed = { topic: 'reminders', messageId: '1', place: undefined, recallHandle: 'a' };
    await t.throwsAsync(flotilla.recall(delayed, longTimeout), { code: 'CLOSED' });
  },
);

test.serial('close waits for open transactions, and names those that stay open', async (t) => {
  const lost: Lost[] = [];
  const start = (): Promise<Flotilla> =>
    fakeFlotilla({
      topics: ['orders', { name: 'payments', type: 'TRANSACTION' }],
      hooks: { lost: (event) => void lost.push(event) },
    });
  /** Resolves when the work has begun. */
  const begin = (flotilla: Flotilla, work: () => Promise<unknown>): Promise<{ ended: Promise<unknown> }> =>
    new Promise((resolve) => {
      const transactions = flotilla.transactions(payments, () => 'unknown');
      const ended = transactions.run({ amount: 1 }, () => {
        setImmediate(() => resolve({ ended }));
        return work();
      });
    });
  const longTimeout = await start();
  const { ended } = await begin(longTimeout, async () => {
    await sleep(50);
    return longTimeout.send('orders', 'the work may still send');
  });
  await longTimeout.close();
  t.like(await ended, { topic: 'orders' });
  t.deepEqual(lost, []);

  const shortTimeout = await start();
  await begin(shortTimeout, () => new Promise(() => undefined));
  await shortTimeout.close({ drainMs: 50 });
  t.is(lost.length, 1);
  t.like(lost[0], { call: 'transaction', error: { code: 'OUTCOME_UNKNOWN' } });
  t.regex(lost[0]?.error.message ?? '', /open transactions: 1/);
});
