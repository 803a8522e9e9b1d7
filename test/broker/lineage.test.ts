import { setImmediate } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { pino } from 'pino';
import { bootstrapProblem } from '../../src/broker/lineage/bootstrap.ts';
import { refuseCopy, watchForOriginal } from '../../src/broker/lineage/copies.ts';
import type { Description } from '../../src/broker/lineage/describe.ts';
import { LineageWatch, type WatchDeps } from '../../src/broker/lineage/lineage-watch.ts';
import type { HistoryState } from '../../src/broker/lineage/surroundings.ts';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import type { BrokerConfig } from '../../src/config/types.ts';
import { silentGroup } from '../../src/gateway/view/routes.ts';
import type { BrokerGroupInfo } from '../../src/model/cluster.ts';
import { archiveCheckPending } from '../../src/model/lineage.ts';
import { recoveredTerm } from '../../src/raft/core/membership/recovery.ts';
import { toTerm } from '../../src/raft/core/types.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { tempDir } from '../support/temp-dir.ts';
import { rethrow } from '../support/tasks.ts';

const url = 'file:///archive';
const term = toTerm(3);
const archived: HistoryState = { id: 'h', isSuperseded: false, writtenMs: undefined };
const anew = 'raft.bootstrapUntil=2999-01-01T00:00:00Z';

function configOf(...sets: string[]): BrokerConfig {
  const members = ['a', 'b', 'c'].map((name) => `${name}=${name}:2,${name}:1`);
  const flags = { cluster: 'prod', group: 'g0', name: 'a', dataDir: '/data', members };
  return resolveBrokerConfig({ env: {}, flags, sets: [`archive.url=${url}`, ...sets] });
}

function peer(state: Description['state'], more: Partial<Description> = {}): Description {
  return {
    cluster: 'prod',
    group: 'g0',
    name: 'b',
    address: 'b:2',
    diskId: 'disk',
    state,
    unbound: [],
    ...more,
  };
}

function listed(more: Partial<BrokerGroupInfo>, name = 'b'): BrokerGroupInfo {
  const brokers = [{ name, peerAddress: 'b:2', clientAddress: 'b:1', live: true }];
  return { ...silentGroup('g0'), brokers, ...more };
}

interface World {
  listing?: BrokerGroupInfo | undefined;
  /** The broker at b:2. */
  peer?: Description;
  histories?: readonly HistoryState[] | Error;
  isReadOnly?: boolean;
  probes?: string[];
  leader?: string | undefined;
}

function depsOf(t: ExecutionContext, world: World): WatchDeps & { clock: FakeClock } {
  return {
    clock: new FakeClock(),
    logger: pino({ level: 'silent' }),
    onFatal: rethrow,
    home: { disk: systemDisk, dir: tempDir(t) },
    surroundings: {
      listings: () => Promise.resolve(world.listing === undefined ? [] : [world.listing]),
      peer: (address) => Promise.resolve(address === 'b:2' ? world.peer : undefined),
      histories: () => Promise.resolve(world.histories ?? []),
      probe: (ids) => {
        world.probes?.push(...ids);
        return Promise.resolve(world.isReadOnly !== true);
      },
    },
    status: () => ({
      term,
      leader: world.leader,
      aloneRefusal: world.leader === undefined ? undefined : 'leaderHeard',
    }),
    listing: () => world.listing,
    archive: () => ({ url, id: 'h' }),
  };
}

async function pass({ clock }: { clock: FakeClock }, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    clock.advance(1000);
    await setImmediate();
  }
}

