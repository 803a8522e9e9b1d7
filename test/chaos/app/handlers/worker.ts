// worker.js CONSUMER CHECK: pays each order that the check does not recognize as a duplicate.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { consumers, type Handler } from './consumers.ts';
import { insert, rowsOf } from './ledger.ts';

const seen = new Set<string>();

function payUnless(isPaid: (order: string) => boolean): Handler['handle'] {
  return (order) => {
    if (!isPaid(order)) insert('payments', order);
    seen.add(order);
  };
}

const checks: Readonly<Record<string, Handler>> = {
  none: { handle: payUnless(() => false) },
  memory: { handle: payUnless((order) => seen.has(order)) },
  afterAck: {
    handle: payUnless((order) => rowsOf('handled').includes(order)),
    afterAck: (order) => insert('handled', order),
  },
  ledger: { handle: payUnless((order) => rowsOf('payments').includes(order)) },
};

const [consumer = '', check = ''] = process.argv.slice(2);
const consume = consumers[consumer] ?? assert.fail(consumer);
const handler = checks[check] ?? assert.fail(check);
for (; ; await sleep(250))
  await consume(handler).catch((error: unknown) => process.stderr.write(`${String(error)}\n`));
