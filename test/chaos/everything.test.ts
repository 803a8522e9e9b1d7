import test from 'ava';
import { preparationsOf } from '../../chaos/cli/plan.ts';
import { everything, features } from '../../chaos/live/everything/everything.ts';
import { selectFeatures } from '../../chaos/live/everything/features.ts';
import type { Profile, ProfileChoices } from '../../chaos/live/profile.ts';
import { workloadNamed } from '../../chaos/live/workloads/workloads.ts';
import { pairsOf } from '../../chaos/report/feature-pairs.ts';

const seeds = Array.from({ length: 200 }, (_, seed) => seed);
const select = (choices: Partial<ProfileChoices>): Profile =>
  everything.select?.({ seed: 1, without: [], ...choices }) ?? everything;

test('every feature has a unique name, and is in some runs but not in all', (t) => {
  t.is(new Set(features.map(({ name }) => name)).size, features.length);
  const selections = seeds.map((seed) => selectFeatures(features, seed));
  for (const { name } of features)
    t.is(new Set(selections.map((selected) => selected.has(name))).size, 2, name);
});

test('every seed selects a runnable profile, which --features reproduces', (t) => {
  for (const seed of seeds) {
    const { features: names = [], rounds, workload } = select({ seed });
    t.true(rounds.length > 0 && workloadNamed(workload).rate > 0);
    t.deepEqual(select({ features: names }).features, names);
  }
});

test('seeds combine a balance with the workloads that commit atomically', (t) => {
  const pairs = new Set(seeds.flatMap((seed) => pairsOf([...selectFeatures(features, seed)])));
  for (const pair of ['amqp with balance', 'balance with redrives', 'balance with transactions'])
    t.true(pairs.has(pair), pair);
});

test('a run does not claim small disks on a host without disk images', (t) => {
  const named = ['small-disks', 'delayed-backlog', 'kill'];
  t.like(select({ features: named }), {
    diskBytes: 96 << 20,
    workload: 'mixed,delayed-backlog,over-quota,accounting,bystanders',
  });
  t.like(select({ features: named, without: ['disk-full'] }), {
    diskBytes: undefined,
    workload: 'mixed,over-quota,accounting,bystanders',
  });
});

test('a run prepares its servers only for the overloads that it has selected', (t) => {
  const preparedFor = (name: string): object => preparationsOf(select({ features: [name] }));
  const plain = { clocks: false, calls: false };
  t.deepEqual(preparedFor('expensive-filter'), plain);
  t.deepEqual(preparedFor('burst'), { ...plain, slowdowns: true });
  t.deepEqual(preparedFor('slow-dns'), { ...plain, slowdowns: true, hostNames: true });
  t.true(select({ features: ['half-open-peers'] }).usesRelays);
});

test('the faults of workers need the feature that starts them', (t) => {
  t.like(select({ features: ['workers', 'kill-worker', 'pause-worker'] }), {
    cluster: { workers: 2 },
    rounds: [
      { name: 'kill-worker', family: 'process' },
      { name: 'pause-worker', family: 'process' },
    ],
  });
  t.is(select({ features: ['kill'] }).cluster?.workers, undefined);
  t.throws(() => select({ features: ['kill-worker'] }), { message: /"kill-worker" needs workers/ });
});

test('--groups overrides the seed', (t) => {
  for (const groups of [1, 2]) t.is(select({ groups }).groups, groups);
});

test('--features refuses a typo, a missing requirement and a conflict', (t) => {
  t.throws(() => select({ features: ['standby'] }), { code: 'USAGE', message: /unknown.*standbys/ });
  t.throws(() => select({ features: ['balance'] }), { message: /"balance" needs two-groups/ });
  t.throws(() => select({ features: ['two-groups', 'drain-group', 'amqp'] }), {
    message: /cannot run with drain-group/,
  });
});

test('each pair of features is listed once, whatever their order', (t) => {
  t.deepEqual(pairsOf(['tls', 'kill', 'amqp']), ['amqp with kill', 'amqp with tls', 'kill with tls']);
});
