import test from 'ava';
import { ReceiveOutage } from '../../../src/cli/message/receive-outage.ts';

/** Receives once. Each poll fails `failures` times, and then returns the next of `results`. */
async function receive(failures: number, ...results: string[][]) {
  const reports: string[] = [];
  const outage = new ReceiveOutage((text) => reports.push(text));
  let polls = 0;
  const messages = await outage.receive(() => {
    for (let count = 0; count < failures; count++) outage.begin('no leader');
    return Promise.resolve(results[polls++] ?? []);
  });
  return { messages, polls, reports };
}

test('an outage is reported once, with its end', async (t) => {
  t.deepEqual(await receive(3, ['a'], ['b']), {
    messages: ['a'],
    polls: 1,
    reports: ['cannot receive messages, retrying: no leader', 'receiving messages again'],
  });
});

test('an empty result is confirmed once, and only after an outage', async (t) => {
  t.like(await receive(1, [], ['a']), { messages: ['a'], polls: 2 });
  t.is((await receive(1, [], [], ['a'])).polls, 2);
  t.deepEqual(await receive(0, [], ['a']), { messages: [], polls: 1, reports: [] });
});

/** Returns the wait times of three receives, of which the first fails once and then returns a message. */
async function waitsAfterOutage(timeoutMs: number): Promise<unknown[]> {
  const outage = new ReceiveOutage(() => undefined);
  const waits: unknown[] = [];
  outage.begin('no leader');
  for (let count = 0; count < 3; count++)
    await outage.receive(({ waitMs }) => Promise.resolve(waits.push(waitMs) === 1 ? ['a'] : []), {
      waitMs: 2000,
      timeoutMs,
    });
  return waits;
}

test('the confirmation waits for the timeout, even if the retry returned other messages', async (t) => {
  t.deepEqual(await waitsAfterOutage(10_000), [2000, 2000, 10_000, 2000]);
  t.deepEqual(await waitsAfterOutage(300_000), [2000, 2000, 30_000, 2000]);
  t.deepEqual(await waitsAfterOutage(500), [2000, 2000, 2000, 2000]);
});
