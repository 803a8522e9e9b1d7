import test from 'ava';
import { Search } from '../../../src/raft/driver/transport/search.ts';

test('all addresses are tried in turn, indefinitely', (t) => {
  const search = new Search(() => ['a:1', 'b:1', 'c:1']);
  t.deepEqual(
    Array.from({ length: 5 }, () => search.next()),
    ['a:1', 'b:1', 'c:1', 'a:1', 'b:1'],
  );
});

test('the last working address is retried once before the others', (t) => {
  const search = new Search(() => ['a:1', 'b:1', 'c:1']);
  search.next();
  search.next();
  t.true(search.shouldContinue);
  search.found();
  t.false(search.shouldContinue);
  t.deepEqual([search.next(), search.next(), search.next()], ['b:1', 'c:1', 'a:1']);
});

test('a newly learned address is tried first', (t) => {
  let places = ['a:1', 'b:1'];
  const search = new Search(() => places);
  search.next();
  places = ['new:1', 'a:1', 'b:1'];
  t.deepEqual([search.next(), search.next()], ['new:1', 'a:1']);
  search.found();
  places = ['new:1'];
  t.is(search.next(), 'new:1', 'the address where it was found is no longer used');
});

test('the connection to the only address is kept, whichever peer responds', (t) => {
  const search = new Search(() => ['a:1']);
  search.next();
  t.false(search.shouldContinue);
});
