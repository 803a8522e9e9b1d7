import { credentials } from '@grpc/grpc-js';
import test from 'ava';
import { RequestBudget } from '../../../src/gateway/forward/request-budget.ts';
import { defaultForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import { systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { smallRequestBytes } from '../../../src/gateway/operations/operation.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { FakeLeader } from './fake-leader.ts';
import { FakeView, groupInfo, receiveOf } from './harness.ts';

test('long polls reach a new leader in slices, and are not visited again before their deadline', async (t) => {
  const clock = new FakeClock();
  const group = groupInfo([], undefined, { topics: ['t'] });
  const view = new FakeView([group]);
  const local: { leader?: FakeLeader } = {};
  await using router = view.router({
    platform: systemPlatform(clock, credentials.createInsecure()),
    localLeader: () => local.leader,
  });
  let visits = 0;
  const signal = {
    get aborted(): boolean {
      visits += 1;
      return false;
    },
    addEventListener: () => undefined,
    removeEventListener: () => undefined,
  };
  const limits = { deadlineMs: clock.monotonicMs() + 20_000, signal };
  for (let count = 0; count < 1000; count++) void router.call(receive, receiveOf('t', 60_000), limits);
  for (const name of ['a', 'b']) {
    const leader = (local.leader = new FakeLeader());
    view.set({ ...group, leader: name });
    t.is(leader.receives.length, 128);
    clock.advance(100);
    t.is(leader.receives.length, 1000);
  }
  visits = 0;
  clock.advance(19_000);
  t.deepEqual([visits, router.pending], [0, 1000]);
  clock.advance(1000);
  t.is(router.pending, 0);
});

test('600,000 long polls leave room for more polls and for sends', (t) => {
  const budget = new RequestBudget(defaultForwardLimits);
  const poll = { operation: receive, bytes: smallRequestBytes };
  for (let count = 0; count < 600_000; count++) budget.add(poll, 1);
  t.true(budget.hasRoom(poll));
  t.true(budget.hasRoom({ operation: send, bytes: defaultForwardLimits.bytes }));
  t.false(budget.hasRoom(poll, budget), 'one topic may take only half');
  t.false(budget.hasRoom({ operation: receive, bytes: defaultForwardLimits.bytes + 1 }));
});
