import test, { type ExecutionContext } from 'ava';
import type { Outcome } from '../../../src/errors/outcome.ts';
import { allRights } from '../../../src/gateway/access/rights.ts';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import { spreadTopic } from '../../../src/gateway/operations/placements.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { commitAs } from '../../../src/gateway/send/commit.ts';
import { placed, settled, spread } from '../../../src/model/placement.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { receiveRequest } from '../../store/support.ts';
import { commitOf, orders } from './relocation-scene.ts';
import { names, openJoinedGroups, sendAll, specs } from './topic-groups.ts';

/** Leases a message of `orders` in g1, and creates `results` in the given broker groups. No reconciler delivers placements yet. */
async function open(t: ExecutionContext, owners: readonly string[], input = placed(['g1'], 1)) {
  const groups = await openJoinedGroups(t, { ...orders, placement: input }, ...names, 'g2');
  const backend = groups.gateway();
  await groups.value(backend, createTopic, { ...orders, name: 'results', placement: placed(owners, 1) });
  groups.show();
  await sendAll(groups, backend, specs(1));
  const { sends, ...rest } = commitOf('result', await groups.value(backend, receive, receiveRequest()));
  const request = { ...rest, sends: sends.map((send) => ({ ...send, ok: true as const, types: 0 })) };
  const state = { backend, clients: { closedRefusal: () => undefined } };
  const attempt = async (): Promise<Outcome<null>> => {
    let outcome: Outcome<null> | undefined;
    const running = commitAs(state, allRights, request, detachedLimits(systemClock, 60_000));
    void running.then((ended) => (outcome = ended));
    await groups.until(() => outcome !== undefined);
    return running;
  };
  return {
    groups,
    attempt,
    move: (topic: string, to: string) =>
      groups.value(backend, spreadTopic, {
        topic,
        candidates: [to],
        count: 1,
        goal: [to],
        dryRun: false,
      }),
    commit: async (): Promise<string> => {
      const ended = await attempt();
      return ended.kind === 'refused' ? ended.code : ended.kind;
    },
  };
}

for (const owners of [['g0'], ['g0', 'g1']])
  test(`a commit can be retried until its broker group learns that a topic has moved there from ${owners.join(' and ')}`, async (t) => {
    const { groups, move, commit } = await open(t, owners);
    t.is(await commit(), 'INVALID_ARGUMENT');
    const { placement } = await move('results', 'g1');
    t.is(await commit(), 'CHANGE_PENDING');
    using _reconciler = groups.reconciler('g0');
    const { topics } = groups.world('g1').store;
    await groups.until(() => topics.get('results')?.placement?.version === placement?.version);
    t.is(await commit(), 'done');
  });

test('a commit is refused if a topic moves to a third broker group', async (t) => {
  const { move, commit } = await open(t, ['g0']);
  await move('results', 'g2');
  t.is(await commit(), 'INVALID_ARGUMENT');
});

test('a commit can be retried while its input topic moves to the broker group of its output', async (t) => {
  const { move, commit } = await open(t, ['g2'], settled(spread(placed(['g0'], 0), ['g1'], 1)));
  t.is(await commit(), 'INVALID_ARGUMENT');
  await move(orders.name, 'g2');
  t.is(await commit(), 'CHANGE_PENDING');
});

test("the refusal of a commit across broker groups names each topic's broker group", async (t) => {
  const { attempt } = await open(t, ['g0']);
  const ended = await attempt();
  t.regex(ended.kind === 'refused' ? ended.message : ended.kind, /\(results is in g0, orders is in g1\)$/);
});
