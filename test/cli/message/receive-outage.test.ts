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
