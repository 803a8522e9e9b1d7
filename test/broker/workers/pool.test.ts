// Needs real processes, because the pool starts, kills and restarts them.
import { once } from 'node:events';
import test, { type ExecutionContext } from 'ava';
import { pino } from 'pino';
import { WorkerPool, workerTimes } from '../../../src/broker/workers/core/pool.ts';
import { method } from '../../../src/broker/workers/link/link.ts';
import { resolveBrokerConfig } from '../../../src/config/broker-config.ts';
import { readVersion } from '../../../src/runtime/version.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { until } from './support.ts';
import { tempDir } from '../../support/temp-dir.ts';

const { unresponsiveMs, silentMs, backoff } = workerTimes;

function setUp(t: ExecutionContext, version = readVersion()) {
  const members = [{ name: 'a', clientAddress: '127.0.0.1:1', peerAddress: '127.0.0.1:2' }];
  const flags = { cluster: 'c', group: 'g0', name: 'a', dataDir: tempDir(t), members };
  const config = resolveBrokerConfig({ env: {}, flags, sets: [] });
  const lines: string[] = [];
  const logger = pino({ base: null, timestamp: false }, { write: (line: string) => void lines.push(line) });
  const clock = new FakeClock();
  const pool = new WorkerPool({
    count: 1,
    clock,
    logger,
    auditLogger: logger,
    setup: () => ({
      version,
      config,
      keys: { texts: undefined, tls: [], issuers: [] },
      logLevel: 'info',
      auditLevel: 'info',
    }),
    acceptStream: () => t.fail('nothing is forwarded'),
  });
  t.teardown(() => pool[Symbol.asyncDispose]());
  return { pool, clock, lines };
}

test('a worker of another release exits before it serves clients', async (t) => {
  const { pool, lines } = setUp(t, '0.0.1');
  await pool.start();
  t.is(pool.workers.length, 0);
  t.regex(lines.join(), /the broker runs version 0\.0\.1.*restart the broker/);
});

test('a silent worker is reported as lost, gets no clients, and is then killed and restarted', async (t) => {
  const { pool, clock, lines } = setUp(t);
  let losses = 0;
  pool.onLoss(() => void (losses += 1));
  await pool.start();
  const [worker = t.fail(lines.join())] = pool.available;
  // The worker's reports cannot arrive while the clock advances.
  clock.advance(unresponsiveMs / 2);
  t.is(losses, 0);
  clock.advance(unresponsiveMs / 2);
  t.deepEqual(pool.available, []);
  t.is(losses, 1);
  const asked = pool.askAll(method<[]>('unknown'));
  clock.advance(silentMs - unresponsiveMs);
  await asked;
  t.is(losses, 1, 'a stall is reported once');
  await once(worker.exited, 'abort');
  t.is(losses, 2);
  t.regex(lines.at(-1) ?? '', new RegExp(`"cause":"SIGKILL","restartInMs":${backoff.firstMs},`));

  clock.advance(backoff.firstMs + workerTimes.startMs);
  await until(() => pool.restarts === 2);
  t.regex(lines.at(-2) ?? '', /has not responded for 60 s/, 'a worker that hangs while it starts');
  t.is(losses, 2, 'a worker that never started had no clients');
});
