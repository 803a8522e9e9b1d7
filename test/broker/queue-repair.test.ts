import test, { type ExecutionContext } from 'ava';
import { QueueRepair } from '../../src/broker/storage/queue-repair/queue-repair.ts';
import { caughtUp } from '../../src/broker/storage/queue-repair/repaired-replica.ts';
import { truncateQueueFiles } from '../../src/broker/storage/queue-repair/truncate.ts';
import { silentSink } from '../../src/commitlog/log-sink.ts';
import { queueFilePath } from '../../src/commitlog/queue-files/queue-file.ts';
import { RemoteFiles } from '../../src/commitlog/queue-transfer/remote-files.ts';
import { serveQueueFiles } from '../../src/commitlog/queue-transfer/serve.ts';
import { decodeQuery, type Query } from '../../src/commitlog/queue-transfer/wire.ts';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { decodeFetch, encodeFetch } from '../../src/raft/driver/transport/fetch-wire.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { addFile, flipLastBit, openFiles, orders, rangesOf } from '../commitlog/queue-transfer.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';
import { FakeNode } from './fake-node.ts';

const waitMs = 30_000;
const { signal } = new AbortController();

/** Sets up a replica that retains the offsets 0 to 29, and its peers `b` and `c`. */
function setUp(t: ExecutionContext) {
  const dirs = { local: tempDir(t), b: tempDir(t) };
  const [files, b, c] = [openFiles(t, dirs.local), openFiles(t, dirs.b), openFiles(t)];
  const world = {
    first: 0,
    isFull: false,
    down: new Set<string>(),
    onQuery: (_query: Query): unknown => undefined,
  };
  const flags: boolean[] = [];
  const repair = new QueueRepair({
    clock: systemClock,
    files,
    logger: silentSink,
    onFatal: (error) => t.fail(error.stack),
    transport: {
      reachable: (peer) => !world.down.has(peer),
      async fetch(peer, sent) {
        const request = decodeFetch(encodeFetch(sent));
        if (request.kind !== 'queues') throw new Error('not a request for queue files');
        await world.onQuery(decodeQuery(request.query));
        return serveQueueFiles(
          { files: peer === 'b' ? b : c, floor: 0, isComplete: true },
          { ...request, bytes: 500 },
        );
      },
    },
    replica: {
      floor: () => 4096,
      diskFull: () => (world.isFull ? 'hard' : 'none'),
      peers: () => ['b', 'c'],
      caughtUp: () => Promise.resolve(),
      needed: () => [{ ...orders, from: world.first, to: 30 }],
      setIncomplete: (incomplete) => void flags.push(incomplete),
    },
  });
  t.teardown(() => repair[Symbol.asyncDispose]());
  const seed = (): Promise<void> => repair.seed('b', signal, () => undefined);
  const stored = (): string => rangesOf(files.list('orders', 0));
  const asBackup = new RemoteFiles((query) => repair.serve({ query, bytes: 500 }));
  return { dirs, files, b, c, world, flags, repair, seed, stored, asBackup };
}

test('S33 a seed copies every queue, across the pages of the listing', async (t) => {
  const { files, b, flags, seed } = setUp(t);
  for (const topic of ['z', '%DLQ%a.b', 'a'])
    for (const queueId of [10, 2])
      for (let at = 0; at < 35; at++) await addFile(b, at, at + 1, { topic, queueId });
  await seed();
  for (const { topic, queueId } of b.queues())
    t.deepEqual(files.list(topic, queueId), b.list(topic, queueId));
  t.deepEqual(flags, []);
});

test('S33 a seed continues when the leader merges and trims files during the download', async (t) => {
  const { b, world, seed, stored } = setUp(t);
  const parts = [await addFile(b, 0, 10), await addFile(b, 10, 20), await addFile(b, 20, 30)];
  world.onQuery = async (query) => {
    if (query.kind !== 'read' || query.file.start > 0 || query.offset === 0) return;
    await addFile(b, 10, 30);
    for (const part of parts) b.remove(part);
  };
  await seed();
  t.is(stored(), '10-30');
});

test('S33 a failed seed resumes after its last complete file', async (t) => {
  const { b, world, repair, seed, stored } = setUp(t);
  for (const from of [0, 10]) await addFile(b, from, from + 10);
  world.onQuery = (query) => {
    if (query.kind === 'read' && query.file.start > 0) throw new FlotillaError('UNREACHABLE', 'b is down');
  };
  await t.throwsAsync(seed(), { code: 'UNREACHABLE' });
  world.onQuery = () => undefined;
  const progress: number[] = [];
  await repair.seed('b', signal, (done, total) => progress.push(done / total));
  t.deepEqual(progress, [0.5]);
  t.is(stored(), '0-10 10-20');
});

