import { readFileSync } from 'node:fs';
import test from 'ava';
import { RunRandom } from '../../chaos/history/random.ts';
import { Deck } from '../../chaos/live/rounds/deck.ts';
import { profiles } from '../../chaos/live/profiles.ts';

test('the documentation lists every profile', (t) => {
  const page = readFileSync(new URL('../../../docs/reference/faults.md', import.meta.url), 'utf8');
  const cells = [...page.matchAll(/^\| (`[^|]+`) +\|/gmu)].map(([, cell = '']) => cell);
  const named = cells.flatMap((cell) => [...cell.matchAll(/`([^`]+)`/gu)].map(([, name]) => name));
  t.deepEqual(
    profiles.map(({ name }) => name).filter((name) => !named.includes(name)),
    [],
  );
});

test('names of profiles, and of rounds within a profile, are unique', (t) => {
  const namesOf = (all: readonly { readonly name: string }[]): number =>
    new Set(all.map(({ name }) => name)).size;
  t.is(namesOf(profiles), profiles.length);
  for (const { name, rounds } of profiles) t.is(namesOf(rounds), rounds.length, name);
});

test('a deck draws each item as often as its weight before any comes again', (t) => {
  const cards = [{ name: 'a' }, { name: 'b', weight: 3 }, { name: 'c' }];
  const deck = new Deck(cards, new RunRandom(5));
  const orders = new Set<string>();
  for (let round = 0; round < 20; round++) {
    const drawn = Array.from({ length: 5 }, () => deck.draw().name);
    t.deepEqual(drawn.toSorted(), ['a', 'b', 'b', 'b', 'c']);
    orders.add(drawn.join(''));
  }
  t.true(orders.size > 1, 'in another order each time');
});
