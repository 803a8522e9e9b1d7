import { getEventListeners } from 'node:events';
import test from 'ava';
import { connect, json, topic, type CallOptions } from '../../src/client/index.ts';
import { startLocalCluster } from '../../src/testing/index.ts';
import { freePort } from '../support/free-port.ts';
import { within } from '../support/wait.ts';

/** Node.js warns of more than ten listeners. */
const calls = 20;
const timeoutMs = 60_000;
const warnings: string[] = [];
process.on('warning', ({ name }) => warnings.push(name));

function many<T>(call: () => T): readonly T[] {
  return Array.from({ length: calls }, call);
}

test.serial('many calls at once cause no warning, and leave no listener at their signal', async (t) => {
  await using cluster = await startLocalCluster({
    brokers: 1,
    topics: ['orders', { name: 'later', type: 'DELAY' }, { name: 'payments', type: 'TRANSACTION' }],
  });
  await using flotilla = await connect({ addresses: cluster.addresses });
  const payments = flotilla.transactions(topic('payments', json<number>()), () => 'commit');
  const reader = flotilla.reader('orders');
  const consumer = flotilla.consumer('orders', { group: 'billing' });
  const kinds: Record<string, (options: CallOptions) => Promise<unknown>> = {
    admin: (options) => flotilla.admin.topics(options),
    send: (options) => flotilla.send('orders', 'a', options),
    sendBatch: (options) => flotilla.sendBatch('orders', [{ value: 'a' }], options),
    sendAll: (options) => flotilla.sendAll('orders', ['a'], options),
    recall: async (options) =>
      flotilla.recall(await flotilla.send('later', 'a', { delayMs: 3_600_000 }), options),
    transaction: (options) => payments.run(1, () => Promise.resolve(), options),
    pull: (options) => reader.pull({ queueId: 0, offset: 0 }, options),
    ack: async (options) => (await consumer.receive({ ...options, max: 1 }))[0]?.ack(options),
    async consumer({ signal }) {
      await using own = flotilla.consumer('orders', { group: 'audit', signal });
      await own.receive({ max: 1 });
    },
  };
  const faulty: string[] = [];
  for (const [name, call] of Object.entries(kinds)) {
    const { signal } = new AbortController();
    await Promise.all(many(() => call({ timeoutMs })));
    await Promise.all(many(() => call({ timeoutMs, signal })));
    if (warnings.splice(0).length + getEventListeners(signal, 'abort').length > 0) faulty.push(name);
  }
  t.deepEqual(faulty, []);
});

test.serial('one signal ends many calls that wait for a cluster, without a warning', async (t) => {
  let retries = 0;
  await using flotilla = await connect({
    addresses: `127.0.0.1:${await freePort()}`,
    wait: false,
    hooks: { repeated: () => void (retries += 1) },
  });
  const stop = new AbortController();
  const options = { signal: stop.signal, timeoutMs: 600_000 };
  const payments = flotilla.transactions(topic('payments', json<number>()), () => 'commit');
  const ends = Promise.allSettled([
    ...many(() => flotilla.admin.topics(options)),
    ...many(() => payments.run(1, () => Promise.resolve(), options)),
  ]);
  await within(timeoutMs, () => retries >= 2 * calls, 'the calls are retried');
  const reason = new Error('enough');
  stop.abort(reason);
  for (const end of await ends) t.deepEqual(end, { status: 'rejected', reason });
  t.deepEqual(warnings, []);
});
