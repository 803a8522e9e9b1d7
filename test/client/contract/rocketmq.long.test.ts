// Needs real processes, because it tests the SDK against RocketMQ.
import test from 'ava';
import { connect, type Flotilla } from '../../../src/client/index.ts';
import { rocketmqFault, RocketmqServer } from './rocketmq/rocketmq-server.ts';
import { contract } from './suite.ts';

const fault =
  process.env['FLOTILLA_ROCKETMQ'] === undefined ? 'opt-in: set FLOTILLA_ROCKETMQ=1' : rocketmqFault();
/** RocketMQ requires these consumer groups to exist. */
const groups = ['ledger', 'mail', 'billing', 'counting', 'one-way', 'repeats'];
let server: RocketmqServer | undefined;
let flotilla: Flotilla;

if (fault === undefined) {
  test.after.always(() => server?.[Symbol.asyncDispose]());
  const start = async (topics: Parameters<typeof RocketmqServer.start>[0]): Promise<Flotilla> => {
    server = await RocketmqServer.start(topics, groups);
    flotilla = await connect({ addresses: server.address, timeoutMs: 180_000 });
    return flotilla;
  };
  contract(start, { isFlotilla: false });
  ownTests();
} else test.skip(`the contract at a RocketMQ 5 proxy (${fault})`, () => undefined); // Opt-in: it needs Java.

function ownTests(): void {
  test.serial('RocketMQ: a failed message is redelivered, and a rejected one is not', async (t) => {
    t.timeout(300_000);
    await flotilla.send('orders', 'one', {
      tag: 'new',
      keys: ['a', 'b'],
      properties: { n: '1' },
      traceContext: 'x',
    });
    const consumer = flotilla.consumer('orders', { group: 'billing' });
    const attempts: number[] = [];
    await consumer.run(async (message) => {
      const { value, attempt, tag, keys, properties, traceContext } = message;
      t.like({ tag, keys, traceContext }, { tag: 'new', keys: ['a', 'b'], traceContext: 'x' });
      t.is(properties['n'], '1');
      t.is(value.toString(), 'one');
      attempts.push(attempt);
      if (attempt === 1) throw new Error('not yet');
      await message.reject();
      void consumer.close();
    });
    t.deepEqual(attempts, [1, 2]);
    await using again = flotilla.consumer('orders', { group: 'billing' });
    t.deepEqual(await again.receive({ waitMs: 5000 }), []);
  });

  test.serial('RocketMQ: many messages at once, and a batch', async (t) => {
    t.timeout(300_000);
    const values = Array.from({ length: 200 }, (_, at) => `many ${at}`);
    t.is(await flotilla.sendAll('orders', values), 200);
    const receipts = await flotilla.sendBatch('orders', [{ value: 'many a' }, { value: 'many b' }]);
    t.is(receipts.length, 2);
    const consumer = flotilla.consumer('orders', { group: 'counting' });
    const seen = new Set<string>();
    await consumer.run(({ value }) => {
      if (value.toString().startsWith('many')) seen.add(value.toString());
      if (seen.size === 202) void consumer.close();
    });
    t.is(seen.size, 202);
  });

  test.serial('RocketMQ: a refusal has a code', async (t) => {
    // A topic that does not exist has no type.
    await t.throwsAsync(flotilla.send('nowhere', 'x'), { code: 'TOPIC_TYPE_MISMATCH' });
    await t.throwsAsync(flotilla.send('accounts', 'x'), { code: 'TOPIC_TYPE_MISMATCH' });
  });

  test.serial('RocketMQ: a message that is sent again is stored again', async (t) => {
    t.timeout(300_000);
    for (const _ of [1, 2]) await flotilla.send('orders', 'twice', { id: 'order-2', tag: 'twice' });
    const consumer = flotilla.consumer('orders', { group: 'repeats', filter: 'twice' });
    const ids: string[] = [];
    await consumer.run(({ id }) => {
      ids.push(id);
      if (ids.length === 2) void consumer.close();
    });
    t.deepEqual(ids, ['order-2', 'order-2']);
  });

  test.serial('RocketMQ: a delayed message can be recalled', async (t) => {
    const reminder = await flotilla.send('reminders', 'your cart', { delayMs: 3_600_000 });
    await t.notThrowsAsync(flotilla.recall(reminder));
  });

  test.serial('RocketMQ: features that need the Flotilla API are unsupported', async (t) => {
    await t.throwsAsync(flotilla.admin.topics(), { code: 'UNSUPPORTED' });
    await t.throwsAsync(flotilla.reader('orders').pull({ queueId: 0, offset: 0 }), { code: 'UNSUPPORTED' });
    await t.throwsAsync(
      async () => {
        for await (const message of flotilla.reader('orders')) t.fail(message.id);
      },
      { code: 'UNSUPPORTED' },
    );
  });
}
