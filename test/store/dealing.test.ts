import test from 'ava';
import {
  homeOf,
  ownersOf,
  placed,
  settled,
  shareOf,
  slicesIn,
  spread,
  type Placement,
} from '../../src/model/placement.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import { nextPlacement, type Situation } from '../../src/store/leader/placements/dealing.ts';
import { plain } from './support.ts';

interface Facts {
  readonly groups?: readonly string[];
  readonly closed?: readonly string[];
  readonly away?: readonly string[];
  /** The broker groups that joined recently. */
  readonly young?: readonly string[];
}

function setup({ groups = ['g0', 'g1', 'g2'], closed = [], away = [], young = [] }: Facts = {}): Situation {
  const ready = groups.filter((group) => !closed.includes(group) && !away.includes(group));
  return {
    isClosed: (group) => closed.includes(group),
    isAway: (group) => away.includes(group),
    isGone: () => false,
    ready,
    steady: ready.filter((group) => !young.includes(group)),
  };
}

function shared(goal: readonly string[], groups: readonly string[]): TopicConfig {
  return { ...plain, placement: { ...placed(groups, 5), goal } };
}

/** Returns the groups that would get new messages, or undefined if nothing changes. */
function ownersIn(config: TopicConfig, facts: Facts, home = 'g0'): readonly string[] | undefined {
  const next = nextPlacement(config, home, setup(facts), 7);
  return next && ownersOf(next).toSorted();
}

function after(
  config: TopicConfig,
  facts: Facts,
  home = 'g0',
): TopicConfig & { readonly placement: Placement } {
  const placement = nextPlacement(config, home, setup(facts), 7);
  if (placement === undefined) throw new Error('nothing changes');
  return { ...config, placement: settled(placement) };
}

test('a topic does not move while no broker group is drained', (t) => {
  for (const config of [
    plain,
    shared([], ['g0', 'g1']),
    shared(['g0', 'g1'], ['g0', 'g1']),
    shared(['2'], ['g0', 'g1']),
  ])
    t.is(nextPlacement(config, 'g0', setup(), 7), undefined);
  t.is(nextPlacement(shared(['all'], ['g0', 'g1', 'g2']), 'g0', setup(), 7), undefined);
});

test('a drained broker group gives away its slices and no others, and gets them back', (t) => {
  for (const goal of [['all'], ['g0', 'g1', 'g2'], ['3'], []]) {
    const config = shared(goal, ['g0', 'g1', 'g2']);
    const drained = after(config, { closed: ['g1'] });
    t.deepEqual(ownersOf(drained.placement), ['g0', 'g2'], goal.join());
    t.deepEqual(
      [0, 2].map((part) => shareOf(drained.placement, part)),
      [0.5, 0.5],
    );
    t.is(homeOf(drained.placement), 'g0');
    t.deepEqual(ownersIn(drained, {}), ['g0', 'g1', 'g2'], goal.join());
  }
});

test('the home moves off a drained broker group, and the new home coordinates from then on', (t) => {
  const drained = after(plain, { closed: ['g0'], groups: ['g0', 'g1'] });
  t.is(homeOf(drained.placement), 'g1');
  t.deepEqual(ownersOf(drained.placement), ['g1']);
  t.is(nextPlacement(drained, 'g0', setup(), 9), undefined, 'this group is no longer its home');
  const back = after(drained, { groups: ['g0', 'g1'] }, 'g1');
  t.deepEqual([ownersOf(back.placement), homeOf(back.placement)], [['g0'], 'g1']);
  const idle = { ...plain, placement: settled(spread(placed(['g0', 'g1'], 1), ['g1'], 2)) };
  t.is(homeOf(after(idle, { closed: ['g0'] }).placement), 'g1', 'also if it has no slices');
});

test('queues of FIFO topics move as slices do', (t) => {
  const config: TopicConfig = {
    ...plain,
    type: 'FIFO',
    queues: 3,
    placement: placed(['g0', 'g1', 'g2'], 5, 3),
  };
  const drained = after(config, { closed: ['g1'] });
  t.deepEqual(ownersOf(drained.placement), ['g0', 'g2']);
  t.is(slicesIn(drained.placement.owners), 3);
  const few: TopicConfig = { ...plain, type: 'FIFO', queues: 1 };
  t.is(ownersIn(few, { closed: ['g0'] })?.length, 1);
});

test('the topics of a drained broker group are spread over different groups', (t) => {
  const owners = Array.from({ length: 30 }, (_, at) =>
    ownersIn({ ...plain, name: `t${at}` }, { closed: ['g0'] }),
  );
  t.deepEqual(new Set(owners.flat()), new Set(['g1', 'g2']));
  t.true(
    owners.every((own) => own?.length === 1),
    'a topic of one broker group stays one',
  );
});

test('the requested number of broker groups is kept while enough are available', (t) => {
  t.deepEqual(ownersIn(shared(['2'], ['g0', 'g1']), { closed: ['g1'] }), ['g0', 'g2']);
  t.deepEqual(ownersIn(shared(['2'], ['g0', 'g1']), { closed: ['g1', 'g2'] }), ['g0']);
});

test('only topics spread over all groups expand to a new broker group, once it is stable', (t) => {
  const config = shared(['all'], ['g0', 'g1']);
  t.is(ownersIn(config, { young: ['g2'] }), undefined);
  t.deepEqual(ownersIn(config, {}), ['g0', 'g1', 'g2']);
  t.is(ownersIn(shared(['g0', 'g1'], ['g0', 'g1']), {}), undefined);
});

test('nothing moves while a broker group of the topic is down, or during the cooldown', (t) => {
  const config = shared(['all'], ['g0', 'g1', 'g2']);
  t.is(ownersIn(config, { away: ['g1'] }), undefined, 'an outage moves nothing');
  t.is(ownersIn(config, { away: ['g2'], closed: ['g1'] }), undefined);
  t.is(ownersIn(config, { away: ['g1'], closed: ['g1'] }), undefined);
  const moving = nextPlacement(config, 'g0', setup({ closed: ['g1'] }), 7);
  t.is(ownersIn({ ...config, ...(moving && { placement: moving }) }, {}), undefined);
});

test('topics of the last open broker group and dead-letter topics do not move', (t) => {
  t.is(ownersIn(plain, { closed: ['g0', 'g1', 'g2'] }), undefined);
  t.is(ownersIn({ ...plain, name: '%DLQ%billing' }, { closed: ['g0'] }), undefined);
});