test('a seed from an older release needs no files', async (t) => {
  const { world, flags, seed } = setUp(t);
  world.onQuery = () => Promise.reject(new FlotillaError('INVALID_ARGUMENT', 'malformed fetch request'));
  await seed();
  t.deepEqual(flags, []);
});

test('S34 a seed onto a full disk leaves the replica incomplete until the files fit', async (t) => {
  const { b, world, flags, repair, seed, stored, asBackup } = setUp(t);
  await addFile(b, 0, 30);
  world.isFull = true;
  await seed();
  t.deepEqual(flags, [true]);
  repair.start(0);
  await within(waitMs, () => repair.gaps.length > 0, 'the gap is found');
  await t.throwsAsync(asBackup.listAll(4096), { code: 'OVERLOADED' });
  world.isFull = false;
  await within(waitMs, () => flags.length > 1, 'the replica is complete');
  t.is(stored(), '0-30');
  t.true((await asBackup.listAll(4096)).isComplete);
  await t.throwsAsync(asBackup.listAll(8192), { code: 'OVERLOADED' });
});

test('S33 the scrubber finds damage, and the repair combines the intact files of several peers', async (t) => {
  const { dirs, files, b, c, flags, repair, stored } = setUp(t);
  flipLastBit(queueFilePath(dirs.local, await addFile(files, 0, 30)));
  flipLastBit(queueFilePath(dirs.b, await addFile(b, 0, 10)));
  await addFile(b, 10, 30);
  await addFile(c, 0, 15);
  repair.start(1 << 20);
  await within(waitMs, () => flags.length === 2, 'the repair');
  t.is(stored(), '0-15 10-30');
  t.like(repair.counters, { found: 1, repaired: 1 });
  t.is(rangesOf(b.damaged('orders', 0)), '0-10', 'the peer has noticed its own damage');
});

test('S34 offsets that no reachable peer has are named, and do not keep the replica from leading', async (t) => {
  const { files, c, world, flags, repair, asBackup } = setUp(t);
  await addFile(files, 20, 30);
  await addFile(c, 10, 20);
  world.down.add('c');
  repair.start(0);
  await within(waitMs, () => flags.length === 2, 'the peers are asked');
  t.regex(repair.problems.join(), /^no reachable broker .* offsets 0 to 19 in queue 0 of topic "orders"/);
  t.false((await asBackup.listAll(4096)).isComplete);
  world.down.clear();
  world.first = 10;
  await within(waitMs, () => repair.problems.length === 0, 'the rest is fetched or trimmed');
});

test('offsets that cannot be copied from a damaged segment are fetched from a peer', async (t) => {
  const { files, c, flags, repair, stored } = setUp(t);
  await addFile(files, 0, 30);
  await addFile(c, 30, 40);
  repair.start(0);
  repair.setUncopied([{ ...orders, from: 30, to: 50 }]);
  await within(waitMs, () => flags.length === 2, 'the download');
  t.is(stored(), '0-30 30-40');
  t.deepEqual(repair.problems, []);
});

test('a damaged request for queue files is refused', async (t) => {
  const { repair } = setUp(t);
  for (const query of [Buffer.alloc(0), Buffer.alloc(4), Buffer.from('not a query')])
    await t.throwsAsync(repair.serve({ query, bytes: 1 }), { code: 'DATA_CORRUPT' });
});

test('R61 a recovery removes the records whose offsets new messages will get', async (t) => {
  const { files, stored } = setUp(t);
  for (const from of [0, 10, 20]) await addFile(files, from, from + 10);
  await addFile(files, 0, 10, { topic: 'later', queueId: 0 });
  await truncateQueueFiles(files, new Map([['orders', { maxOffset: () => 14 }]]));
  t.is(stored(), '0-10 10-14');
  t.deepEqual(files.list('later', 0), []);
});

test('a restored leader replays its log before it looks for missing files', async (t) => {
  const clock = new FakeClock();
  const node = Object.assign(new FakeNode([]), { floor: 4, commit: 4, last: 10 });
  const store = { appliedIndex: 4, state: { floor: { index: 0 } } };
  const replayed = caughtUp({ clock, store, node }, signal);
  t.is(clock.pending, 1);
  node.last = 20;
  store.appliedIndex = 10;
  clock.advance(1000);
  await replayed;
});
