import test from 'ava';
import { RunRandom } from '../../chaos/history/random.ts';
import { applyWatchMessage, watchMessage } from '../../src/gateway/view/route-messages.ts';
import { byName, emptyView, silentGroup } from '../../src/gateway/view/routes.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import { placed, settled, slicesIn, spread, type Placement } from '../../src/model/placement.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import { watchMethod } from '../../src/proto/namesrv.ts';
import { clusterName, topic } from './support.ts';
import { seed } from '../support/seed.ts';

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, at) => `g${at}`);

function viewOf(groups: Iterable<readonly [string, readonly TopicConfig[]]>): ClusterView {
  const all = Array.from(groups, ([name, topics]) => ({
    ...silentGroup(name),
    topics: new Map(topics.map((config) => [config.name, config])),
  }));
  return { clusterName, groups: all.sort(byName) };
}

function bytesBetween(before: ClusterView | undefined, after: ClusterView, short = true): Buffer {
  return watchMethod.responseSerialize(watchMessage(before, after, { settled: true, short }));
}

function topicsIn({ groups }: ClusterView): unknown {
  return groups.map(({ name, topics }) => [name, [...topics.values()].sort(byName)]);
}

function nextPlacement(now: Placement, names: readonly string[], random: RunRandom): Placement {
  if (random.chance(30)) return settled(now);
  const wanted = new Set([random.pick(names), ...names.filter(() => random.chance(50))]);
  const slices = Math.min(960, slicesIn(now.owners) * (random.chance(5) ? 2 : 1));
  const next = spread(now, [...wanted], now.version + 1, slices);
  return {
    ...next,
    home: random.below(next.groups.length),
    goal: random.chance(10) ? [...wanted] : now.goal,
  };
}

for (const short of [true, false])
  test(`a watcher matches the NameServer view after any changes: ${short ? 'short' : 'long'} messages`, (t) => {
    t.log(`seed ${seed}`);
    const random = new RunRandom(seed);
    const names = namesOf(11);
    let topics = ['a', 'b', 'c', 'd'].map((name) => ({ ...topic(name), placement: placed(['g0'], 1, 15) }));
    const groups = new Map<string, readonly TopicConfig[]>();
    let [sent, seen]: [ClusterView | undefined, ClusterView] = [undefined, emptyView(clusterName)];
    for (let step = 0; step < 300; step++) {
      topics = topics.map((config) =>
        random.chance(30) ? { ...config, placement: nextPlacement(config.placement, names, random) } : config,
      );
      for (const name of names) {
        const roll = random.below(100);
        if (roll < 5) groups.delete(name);
        else if (roll < 10) groups.set(name, []);
        else if (roll < 70)
          groups.set(
            name,
            [...topics, topic(name)].filter(() => random.chance(90)),
          );
      }
      if (random.chance(20)) continue;
      const view = viewOf(groups);
      seen = applyWatchMessage(seen, watchMethod.responseDeserialize(bytesBetween(sent, view, short)));
      sent = view;
      t.is(
        JSON.stringify(topicsIn(seen), sortedKeys),
        JSON.stringify(topicsIn(view), sortedKeys),
        `step ${step}`,
      );
    }
  });

function sortedKeys(_key: string, value: unknown): unknown {
  const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isRecord ? Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)) : value;
}

test('the bytes that a move costs a watcher do not grow with the number of broker groups', (t) => {
  const [few = 0, many = Infinity] = [namesOf(10), namesOf(30)].map((names) => {
    const everywhere = (placement: Placement): ClusterView =>
      viewOf(names.map((name) => [name, [{ ...topic('a'), placement }]]));
    const before = placed(names, 1);
    return bytesBetween(everywhere(before), everywhere(spread(before, names.slice(1), 2))).length;
  });
  t.true(many <= few, `${few} and ${many} bytes`);
});

test('a new broker group that shares existing topics costs a watcher nothing per topic', (t) => {
  const [few, many] = [1, 1000].map((length) => {
    const topics = Array.from({ length }, (_, at) => ({
      ...topic(`t${at}`),
      placement: placed(namesOf(2), 1),
    }));
    return bytesBetween(viewOf([['g0', topics]]), viewOf(namesOf(2).map((name) => [name, topics]))).length;
  });
  t.is(many, few);
});
