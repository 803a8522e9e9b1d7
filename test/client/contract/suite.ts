import test from 'ava';
import { FlotillaError, json, topic, type Flotilla, type NewTopic } from '../../../src/client/index.ts';
import { refusesWrongArguments } from './wrong-arguments.ts';

const topics: readonly NewTopic[] = [
  { name: 'orders', type: 'NORMAL', queues: 2 },
  { name: 'accounts', type: 'FIFO' },
  { name: 'reminders', type: 'DELAY' },
  { name: 'payments', type: 'TRANSACTION' },
];
const orders = topic('orders', json<{ id: number }>());

/** What users may rely on, whatever cluster the client is connected to. */
export function contract(
  start: (topics: readonly NewTopic[]) => Promise<Flotilla>,
  { isFlotilla = true } = {},
): void {
  /** Runs a test only against Flotilla. Other servers have no readers or admin API, and word their refusals differently. */
  const flotillaTest = isFlotilla ? test.serial : test.serial.skip;
  let flotilla: Flotilla;
  test.before(async (t) => {
    t.timeout(isFlotilla ? 60_000 : 200_000);
    flotilla = await start(topics);
  });
  test.after.always(() => flotilla.close());

  flotillaTest('a message is stored once, however often it is sent', async (t) => {
    const first = await flotilla.send(orders, { id: 1 }, { id: 'order-1', tag: 'new', keys: ['a', 'b'] });
    t.is(first.messageId, 'order-1');
    t.deepEqual(await flotilla.send(orders, { id: 1 }, { id: 'order-1' }), { ...first, duplicate: true });
    const found = [];
    for await (const { id, value, tag, keys } of flotilla.reader(orders))
      found.push({ id, value, tag, keys });
    t.deepEqual(found, [{ id: 'order-1', value: { id: 1 }, tag: 'new', keys: ['a', 'b'] }]);
  });

  flotillaTest(
    'a message is acknowledged if its handler returns, and redelivered if it throws',
    async (t) => {
      const retry = { kind: 'list', delaysMs: [100] } as const;
      await flotilla.admin.updateGroup({ name: 'billing', retry });
      t.deepEqual((await flotilla.admin.updateGroup({ group: 'billing' })).retry, retry);
      const consumer = flotilla.consumer(orders, { group: 'billing' });
      const attempts: number[] = [];
      await consumer.run(({ value, attempt }) => {
        t.deepEqual(value, { id: 1 });
        attempts.push(attempt);
        if (attempt === 1) throw new Error('not yet');
        // Not awaited: it waits for this handler.
        void consumer.close();
      });
      t.deepEqual(attempts, [1, 2]);
      const { queues } = await flotilla.admin.group('billing');
      t.is(
        queues.reduce((sum, { lag }) => sum + lag, 0),
        0,
      );
    },
  );

  flotillaTest('a rejected message is a dead letter, and can be redriven', async (t) => {
    await using consumer = flotilla.consumer(orders, { group: 'audit' });
    const [message] = await consumer.receive({ max: 1 });
    await message?.reject();
    const [letters] = await flotilla.admin.deadLetters('audit');
    t.is(letters?.left, 1);
    t.deepEqual(await flotilla.admin.redrive({ group: 'audit' }), {
      moved: 1,
      skipped: 0,
      problem: undefined,
      missing: [],
    });
    const [again] = await consumer.receive({ max: 1 });
    t.deepEqual(again?.value, { id: 1 });
    await again?.ack();
  });

  test.serial('messages of a message group come in the order of the calls', async (t) => {
    const steps = Array.from({ length: 20 }, (_, at) => String(at));
    for (const step of steps) await flotilla.send('accounts', step, { messageGroup: 'account-7' });
    const consumer = flotilla.consumer('accounts', { group: 'ledger' });
    const seen: string[] = [];
    await consumer.run(({ value, messageGroup }) => {
      t.is(messageGroup, 'account-7');
      seen.push(value.toString());
      if (seen.length === steps.length) void consumer.close();
    });
    t.deepEqual(seen, steps);
  });

  flotillaTest('a consumer group that is reset gets messages again, also while it consumes', async (t) => {
    const consumer = flotilla.consumer('accounts', { group: 'replay' });
    const seen: string[] = [];
    const last = '19';
    await consumer.run(async ({ value }) => {
      seen.push(value.toString());
      if (value.toString() !== last) return;
      if (seen.length > 20) void consumer.close();
      else {
        const reset = { group: 'replay', topic: 'accounts', to: 'earliest' } as const;
        const [plan] = (await flotilla.admin.resetGroup({ ...reset, dryRun: true })).filter(
          ({ before }) => before > 0,
        );
        t.is(plan?.after, 0);
        await flotilla.admin.resetGroup(reset);
      }
    });
    const steps = Array.from({ length: 20 }, (_, at) => String(at));
    t.deepEqual(seen, [...steps, ...steps]);
  });

  flotillaTest('a reset creates a consumer group only on request', async (t) => {
    const reset = { group: 'repaly', topic: 'accounts', to: 'latest', dryRun: true } as const;
    const unknown = { code: 'GROUP_NOT_FOUND', message: /did you mean "replay"\?$/ };
    await t.throwsAsync(flotilla.admin.resetGroup(reset), unknown);
    await flotilla.admin.resetGroup({ ...reset, create: true });
    await t.throwsAsync(flotilla.admin.resetGroup({ ...reset, dryRun: false }), unknown);
    await flotilla.admin.resetGroup({ ...reset, create: true, dryRun: false });
    const { queues } = await flotilla.admin.group('repaly');
    t.true(queues.some(({ committedOffset }) => committedOffset === 20));
  });

  test.serial('a delayed message is delivered after its delay', async (t) => {
    const sentMs = Date.now();
    const { place } = await flotilla.send('reminders', 'your cart', { delayMs: 1500 });
    t.is(place, undefined);
    await using consumer = flotilla.consumer('reminders', { group: 'mail' });
    const [message] = await consumer.receive({ max: 1 });
    t.is(message?.value.toString(), 'your cart');
    t.true(Date.now() - sentMs >= 1500);
    await message?.ack();
  });

  test.serial('invalid arguments of any kind are refused', (t) => refusesWrongArguments(t, flotilla));

  flotillaTest('a refusal names what to change', async (t) => {
    const refusal = async (work: Promise<unknown>): Promise<string> => {
      const error = await t.throwsAsync(work);
      return error instanceof FlotillaError ? `${error.code} ${error.message}` : String(error);
    };
    t.regex(
      await refusal(flotilla.send('orders', 'x', { delayMs: 5 })),
      /^TOPIC_TYPE_MISMATCH .*orders.*NORMAL.*delayMs.*DELAY/,
    );
    t.regex(
      await refusal(flotilla.send('accounts', 'x')),
      /^TOPIC_TYPE_MISMATCH .*only messages of type FIFO.*messageGroup/,
    );
    t.regex(
      await refusal(flotilla.send('payments', 'x')),
      /^TOPIC_TYPE_MISMATCH .*only messages of type TRANSACTION.*transactions\(\)/,
    );
    t.regex(await refusal(flotilla.send('orders', 'x', { tag: 'a|b' })), /^INVALID_ARGUMENT the tag/);
    t.regex(
      await refusal(flotilla.send('reminders', 'x', { delayMs: -5 })),
      /options\.delayMs: expected 0 or more milliseconds, not -5/,
    );
    const cyclic: { self?: unknown } = {};
    cyclic.self = cyclic;
    t.regex(
      await refusal(flotilla.send(topic('orders', json<object>()), cyclic)),
      /^INVALID_ARGUMENT .*circular/,
    );
    t.throws(() => flotilla.consumer('orders', { group: 'a', filter: 'new && paid' }), {
      code: 'INVALID_ARGUMENT',
      message: /"a \|\| b".*sql/,
    });
  });

  test.serial('a consumer is read in one way at a time', async (t) => {
    const consumer = flotilla.consumer('orders', { group: 'one-way' });
    const running = consumer.run(() => undefined);
    await t.throwsAsync(
      consumer.run(() => undefined),
      { code: 'INVALID_ARGUMENT', message: /run/ },
    );
    await t.throwsAsync(consumer.receive(), { code: 'INVALID_ARGUMENT' });
    await consumer.close();
    await running;
  });

  flotillaTest('an impossible operation is refused with a code', async (t) => {
    await t.throwsAsync(flotilla.send('nowhere', 'x'), { code: 'TOPIC_NOT_FOUND' });
    await t.throwsAsync(flotilla.send('accounts', 'x'), { code: 'TOPIC_TYPE_MISMATCH' });
    await t.throwsAsync(flotilla.admin.createTopic({ name: 'orders', type: 'FIFO' }), {
      code: 'TOPIC_EXISTS',
    });
  });
}
