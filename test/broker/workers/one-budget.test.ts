import test from 'ava';
import { memoryBudget } from '../../../src/net/memory/budget.ts';
import { processMemory } from '../../../src/runtime/process-memory.ts';
import { startBroker } from '../../fronts/broker.ts';
import { StompClient } from '../../fronts/stomp/client.ts';
import { within } from '../../support/wait.ts';

const MiB = 1 << 20;
const body = 'x'.repeat(3 * MiB);
const headers = { destination: '/queue/q', transaction: 't', 'content-length': body.length };

test('the transactions of two workers share one budget, of which each can use the whole limit', async (t) => {
  const sets = ['gateway.workers=2', 'memory.budgetBytes=32MiB'];
  const { stompAddress } = await startBroker(t, { stomp: true, sets });
  // Each new connection goes to the worker with the fewest.
  const [first, second] = [
    await StompClient.connect(t, stompAddress),
    await StompClient.connect(t, stompAddress),
  ];
  for (const client of [first, second]) await client.request('BEGIN', { transaction: 't' });
  for (let sent = 0; sent < 5; sent += 1) await first.request('SEND', headers, body);
  await within(30_000, () => memoryBudget.total('transactions') >= 15 * MiB, 'the core counts the messages');
  t.is(memoryBudget.used.transactions, 0);
  const error = await second.send('SEND', headers, body).next('ERROR');
  t.regex(JSON.stringify(error), /open transactions have used up their part/);
  await first.request('COMMIT', { transaction: 't' });
  await within(
    30_000,
    () => memoryBudget.total('transactions') + memoryBudget.total('sends') === 0,
    'the memory is released',
  );
  t.is(processMemory(0).sample().workers?.length, 2);
});