test('R70 an empty broker bootstraps only a broker group that nobody knows', async (t) => {
  const running = { listing: listed({ term }), histories: [archived] };
  const cases: readonly (readonly [World, RegExp, ...string[]])[] = [
    [{}, /^bootstraps/],
    [{ peer: peer('empty'), listing: listed({ term: 0 }) }, /^bootstraps/],
    [{ ...running, peer: peer('data', { unbound: ['a'] }) }, /^bootstraps/],
    [{ peer: peer('data', { cluster: 'other' }), histories: new Error('down') }, /^bootstraps/],
    [{ peer: peer('data') }, /its data is on "b"/],
    [{ peer: peer('waiting') }, /an earlier start/],
    [{ listing: listed({ term }) }, /a NameServer lists it/],
    [{ listing: silentGroup('g0') }, /a NameServer lists it/],
    [running, /restore file:\/\/\/archive \/data .* --take-over --region eu`/, 'archive.region=eu'],
    [running, /^bootstraps/, anew],
    [running, /holds its data/, 'raft.bootstrapUntil=1970-01-01T00:00:00Z'],
    [{ peer: peer('data') }, /its data is on "b"/, anew],
  ];
  for (const [world, expected, ...sets] of cases) {
    const deps = depsOf(t, world);
    const [problem] = await Promise.all([bootstrapProblem(configOf(...sets), false, deps), pass(deps, 5)]);
    t.regex(problem ?? 'bootstraps', expected, JSON.stringify(world));
  }
  t.throws(() => configOf('raft.bootstrapUntil=true'), { message: /expected a time such as/ });
});

test('R70 an empty broker waits for a slower peer, and keeps its decision', async (t) => {
  const world: World = {};
  const deps = depsOf(t, world);
  const first = bootstrapProblem(configOf(), false, deps);
  await pass(deps, 2);
  world.peer = peer('data');
  await pass(deps, 2);
  t.regex((await first) ?? '', /its data is on "b"/);
  delete world.peer;
  const [second] = await Promise.all([bootstrapProblem(configOf(), true, deps), pass(deps, 5)]);
  t.regex(second ?? '', /an earlier start/);
});

test('R71 a copy is refused, but a moved, replaced or restored broker is not', async (t) => {
  const starts = async (world: World, own = term, address?: string): Promise<boolean> => {
    const deps = depsOf(t, world);
    const start = refuseCopy(configOf(), { diskId: 'disk', term: own, address }, deps);
    const [{ status }] = await Promise.allSettled([start, pass(deps, 5)]);
    return status === 'fulfilled';
  };
  const listing = listed({ term }, 'a');
  t.false(await starts({ peer: peer('data') }, term, 'b:2'));
  t.false(await starts({ listing, peer: peer('data') }, recoveredTerm(term)));
  t.false(await starts({ listing }));
  t.true(await starts({}, term, 'b:2'));
  t.true(await starts({ listing, peer: peer('data', { diskId: 'other' }) }));
  t.true(await starts({ listing }, recoveredTerm(term)));
});

test('R72 a broker that never had a leader recovers only after the archive has been quiet', async (t) => {
  const world: World = {};
  const deps = depsOf(t, world);
  using watch = new LineageWatch(configOf(), deps);
  const afterWrite = async (seconds: number): Promise<string> => {
    world.histories = [{ ...archived, writtenMs: deps.clock.wallMs() + 1 }];
    await pass(deps, seconds);
    return watch.recoveryProblem() ?? 'none';
  };
  t.is(watch.recoveryProblem(), archiveCheckPending);
  t.is(await afterWrite(10), archiveCheckPending);
  t.regex(await afterWrite(10), /still running: its leader wrote to file.*--rehearsal/);
  t.is(await afterWrite(16), 'none');
  world.listing = listed({ term, leader: 'b' });
  t.regex(watch.recoveryProblem() ?? '', /a NameServer lists "b"/);
  world.leader = 'b';
  watch.check();
  world.leader = undefined;
  t.is(await afterWrite(1), 'none', 'a real member may fence a site that is only cut off');
});

test('R72 a broker probes an idle leader every minute, and waits for its next write if it cannot', async (t) => {
  for (const [isReadOnly, seconds] of [
    [false, 15],
    [true, 315],
  ] as const) {
    const world: World = { isReadOnly, probes: [] };
    const deps = depsOf(t, world);
    world.histories = [{ ...archived, writtenMs: deps.clock.wallMs() + 1 }];
    using watch = new LineageWatch(configOf(), deps);
    await pass(deps, seconds - 1);
    t.is(watch.recoveryProblem(), archiveCheckPending);
    await pass(deps, 2);
    t.is(watch.recoveryProblem(), undefined);
    await pass(deps, 60);
    if (!isReadOnly) t.deepEqual(world.probes, ['h', 'h']);
  }
});

test('R72 a lost archive prevents no recovery, and only the configured one is taken over', async (t) => {
  const deps = depsOf(t, { histories: new Error('down') });
  using watch = new LineageWatch(configOf(), deps);
  using elsewhere = new LineageWatch(configOf('archive.url=file:///other'), deps);
  using rehearsal = new LineageWatch(configOf('rehearsal=true'), deps);
  await pass(deps, 1);
  t.is(watch.recoveryProblem(), undefined);
  t.deepEqual(
    [watch.takenArchive, elsewhere.takenArchive, rehearsal.takenArchive],
    [url, undefined, undefined],
  );
});

test('R72 a broker remembers that its history was abandoned, until it has a leader again', async (t) => {
  const worlds: World[] = [
    { listing: listed({ term: recoveredTerm(term), members: ['b'] }) },
    { histories: [{ ...archived, isSuperseded: true }] },
  ];
  for (const world of worlds) {
    const deps = depsOf(t, world);
    {
      using watch = new LineageWatch(configOf(), deps);
      await pass(deps, 1);
      t.regex(watch.problem ?? '', /broker rejoin \/data .*cluster add a a:2 --group g0/);
    }
    Object.assign(world, { listing: undefined, histories: [] });
    using restarted = new LineageWatch(configOf(), deps);
    t.regex(restarted.recoveryProblem() ?? '', /has continued without it/);
    world.leader = 'b';
    await pass(deps, 1);
    t.is(restarted.problem, undefined);
    t.deepEqual(systemDisk.list(deps.home.dir), []);
  }
});

test('R71 a copy that starts together with its original stops once the original responds', async (t) => {
  const outcome = async (late: Description): Promise<string> => {
    const world: World = {};
    const deps = depsOf(t, world);
    const watch = watchForOriginal(
      configOf(),
      { diskId: 'disk', term, address: 'b:2' },
      deps,
      new AbortController().signal,
    );
    await pass(deps, 5);
    world.peer = late;
    await pass(deps, 70);
    return (await watch)?.message ?? 'runs';
  };
  t.regex(await outcome(peer('data')), /already running at b:2.*--rehearsal/);
  t.is(await outcome(peer('data', { diskId: 'other' })), 'runs');
  t.is(await outcome(peer('data', { address: 'a:2' })), 'runs');
});
