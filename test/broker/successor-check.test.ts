import test, { type ExecutionContext } from 'ava';
import { SuccessorCheck } from '../../src/broker/members/successor-check.ts';
import { frameBatch, zeroChain } from '../../src/commitlog/format/batch.ts';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { toIndex, toTerm, type Input, type Member } from '../../src/raft/core/types.ts';
import type { BatchInfo } from '../../src/raft/driver/raft-log.ts';
import type { FetchRequest } from '../../src/raft/driver/transport/transport.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { FakeNode } from './fake-node.ts';
import { failOnFatal } from '../support/tasks.ts';

const voter = (id: string): Member => ({ id, role: 'voter', diskId: `disk-${id}`, address: `${id}:1` });

const floor = { index: toIndex(10), end: 11_000, chain: Buffer.alloc(8, 7) };

function entry(index: number, previousChain = zeroChain): BatchInfo {
  const draft = { parts: [Buffer.from('record')], recordCount: 1, bytes: 6, storeTimestampMs: 1 };
  const place = { index: toIndex(index), term: toTerm(1), kind: 'data', commit: toIndex(0) } as const;
  return frameBatch(draft, { ...place, offset: index * 1000, previousChain });
}

/** Sets up node `a` and records its verdicts on other disks. `theirs` is the log that a peer serves. */
function setUp(t: ExecutionContext, theirs: (index: number) => BatchInfo | undefined) {
  const clock = new FakeClock();
  const seen = new Map([
    ['b', 'disk-b'],
    ['c', 'disk-new'],
  ]);
  const inputs: Input[] = [];
  const fetched: number[] = [];
  const node = Object.assign(new FakeNode(['a', 'b', 'c'].map(voter)), {
    notify: (event: Input) => void inputs.push(event),
  });
  node.become('follower', undefined);
  const check = new SuccessorCheck({
    ...failOnFatal,
    clock,
    node,
    log: { floor, read: (from) => Promise.resolve(from <= node.last ? [entry(from)] : []) },
    transport: {
      diskOf: (peer) => seen.get(peer),
      fetch: (peer: string, request: FetchRequest) => {
        t.is(peer, 'c');
        t.is(request.kind, 'log');
        const index = request.kind === 'log' ? request.position / 1000 : 0;
        fetched.push(index);
        const found = theirs(index);
        if (found === undefined)
          return Promise.reject(new FlotillaError('INVALID_ARGUMENT', 'no committed entry is there'));
        return Promise.resolve(found.data.subarray(0, request.bytes));
      },
    },
  });
  t.teardown(() => check[Symbol.asyncDispose]());
  const pass = async (): Promise<void> => {
    clock.advance(500);
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { clock, node, seen, inputs, fetched, check, pass };
}

test('R0 a new disk under the name of a member is its successor if it holds our log', async (t) => {
  const { node, inputs, fetched, pass } = setUp(t, (index) => entry(index));
  node.configIndex = 4;
  node.commit = 7;
  await pass();
  t.deepEqual(inputs, [{ kind: 'diskSucceeded', peer: 'c', diskId: 'disk-new', configIndex: toIndex(4) }]);
  node.commit = 2;
  await pass();
  t.deepEqual(fetched, [7, 4], 'never an entry from before the disks were bound');
});

test('R0 a disk that lacks the entry, or has a different one, is not a successor', async (t) => {
  let theirs: BatchInfo | undefined;
  const { inputs, fetched, pass } = setUp(t, () => theirs);
  await pass();
  theirs = entry(10, Buffer.alloc(8, 1));
  await pass();
  t.deepEqual(fetched, [10, 10]);
  t.deepEqual(inputs, []);
  theirs = entry(10);
  await pass();
  t.is(inputs.length, 1, 'the request is retried');
});

test('no check runs on a leader, for known disks, without an entry to compare, or after disposal', async (t) => {
  const { clock, node, seen, fetched, check, pass } = setUp(t, (index) => entry(index));
  node.become('leader', 'a');
  await pass();
  node.become('follower', 'b');
  seen.set('c', 'disk-c');
  await pass();
  seen.delete('c');
  await pass();
  seen.set('c', 'disk-new');
  node.last = 9;
  await pass();
  t.deepEqual(fetched, []);
  await check[Symbol.asyncDispose]();
  t.is(clock.pending, 0);
});

test('R0 a seeded member with an empty log recognizes a successor by the hash of its floor', async (t) => {
  let theirs = entry(11);
  const { node, inputs, pass } = setUp(t, (index) => (index === 11 ? theirs : undefined));
  node.floor = floor.index;
  await pass();
  t.is(inputs.length, 0, 'the peer has another history');
  theirs = entry(11, floor.chain);
  await pass();
  t.like(inputs, [{ kind: 'diskSucceeded', peer: 'c' }]);
});
