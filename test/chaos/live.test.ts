import { mock } from 'node:test';
import test, { type ExecutionContext } from 'ava';
import { FailoverMeter, summarize } from '../../chaos/live/watch/failover.ts';
import { RunLedger, type Ack } from '../../chaos/live/watch/ledger.ts';
import { OpenLoop } from '../../chaos/live/workloads/common/open-loop.ts';
import { StallWatch } from '../../chaos/live/watch/stall-watch.ts';
import { waitFor } from '../../chaos/host/wait.ts';
import type { EventDraft } from '../../chaos/history/recorder.ts';

/** Blocks this thread without using the processor. */
function standStill(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function ack(broker: string, invokedAt: number, acknowledgedAt: number, values = ['v']): Ack {
  return { values, kind: '', queues: values.map(() => 0), broker, invokedAt, acknowledgedAt };
}

test('a failover ends with the first send after the fault that another broker acknowledges', async (t) => {
  const ledger = new RunLedger();
  using meter = new FailoverMeter(ledger);
  const measured = meter.measure('b0', { faultAt: 1_000, goneAt: 1_010 }, 10_000);
  ledger.acknowledged(ack('b1', 990, 1_020));
  ledger.acknowledged(ack('b0', 1_050, 1_060));
  ledger.acknowledged(ack('b2', 1_011, 1_300));
  ledger.acknowledged(ack('b1', 1_012, 1_400));
  t.is(await measured, 300);
  t.deepEqual(meter.samples, [300]);
});

test('a failover does not end with a send to another broker group', async (t) => {
  const ledger = new RunLedger();
  using meter = new FailoverMeter(ledger, ({ queues }) => queues.includes(7));
  const measured = meter.measure('b0', { faultAt: 0, goneAt: 0 }, 10_000);
  ledger.acknowledged(ack('b1', 10, 20));
  ledger.acknowledged({ ...ack('b1', 10, 30), queues: [7] });
  t.is(await measured, 30);
});

test('a failover that never ends has no time', async (t) => {
  using meter = new FailoverMeter(new RunLedger());
  t.is(await meter.measure('b0', { faultAt: 0, goneAt: 0 }, 1), undefined);
  t.deepEqual(meter.samples, []);
});

test('the harness does not wait for a send to a broker group that accepts none', async (t) => {
  using meter = new FailoverMeter(
    new RunLedger(),
    () => true,
    () => false,
  );
  t.is(await meter.measure('b0', { faultAt: 0, goneAt: 0 }, 600_000), undefined);
});

test('a message that a group received before its acknowledgement is not missing', (t) => {
  const ledger = new RunLedger();
  ledger.addGroup('a');
  ledger.received('a', ['x']);
  ledger.acknowledged(ack('b0', 0, 1, ['x', 'y']));
  t.is(ledger.missing(), 1);
});

test('a summary has the median and the worst value', (t) => {
  t.deepEqual(summarize([5, 1, 9]), { median: 5, worst: 9 });
  t.deepEqual(summarize([4, 1, 9, 6]), { median: 5, worst: 9 });
  t.true(Number.isNaN(summarize([]).median));
});

test('the ledger counts what each group still has to receive', (t) => {
  const ledger = new RunLedger();
  ledger.addGroup('a');
  ledger.addGroup('b');
  ledger.acknowledged(ack('b0', 0, 1, ['x', 'y']));
  t.is(ledger.missing(), 4);
  ledger.received('a', ['x', 'y', 'x', 'unknown']);
  t.is(ledger.missing(), 2);
  ledger.received('b', ['y', 'x']);
  t.is(ledger.missing(), 0);
});

test('a group misses only messages that it wants and that were not withdrawn', (t) => {
  const ledger = new RunLedger();
  ledger.addGroup('red only', new Set(['red']));
  ledger.acknowledged({ ...ack('b0', 0, 1, ['x', 'y']), kind: 'red' });
  ledger.acknowledged({ ...ack('b0', 0, 1, ['z']), kind: 'blue' });
  t.is(ledger.missing(), 2);
  ledger.withdrawn('red', 'x');
  ledger.received('red only', ['y']);
  t.is(ledger.missing(), 0);
});

/** Starts an open loop on a manual clock. `startedAfter` advances the clock, and returns how many operations the next tick starts. */
function manualLoop(
  t: ExecutionContext,
  rate: number,
): { loop: OpenLoop; startedAfter: (ms: number) => Promise<number> } {
  t.timeout(60_000);
  let [nowMs, started] = [Math.floor(performance.now()), 0];
  const now = mock.method(performance, 'now', () => nowMs);
  const loop = new OpenLoop(rate, () => started++);
  t.teardown(() => {
    loop[Symbol.dispose]();
    now.mock.restore();
  });
  const startedAfter = async (ms: number): Promise<number> => {
    started = 0;
    nowMs += ms;
    await waitFor('the next tick', async () => started > 0, { timeoutMs: 5_000 });
    return started;
  };
  return { loop, startedAfter };
}

test.serial('an open loop makes up for short stalls, and a burst multiplies its rate', async (t) => {
  const { loop, startedAfter } = manualLoop(t, 100);
  t.is(await startedAfter(100), 10);
  loop.burst(60_000);
  t.is(await startedAfter(100), 60);
});

test.serial('an open loop makes up for at most one second of a stall', async (t) => {
  t.is(await manualLoop(t, 1_000).startedAfter(3_000), 1_000);
});

test('the history records stalls of the harness itself', async (t) => {
  const recorded: EventDraft[] = [];
  const watch = new StallWatch({
    nextProcessId: (prefix) => prefix,
    write(draft) {
      recorded.push(draft);
      return { i: 0, t: 0, ...draft };
    },
  });
  standStill(900);
  await waitFor('the next tick', async () => recorded[0], { timeoutMs: 5_000 });
  watch[Symbol.dispose]();
  t.like(recorded[0], { f: 'held-up', ph: 'info' });
  t.true((recorded[0]?.r?.ms ?? 0) >= 500);
});
