import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { acceptStreams, channelsOn } from '../../../src/broker/workers/link/forwarding.ts';
import { FramedSocket } from '../../../src/broker/workers/link/framed-socket.ts';
import { method } from '../../../src/broker/workers/link/link.ts';
import { followView, pushView } from '../../../src/broker/workers/shared/view.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { AcceptedStream } from '../../../src/gateway/forward/streams.ts';
import { ClusterDirectory } from '../../../src/gateway/view/directory.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { fakePool, linkPair, socketPair, until } from './support.ts';

const double = method<[text: Buffer], Buffer>('double');

test('frames survive any division into chunks', (t) => {
  const stream = Buffer.from('\x03\0\0\0abc\0\0\0\0\x02\0\0\0de');
  for (let size = 1; size <= stream.length; size++) {
    const frames: string[] = [];
    const framed = new FramedSocket(socketPair()[0], (frame) => frames.push(frame.toString()));
    for (let at = 0; at < stream.length; at += size)
      framed.receive(Buffer.from(stream.subarray(at, at + size)));
    t.deepEqual(frames, ['abc', '', 'de']);
  }
});

test('a call waits for its handler, and returns the result or the error', async (t) => {
  const { core, worker } = linkPair();
  const early = core.link.call(double, Buffer.from('a'));
  await nextTurn();
  worker.link.serve(double, (text) => {
    if (text.length === 0) throw new FlotillaError('INVALID_ARGUMENT', 'empty');
    return Buffer.concat([text, text]);
  });
  t.deepEqual(await early, Buffer.from('aa'));
  await t.throwsAsync(core.link.call(double, Buffer.alloc(0)), {
    code: 'INVALID_ARGUMENT',
    message: 'empty',
  });
});

test('the outcome of a call is unknown if the other process ends', async (t) => {
  const { worker, exit } = linkPair();
  const pending = worker.link.call(double, Buffer.from('a'));
  exit();
  await t.throwsAsync(pending, { code: 'OUTCOME_UNKNOWN' });
  await t.throwsAsync(worker.link.call(double, Buffer.from('a')), { code: 'OUTCOME_UNKNOWN' });
});

test('a forwarding stream has backpressure, and a new stream replaces the old one', async (t) => {
  const [coreSocket, workerSocket] = socketPair();
  const events: string[] = [];
  const accepted: AcceptedStream[] = [];
  const eventsOf = (name: string) => ({
    opened: () => void events.push(`${name} opened`),
    moved: () => undefined,
    frame: ({ length }: Buffer) => void events.push(`${name} got ${length}`),
    drained: () => void events.push(`${name} drained`),
    ended: () => void events.push(`${name} ended`),
  });
  acceptStreams(coreSocket, (stream) => eventsOf(`core ${accepted.push(stream)}`));
  const channel = channelsOn(workerSocket)();
  const first = channel.open(eventsOf('first'));
  await until(() => accepted.length === 1);
  // The core keeps reading although the session asks for a pause.
  accepted[0]?.pause();
  let written = 1;
  while (first.write(Buffer.alloc(100_000))) written++;
  await until(() => events.includes('first drained'));
  channel.open(eventsOf('second')).write(Buffer.alloc(2));
  await until(() => events.includes('core 2 got 2'));
  t.is(events.filter((event) => event === 'core 1 got 100000').length, written);
  t.true(events.includes('core 1 ended'));
  for (const stream of accepted) stream.write(Buffer.alloc(3));
  await until(() => events.includes('second got 3'));
  t.false(events.includes('first got 3'));
  workerSocket.destroy();
  await until(() => events.includes('core 2 ended'));
});

test('a part of a frame counts as progress of a forwarding stream', async (t) => {
  const [coreSocket, workerSocket] = socketPair();
  const moved = new Promise<void>((resolve) => {
    const fail = (): void => t.fail();
    const events = { opened: () => undefined, moved: resolve, frame: fail, drained: fail, ended: fail };
    channelsOn(workerSocket)().open(events);
  });
  coreSocket.write(Buffer.from([100, 0, 0, 0, 1]));
  await t.notThrowsAsync(moved);
});

test('of several large results that are ready together, only the first is sent', async (t) => {
  const { core, worker } = linkPair();
  const read = method<[], Buffer | undefined>('read');
  const reads: ((result: Buffer) => void)[] = [];
  worker.link.serveUnlessBacklogged(read, () => new Promise<Buffer>((resolve) => void reads.push(resolve)));
  const results = Promise.all([1, 2, 3].map(() => core.link.call(read)));
  await until(() => reads.length === 3);
  for (const resolve of reads) resolve(Buffer.alloc(1 << 20));
  t.deepEqual(
    (await results).map((result) => result?.length),
    [1 << 20, undefined, undefined],
  );
});

test("a worker's view follows the core's, whenever the worker starts", async (t) => {
  using directory = new ClusterDirectory({ clusterName: 'c' });
  const show = (version: number, ...names: string[]): void =>
    directory.setLocal({
      group: 'g0',
      term: version,
      leader: 'a',
      brokers: [{ name: 'a', clientAddress: 'a:1', peerAddress: 'a:2', live: true }],
      topics: new Map(
        names.map((name) => [name, { name, type: 'NORMAL', queues: 1, permission: 'READ_WRITE' }]),
      ),
      topicsVersion: version,
      format: dataFormats.newest,
      brokerGroups: [],
      mode: 'open',
    });
  const pool = fakePool();
  t.teardown(pushView(pool, directory)[Symbol.dispose]);
  const start = (): ReturnType<typeof followView> => {
    const pair = linkPair();
    pool.start(pair);
    return followView(pair.core, 'c');
  };
  const early = start();
  let changes = 0;
  early.onViewChange(() => void changes++);
  show(1, 'a', 'b');
  const late = start();
  show(2, 'b', 'c');
  await until(() => changes === 3 && late.view().groups[0]?.term === 2);
  t.deepEqual([early.view(), late.view()], [directory.view, directory.view]);
});
