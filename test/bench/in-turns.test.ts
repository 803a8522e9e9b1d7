import test from 'ava';
import { compare, type Goal } from '../../bench/support/comparison.ts';
import { inTurns, type Contender, type Turns } from '../../bench/support/in-turns.ts';

function turnsOf(own: readonly number[], peer: readonly number[]): Turns {
  return new Map([
    ['ours', own.map((rate) => ({ rate }))],
    ['theirs', peer.map((rate) => ({ rate }))],
  ]);
}

const pair = { name: 'row', own: 'ours', peer: 'theirs', metric: 'rate' };

test('contenders run one at a time in alternating order, and warm-up turns are discarded', async (t) => {
  let order = '';
  let running = 0;
  const contender = (name: string, warmUpTurns: number): Contender => {
    let count = 0;
    const turn = async (): Promise<{ count: number }> => {
      t.is(++running, 1);
      await Promise.resolve();
      running--;
      order += name;
      return { count: ++count };
    };
    return { name, warmUpTurns, turn };
  };
  const turns = await inTurns([contender('a', 0), contender('b', 2)], () => undefined);
  t.is(order, ['bb', 'ab', 'ba', 'ab', 'ba', 'ab'].join(''));
  const counts = (name: string): unknown => turns.get(name)?.map(({ count }) => count);
  t.deepEqual(counts('a'), [1, 2, 3, 4, 5]);
  t.deepEqual(counts('b'), [3, 4, 5, 6, 7]);
});

test('the warm-up continues until three turns agree, and warns if they never do', async (t) => {
  const warmUp = async (rates: number[]): Promise<{ turns: number; warned: boolean }> => {
    const lines: string[] = [];
    const turn = async (): Promise<{ 'msg/s': number }> => ({ 'msg/s': rates.shift() ?? 1 });
    await inTurns([{ name: 'a', warmUpTurns: 1, turn }], (line) => void lines.push(line));
    const count = (word: string): number => lines.filter((line) => line.includes(word)).length;
    return { turns: count('warm-up'), warned: count('not steady') > 0 };
  };
  t.deepEqual(await warmUp([100, 95, 101]), { turns: 3, warned: false });
  t.deepEqual(await warmUp([30, 60, 100, 105, 110, 108]), { turns: 6, warned: false });
  t.deepEqual(await warmUp([1, 2, 1, 2, 1, 2, 1, 2, 1, 2]), { turns: 10, warned: true });
});

test('a comparison reports the ratios within rounds, not the ratio of the medians', (t) => {
  const { numbers, targets } = compare(turnsOf([10, 20, 90], [5, 40, 30]), pair);
  t.deepEqual(numbers, {
    'median ratio': 2,
    'min ratio': 0.5,
    'max ratio': 3,
    'ours rate': 20,
    'theirs rate': 30,
  });
  t.deepEqual(targets, []);
});

test('the median decides whether a goal is met', (t) => {
  const verdict = (goal: Goal): unknown =>
    compare(turnsOf([10, 20, 90], [5, 40, 30]), { ...pair, goal }).targets.map(({ text, met }) => [
      text,
      met,
    ]);
  t.deepEqual(verdict({ ratioMin: 2 }), [['>= 2 x theirs', true]]);
  t.deepEqual(verdict({ ratioMin: 2.1 }), [['>= 2.1 x theirs', false]]);
  t.deepEqual(verdict({ ratioMax: 2 }), [['<= 2 x theirs', true]]);
  t.deepEqual(verdict({ ratioMax: 1.9 }), [['<= 1.9 x theirs', false]]);
  t.deepEqual(verdict({ below: 21 }), [['< 21', true]]);
  t.deepEqual(verdict({ below: 20 }), [['< 20', false]]);
  t.deepEqual(verdict({ atLeast: 20 }), [['>= 20', true]]);
  t.deepEqual(verdict({ atLeast: 21 }), [['>= 21', false]]);
});

test('a comparison fails if a contender or a value is missing', (t) => {
  const message = /cannot compare/;
  t.throws(() => compare(turnsOf([1, 2], [1]), pair), { message });
  t.throws(() => compare(turnsOf([1], [1]), { ...pair, own: 'unknown' }), { message });
  t.throws(() => compare(turnsOf([1], [1]), { ...pair, metric: 'unknown' }), { message });
});
