import test, { type ExecutionContext } from 'ava';
import { acceptStreams, channelsOn } from '../../../src/broker/workers/link/forwarding.ts';
import { done, type Outcome } from '../../../src/errors/outcome.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import {
  defaultForwardLimits as limits,
  type ForwardLimits,
} from '../../../src/gateway/forward/service-deps.ts';
import { createForwardService } from '../../../src/gateway/forward/service.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { systemClock as clock } from '../../../src/runtime/clock.ts';
import type { Delivery, ReceiveRequest, Reply } from '../../../src/store/api.ts';
import type { BrokerGroupLeader } from '../../../src/store/leader/leader.ts';
import { FakeLeader, record } from '../../gateway/forward/fake-leader.ts';
import { receiveOf } from '../../gateway/forward/harness.ts';
import { plain, receiveRequest, sendGroup, World } from '../../store/support.ts';
import { within } from '../../support/wait.ts';
import { socketPair } from './support.ts';

const messageBytes = 4 << 20;
const consumers = 40;

function linkTo(t: ExecutionContext, leader: BrokerGroupLeader, coreLimits: ForwardLimits): ForwardLink {
  const [core, worker] = socketPair();
  const service = createForwardService({
    clock,
    groupName: 'g0',
    localLeader: () => leader,
    leaderHint: () => ({ leader: 'a', term: 1 }),
    limits: coreLimits,
  });
  acceptStreams(core, service.accept);
  const link = new ForwardLink(channelsOn(worker)(), { group: 'g0', limits, clock });
  t.teardown(() => link.close());
  return link;
}

test('every consumer of a worker gets its large message, and the core buffers only a few of them', async (t) => {
  const message = record('t', 'x'.repeat(messageBytes));
  const kinds: string[] = [];
  let mostBuffered = 0;
  const leader = new FakeLeader();
  leader.receive = (request: ReceiveRequest, reply: Reply<readonly Delivery[]>) => {
    const own = Buffer.from(message);
    own.write(request.group, own.length - 8);
    leader.receives.push(request);
    reply(done([{ record: own, attempt: 1, handle: 'h', invisibleMs: 5 }]));
    mostBuffered = Math.max(mostBuffered, leader.receives.length - leader.changes.length - kinds.length);
    return () => undefined;
  };
  const link = linkTo(t, leader, limits);
  await new Promise<void>((resolve) => {
    for (let at = 0; at < consumers; at += 1)
      link.request(receive, { ...receiveOf('t', 1000), group: `g${at}` }, ({ kind }) => {
        if (kinds.push(kind) === consumers) resolve();
      });
  });
  t.deepEqual(new Set(kinds), new Set(['done']));
  // One reply may exceed the limit, and the socket holds two more.
  t.true(mostBuffered <= limits.unsentBytes / messageBytes + 3, `${mostBuffered} replies were buffered`);
  t.true(leader.receives.length < 2 * consumers, `${leader.receives.length} receives ran`);
});

test('a message that the core could not buffer is delivered with its first attempt', async (t) => {
  await using world = await World.open();
  await world.value((reply) => world.leader.topics.create(plain, reply));
  const link = linkTo(t, world.leader, { ...limits, unsentBytes: 1 });
  const outcomes: Outcome<unknown>[] = [];
  for (const group of ['a', 'b', 'c']) {
    const request = receiveRequest({ group, attemptId: group, clientId: group, pollMs: 20_000 });
    link.request(receive, request, (outcome) => void outcomes.push(outcome));
  }
  await world.value((reply) => world.leader.sends.send(sendGroup({ id: 'm' }), reply));
  await within(
    30_000,
    async () => {
      await world.settle();
      return outcomes.length === 3;
    },
    'all receives have a response',
  );
  for (const outcome of outcomes) t.like(outcome, { kind: 'done', value: [{ attempt: 1 }] });
});
