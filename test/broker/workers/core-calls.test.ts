import test from 'ava';
import { limitsReceiver, limitsSender } from '../../../src/broker/workers/shared/core-calls.ts';
import { coreMembers, serveMembers } from '../../../src/broker/workers/shared/members.ts';
import { done, refused, type Outcome } from '../../../src/errors/outcome.ts';
import type { MemberService } from '../../../src/gateway/admin/members.ts';
import { detachedLimits, type CallLimits } from '../../../src/gateway/call-limits.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { linkPair, type LinkPair } from './support.ts';

const unused = (): Promise<Outcome<never>> => Promise.resolve(refused('INTERNAL', 'nobody asks'));

/** Returns a worker's member service. The core's clock is 5 s ahead of the worker's. */
function throughCore(acceptRollback: MemberService['acceptRollback']): LinkPair & { members: MemberService } {
  const pair = linkPair();
  const { link, exited } = pair.worker;
  const coreClock = new FakeClock();
  coreClock.advance(5000);
  const service = {
    group: 'g0',
    members: unused,
    transferLeader: unused,
    add: unused,
    promote: unused,
    remove: unused,
    setMode: unused,
    finalizeUpgrade: unused,
    survivor: unused,
    recover: unused,
    acceptRollback,
  };
  serveMembers(link, service, limitsReceiver(link, exited, coreClock));
  return {
    ...pair,
    members: coreMembers(pair.core.link, 'g0', limitsSender(pair.core.link, new FakeClock())),
  };
}

function cancelled({ signal }: CallLimits): Promise<void> {
  return new Promise((resolve) => (signal.aborted ? resolve() : signal.addEventListener('abort', resolve)));
}

test("a worker's change has the same remaining time in the core, and can be cancelled", async (t) => {
  const { members } = throughCore(async (_name, limits) => {
    t.is(limits.deadlineMs, 5300);
    await cancelled(limits);
    return done(null);
  });
  const controller = new AbortController();
  const limits = { deadlineMs: 300, signal: controller.signal };
  const early = members.acceptRollback('a', limits);
  controller.abort();
  t.deepEqual([await early, await members.acceptRollback('a', limits)], [done(null), done(null)]);
});

test('a change is unknown if the core fails, and a refusal stays a refusal', async (t) => {
  const { members } = throughCore(() => Promise.reject(new Error('the disk failed')));
  const limits = detachedLimits(new FakeClock(), 300);
  t.like(await members.acceptRollback('a', limits), { kind: 'unknown' });
  t.like(await members.promote('a', limits), { kind: 'refused' });
});

test('a change is unknown and cancelled if the link ends', async (t) => {
  let cancellation: Promise<void> | undefined;
  const { members, exit } = throughCore(async (_name, limits) => {
    cancellation = cancelled(limits);
    exit();
    await cancellation;
    return done(null);
  });
  t.like(await members.acceptRollback('a', detachedLimits(new FakeClock(), 300)), { kind: 'unknown' });
  await cancellation;
});
