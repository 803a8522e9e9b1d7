import test from 'ava';
import { EpochEntry } from '../../src/broker/members/epoch-entry.ts';
import {
  decodeVerdict,
  encodeQuery,
  judgeEntry,
  type ChainedLog,
} from '../../src/broker/members/epoch-verdict.ts';
import { chainAt, frameBatch, zeroChain } from '../../src/commitlog/format/batch.ts';
import { silentSink } from '../../src/commitlog/log-sink.ts';
import { toIndex, toTerm, type Input } from '../../src/raft/core/types.ts';
import type { BatchInfo } from '../../src/raft/driver/raft-log.ts';
import { decodeFetch, encodeFetch } from '../../src/raft/driver/transport/fetch-wire.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { addFile, openFiles, orders, rangesOf } from '../commitlog/queue-transfer.ts';
import { within } from '../support/wait.ts';
import { FakeNode } from './fake-node.ts';
import { rethrow } from '../support/tasks.ts';

const epoch = 1_000_000_000;

/** Builds a log whose entries have these terms. Logs with the same terms and `content` have the same hash chain. */
function logOf(terms: readonly number[], { floor = 0, content = 'record' } = {}): ChainedLog {
  const entries: BatchInfo[] = [];
  const chainOf = (entry: BatchInfo | undefined): Buffer =>
    entry === undefined ? zeroChain : chainAt(entry.data);
  for (const [at, term] of terms.entries()) {
    const draft = {
      parts: [Buffer.from(content)],
      recordCount: 1,
      bytes: content.length,
      storeTimestampMs: 1,
    };
    const place = { index: toIndex(at + 1), term: toTerm(term), kind: 'data', commit: toIndex(0) } as const;
    entries.push(frameBatch(draft, { ...place, offset: at * 100, previousChain: chainOf(entries.at(-1)) }));
  }
  return {
    floor: { index: toIndex(floor), term: toTerm(terms[floor - 1] ?? 0), chain: chainOf(entries[floor - 1]) },
    read: (index) => Promise.resolve(index <= floor ? [] : entries.slice(index - 1, index)),
  };
}

/** A leader that was recovered after entry 5, and lists the disk `disk-a`. */
function recovered(floor = 0): { log: ChainedLog; node: FakeNode } {
  const terms = [1, 1, 1, 3, 3, epoch, epoch, epoch + 1];
  const node = new FakeNode([{ id: 'a', role: 'learner', diskId: 'disk-a', address: undefined }]);
  node.last = terms.length;
  return { log: logOf(terms, { floor }), node };
}

function queryOf(
  terms: readonly number[],
  commit: number,
  rest: { content?: string; diskId?: string } = {},
): Promise<Buffer> {
  const place = { commit: toIndex(commit), last: toIndex(terms.length), lastTerm: toTerm(terms.at(-1) ?? 0) };
  return encodeQuery(logOf(terms, rest), { term: toTerm(1), diskId: 'disk-a', ...place, ...rest });
}

async function verdictOf(query: Promise<Buffer>, leader = recovered()): Promise<string | undefined> {
  return decodeVerdict(await query, await judgeEntry(leader, await query));
}

test('R65 a member may enter if the recovery began from a log that is at least as up to date', async (t) => {
  t.is(await verdictOf(queryOf([1, 1, 1, 3, 3], 5)), 'enter', 'the same log');
  t.is(await verdictOf(queryOf([1, 1], 1)), 'enter', 'a prefix');
  t.is(await verdictOf(queryOf([], 0)), 'enter', 'an empty log');
  t.is(await verdictOf(queryOf([1, 1, 1, 2, 2, 2, 2], 3)), 'enter', 'a tail that was never committed');
  t.is(await verdictOf(queryOf([1, 1, 1, 3], 3), recovered(3)), 'enter', 'a commit index at the floor');
});

test('R65 a member stays out if it may have a committed entry that the leader lacks', async (t) => {
  t.is(await verdictOf(queryOf([1, 1, 1, 3, 3, 3], 6)), 'diverged', 'it has committed more');
  t.is(
    await verdictOf(queryOf([1, 1, 1, 3, 3, 3], 2)),
    'diverged',
    'it has forgotten that it committed more',
  );
  t.is(await verdictOf(queryOf([1, 1, 1, 4], 3)), 'diverged', 'it has a later term');
  t.is(await verdictOf(queryOf([1, 1], 2, { content: 'other' })), 'diverged', 'it has another chain');
  t.is(await verdictOf(queryOf([1, 1], 2), recovered(3)), 'diverged', 'the chains cannot be compared');
});

test('R65 only the leader that lists the disk confirms a member, and a damaged response confirms nothing', async (t) => {
  t.is(await verdictOf(queryOf([1], 1, { diskId: 'another' })), 'wait');
  const deposed = recovered();
  deposed.node.become('follower', 'b');
  t.is(await verdictOf(queryOf([1], 1), deposed), 'wait');
  const [asked, other] = [await queryOf([1, 1, 1, 4], 3), await queryOf([1], 1)];
  t.is(decodeVerdict(asked, await judgeEntry(recovered(), other)), undefined);
  await t.throwsAsync(judgeEntry(recovered(), Buffer.alloc(8)), { code: 'INVALID_ARGUMENT' });
});

test('R65 a member drops the lost messages from its queue files before it enters, and retries a failed request', async (t) => {
  const queueFiles = openFiles(t);
  await addFile(queueFiles, 0, 20);
  const entered: [Input, string][] = [];
  const node = Object.assign(new FakeNode([]), {
    last: 3,
    commit: 2,
    laterLeader: { id: 'b', term: toTerm(1) },
    notify: (input: Input) => void entered.push([input, rangesOf(queueFiles.list(orders.topic, 0))]),
  });
  node.remove();
  let fetches = 0;
  await using _entry = new EpochEntry(
    {
      node,
      queueFiles,
      log: logOf([1, 1, 1]),
      store: { state: { topics: new Map([[orders.topic, { maxOffset: () => 14 }]]) } },
      transport: {
        fetch(_peer, request) {
          const received = decodeFetch(encodeFetch(request));
          const isServed = ++fetches > 1 && received.kind === 'epoch';
          return isServed ? judgeEntry(recovered(), received.query) : Promise.reject(new Error('no link'));
        },
      },
    },
    { clock: systemClock, onFatal: rethrow, logger: silentSink },
  );
  await within(30_000, () => entered.length > 0, 'it enters');
  t.deepEqual(entered[0], [
    { kind: 'epochConfirmed', term: toTerm(1), commit: toIndex(2), last: toIndex(3) },
    '0-14',
  ]);
});
