// The profile `ci` must fail every unsafe handler and pass its safe version, whatever the seed.
// Needs real processes, because the harness kills the application.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import test from 'ava';

/** The unsafe checks for duplicates that each consumer is tested with. The safe one is `ledger`. */
const unsafeChecks = {
  sdk: ['none', 'memory', 'afterAck'],
  ackAndSend: ['none'],
  stompTransaction: ['none'],
  amqpTransaction: ['none'],
  grpc: ['memory'],
  classic: ['memory'],
  mqtt: ['memory'],
};

const pathOf = (file: string): string => fileURLToPath(new URL(file, import.meta.url));

function handlerTest(consumer: string, check: string, seed: number): void {
  const isSafe = check === 'ledger';
  test.serial(
    `seed ${seed}: ${consumer} with the check ${check} ${isSafe ? 'passes' : 'fails'}`,
    async (t) => {
      t.timeout(400_000);
      const cwd = await mkdtemp(join(tmpdir(), 'flotilla-handlers-'));
      t.teardown(async () => (t.passed ? rm(cwd, { recursive: true }) : undefined));
      await writeFile(join(cwd, 'resources.yaml'), 'topics: { orders: { queues: 2 }, receipts: {} }\n');
      const options = `--profile ci --seed ${seed} --brokers ${seed % 2 === 0 ? 3 : 1} --out out --resources resources.yaml`;
      const app = `"${process.execPath}" "${pathOf('../app/handlers/worker.js')}" ${consumer} ${check}`;
      const command = [process.execPath, pathOf('../app/handlers/orders.js'), consumer];
      const args = ['run', ...options.split(' '), '--app', app, '--', ...command];
      const run = spawn(process.execPath, [pathOf('../../../chaos/main.js'), ...args], { cwd });
      const [output, errors] = await Promise.all([text(run.stdout), text(run.stderr), once(run, 'exit')]);
      t.teardown(() => (t.passed ? undefined : t.log(output + errors)));
      t.is(run.exitCode, isSafe ? 0 : 4);
      t.regex(output, /^verdict .*Flotilla kept its guarantees/mu);
      t.regex(
        output,
        isSafe ? /\([1-9]\d* just before a redelivery\)/u : /an order was paid more than once/u,
      );
      t.regex(output, /^Redelivered in (orders: order-\d|mqtt: orders at offset \d)/mu);
    },
  );
}

if (process.env['FLOTILLA_HANDLERS'] === undefined)
  test.skip('the profile ci fails unsafe handlers (opt-in: npm run test:handlers)', () => undefined);
else
  for (const seed of [1, 2, 3, 4, 5])
    for (const [consumer, checks] of Object.entries(unsafeChecks))
      for (const check of [...checks, 'ledger']) handlerTest(consumer, check, seed);
