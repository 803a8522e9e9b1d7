import test from 'ava';
import { done } from '../../src/errors/outcome.ts';
import { HeldLeases } from '../../src/gateway/receive/held-leases.ts';
import type { Lease } from '../../src/gateway/receive/settlements.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { formatHandle, parseHandle } from '../../src/store/consumers/handle.ts';
import { leaseLimits } from '../../src/store/consumers/lease-limits.ts';

const handle = formatHandle({ brokerGroup: 'g0', queueId: 0, offset: 0, generation: 1, deadlineMs: 1 });
const minuteMs = 60_000;

function holding(length: number) {
  const held = Array.from({ length }, (_, index): Lease => ({ handle, index }));
  const requests: string[] = [];
  const timedOut: number[] = [];
  const leases = new HeldLeases(
    systemClock,
    {
      confirmLeases(entries) {
        requests.push(entries.map((entry) => `${parseHandle(entry.handle)?.offset}+${entry.count}`).join());
        return Promise.resolve(done(null));
      },
    },
    {
      held: () => held,
      ackTimeoutMs: 10 * minuteMs,
      onAckTimeout: (overdue) => timedOut.push(...overdue.map(({ index }) => index)),
    },
  );
  return { leases, held, requests, timedOut };
}

test('held leases are confirmed once per interval, in bounded requests', async (t) => {
  const { leases, held, requests } = holding(1500);
  held.splice(3, 1);
  await leases.tick(0);
  await leases.tick(leaseLimits.confirmIntervalMs - 1);
  held.length = 1;
  await leases.tick(leaseLimits.confirmIntervalMs);
  held.length = 0;
  await leases.tick(minuteMs);
  t.deepEqual(requests, ['0+3,4+1021', '1025+475', '0+1']);
});

test('prefetched messages do not time out while earlier ones are acknowledged', async (t) => {
  const { leases, held, timedOut } = holding(5);
  for (let minute = 1; held.length > 0; minute++) {
    await leases.tick(minute * minuteMs);
    if (minute % 9 === 0) held.shift();
  }
  t.deepEqual(timedOut, []);
});

test('a timeout affects each overdue message once, and spares newer ones', async (t) => {
  const { leases, held, requests, timedOut } = holding(3);
  await leases.tick(0);
  held.splice(2, 1, { handle, index: 3 });
  await leases.tick(10 * minuteMs);
  await leases.tick(11 * minuteMs);
  t.deepEqual([timedOut, requests.at(-1)], [[0, 1], '3+1']);
  await leases.tick(21 * minuteMs);
  t.deepEqual(timedOut, [0, 1, 3]);
});
