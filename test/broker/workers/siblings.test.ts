import test, { type ExecutionContext } from 'ava';
import { joinSiblings, relaySiblingCalls } from '../../../src/broker/workers/shared/siblings.ts';
import { done, type Outcome } from '../../../src/errors/outcome.ts';
import { ResumableStreams } from '../../../src/fronts/native/consume/resumable-streams.ts';
import { FailedQueries } from '../../../src/fronts/remoting/consume/failed-queries.ts';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import type { Caller } from '../../../src/gateway/caller.ts';
import { CancelSignal } from '../../../src/gateway/cancel-signal.ts';
import { ClassicState } from '../../../src/gateway/classic/classic-state.ts';
import { Clients } from '../../../src/gateway/clients/clients.ts';
import type { AdmittedPoll } from '../../../src/gateway/clients/poll-limits.ts';
import type { ClientStream } from '../../../src/gateway/clients/sessions.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';
import { EarlyConsumers } from '../../../src/gateway/receive/early-consumers.ts';
import { Siblings, type SiblingCall } from '../../../src/gateway/siblings.ts';
import type { OffsetCommit } from '../../../src/model/classic/queues.ts';
import type { Diagnostics } from '../../../src/model/diagnostics.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { fakePool, linkPair } from './support.ts';

const ping: SiblingCall<[], void> = { name: 'ping' };
const authority = 'broker:8081';

interface Processes<T> {
  readonly core: T;
  readonly first: T;
  readonly second: T;
  /** Resolves when the calls in flight, and the calls that they cause, have been handled. */
  readonly settle: () => Promise<void>;
  /** Adds a worker that never responds. */
  readonly addStopped: () => void;
}

/** Connects a core and two workers. */
function processes<T extends { readonly siblings: Siblings }>(
  clock: FakeClock,
  create: (name: string) => T,
): Processes<T> {
  const [core, first, second] = [create('core'), create('first'), create('second')];
  const pool = fakePool();
  relaySiblingCalls(pool, core.siblings, clock);
  for (const { siblings } of [first, second]) {
    const pair = linkPair();
    joinSiblings(pair.core.link, siblings);
    pool.start(pair);
  }
  async function settle(): Promise<void> {
    for (const { siblings } of [first, second, core, first, second]) await siblings.ask(ping);
  }
  return { core, first, second, settle, addStopped: () => pool.start(linkPair()) };
}

function withSiblings<T>(create: (siblings: Siblings) => T): () => { siblings: Siblings; part: T } {
  return () => {
    const siblings = new Siblings();
    return { siblings, part: create(siblings) };
  };
}

function clientsOf(): Processes<{ siblings: Siblings; part: Clients }> & {
  backend: FakeBackend;
  clock: FakeClock;
} {
  const clock = new FakeClock();
  const backend = new FakeBackend([], clock);
  const create = withSiblings(
    (siblings) => new Clients(backend, { mode: () => 'drained' }, () => undefined, siblings),
  );
  return { ...processes(clock, create), backend, clock };
}

function poll({ polls }: Clients, connection: string): AdmittedPoll {
  const admitted = polls.admit({ clientId: 'c', connection }, new CancelSignal());
  if (typeof admitted === 'string') throw new Error(admitted);
  return admitted;
}

function stream(to = authority): ClientStream {
  return { authority: to, check: () => true, end: () => undefined, close: () => undefined };
}

function valueOf<T>(outcome: Outcome<T>): T {
  if (outcome.kind !== 'done') throw new Error(outcome.message);
  return outcome.value;
}

test('a client that reconnects to another process loses its old long polls', async (t) => {
  const { core, first, second, settle, backend } = clientsOf();
  first.part.attach('c', stream(), 'old');
  const polls = [poll(first.part, 'old'), poll(core.part, 'older'), poll(second.part, 'new')];
  second.part.attach('c', stream('alias:8081'), 'alias');
  await settle();
  t.deepEqual([polls.map(({ ended }) => ended), backend.cutOff], [[false, false, false], []]);
  second.part.attach('c', stream(), 'new');
  await settle();
  t.deepEqual([polls.map(({ ended }) => ended), backend.cutOff], [[true, true, false], ['c']]);
});

test('only the newest stream of a client in any process gets transaction checks', async (t) => {
  const { first, second, settle } = clientsOf();
  const [older, newer] = [stream(), stream()];
  const published = async (): Promise<readonly (readonly string[])[]> => {
    await settle();
    return [first, second].map(({ part }) => part.sessions.publishers.topics);
  };
  first.part.attach('c', older, 'old');
  first.part.routeChecks('c', older, ['orders']);
  await settle();
  second.part.attach('c', newer, 'new');
  t.deepEqual(await published(), [['orders'], []]);
  second.part.routeChecks('c', newer, ['orders']);
  t.deepEqual(await published(), [[], ['orders']]);
  second.part.detach('c', newer);
  t.deepEqual(await published(), [['orders'], []]);
});

test('a client that signs off is gone only if no other process serves another client with its id', async (t) => {
  const { first, second, settle, backend } = clientsOf();
  const [one, twin] = [
    { connection: 'one', authority, group: 'g' },
    { connection: 'twin', authority, group: 'g' },
  ];
  first.part.sessions.noteReceiver('c', one);
  second.part.sessions.noteReceiver('c', twin);
  const waiting = poll(second.part, 'twin');
  first.part.leave('c', one);
  await settle();
  t.deepEqual([backend.gone, backend.cutOff, waiting.ended], [[], ['c'], true]);
  second.part.leave('c', twin);
  await settle();
  t.deepEqual([backend.gone, first.part.sessions.knows('c')], [['c'], false]);
});

test('a client that signs off keeps its older leases while a worker does not respond', async (t) => {
  const { core, addStopped, backend, clock } = clientsOf();
  addStopped();
  core.part.leave('c', { connection: 'one', authority, group: 'g' });
  const later = core.siblings.ask(ping);
  clock.advance(1000);
  await later;
  t.deepEqual([backend.gone, backend.cutOff], [[], ['c']]);
});

test('a drained broker asks a client to leave once, whichever process it returns to', async (t) => {
  const { core, first, second, settle } = clientsOf();
  t.truthy(first.part.streamRefusal('c'));
  await settle();
  for (const { part } of [core, second]) t.is(part.streamRefusal('c'), undefined);
});

test('every process knows the consumers that requested a topic before it existed', async (t) => {
  const clock = new FakeClock();
  const { first, second, settle } = processes(
    clock,
    withSiblings((siblings) => new EarlyConsumers(clock, siblings)),
  );
  const consumed = { group: 'g', topic: 'later' };
  for (let retry = 0; retry < 6; retry += 1) {
    first.part.note(consumed);
    await settle();
    clock.advance(30_000);
    t.true(second.part.marked(consumed).isEarly);
  }
});

test('an offset query waits for the commits that other processes have queued', async (t) => {
  const clock = new FakeClock();
  const stored: OffsetCommit[] = [];
  const backend = Object.assign(new FakeBackend([], clock), {
    commitOffsets({ commits }: { readonly commits: readonly OffsetCommit[] }): Promise<Outcome<string[]>> {
      stored.push(...commits);
      return Promise.resolve(done([]));
    },
  });
  const create = withSiblings((siblings) => new ClassicState(backend, () => undefined, siblings));
  const { first, second } = processes(clock, create);
  const commit = { group: 'g', topic: 'orders', queue: 0, offset: 7 };
  first.part.of('g0').committer.add(commit);
  await second.part.flushOffsets('g0');
  t.deepEqual(stored, [commit]);
});

test('a resumed consume stream replaces an older one in another process, but not a newer one', async (t) => {
  const clock = new FakeClock();
  const create = withSiblings((siblings) => new ResumableStreams(clock, siblings));
  const { core, first, settle } = processes(clock, create);
  const replaced: string[] = [];
  first.part.add('ann', 'id', () => replaced.push('older'));
  first.part.add('bob', 'id', () => replaced.push('other user'));
  clock.advance(1);
  core.part.add('ann', 'id', () => replaced.push('newer'));
  await settle();
  t.deepEqual(replaced, ['older']);
});

test('a failed offset query applies to newer connections in another process', async (t) => {
  const clock = new FakeClock();
  const { first, second, settle } = processes(
    clock,
    withSiblings((siblings) => new FailedQueries(clock, siblings)),
  );
  const request = (openedMs: number): Parameters<FailedQueries['has']>[0] => ({
    session: { openedMs, membership: undefined },
    command: { fields: { topic: 'orders', queueId: '0' } },
    user: '',
  });
  clock.advance(5000);
  first.part.note(request(0), undefined, 500);
  await settle();
  t.deepEqual(
    [499, 501].map((openedMs) => second.part.has(request(openedMs))),
    [false, true],
  );
});

interface Served {
  readonly siblings: Siblings;
  readonly caller: Caller;
}

function gateways(t: ExecutionContext): Processes<Served> & { clock: FakeClock; closed: string[] } {
  const clock = new FakeClock();
  const closed: string[] = [];
  const all = processes(clock, (name): Served => {
    const diagnostics = (): Diagnostics => ({
      certificates: [{ file: 'tls.pem', notBeforeMs: 0, notAfterMs: name === 'second' ? 1 : 2 }],
      rejectedFiles: ['tls.pem is malformed'],
      failedConnections: name === 'second' ? [{ what: 'forwarding', cause: 'refused', peer: '' }] : [],
      lockedOutUsers: 1,
      issuers: [{ issuer: 'idp', keys: 1, problem: name === 'core' ? 'timeout' : '' }],
    });
    const gateway = new Gateway({ backend: new FakeBackend([], clock), local: { diagnostics } });
    t.teardown(() => gateway.drain());
    const address = `${name}:1`;
    const caller = valueOf(gateway.authenticate(undefined, { protocol: 'grpc', address }));
    caller.track({ id: name, protocol: 'grpc', library: '', version: '', address });
    gateway.connected(address, () => closed.push(name));
    return { siblings: gateway.siblings, caller };
  });
  return { ...all, clock, closed };
}

const everyClient = { nameServer: '', topic: '', group: '' };

test('each process lists the clients of all processes, and reports a missing worker', async (t) => {
  const { core, first, addStopped, clock } = gateways(t);
  const limits = detachedLimits(clock, 5000);
  for (const { caller } of [core, first]) {
    const { records, isTruncated } = valueOf(await caller.inventory.clients(everyClient, limits));
    t.deepEqual([records.map(({ id }) => id).toSorted(), isTruncated], [['core', 'first', 'second'], false]);
  }
  addStopped();
  const listing = core.caller.inventory.clients(everyClient, limits);
  clock.advance(1000);
  t.true(valueOf(await listing).isTruncated);
});

test('a process disconnects the clients of another', async (t) => {
  const { first, clock, closed } = gateways(t);
  const limits = detachedLimits(clock, 5000);
  const disconnect = (name: string): Promise<Outcome<boolean>> =>
    first.caller.change.cluster(
      { action: 'cluster.disconnect', kind: 'connection', name, isExempt: true },
      limits,
      (admin) => admin.disconnect(name, '', limits),
    );
  t.deepEqual(
    await Promise.all(['core:1', 'second:1', 'nobody:1'].map(disconnect)),
    [true, true, false].map(done),
  );
  t.deepEqual(closed, ['core', 'second']);
});

test('the diagnostics contain the problems of every process once', async (t) => {
  const { first } = gateways(t);
  t.deepEqual(await valueOf(first.caller.administer()).diagnostics(), {
    certificates: [2, 1].map((notAfterMs) => ({ file: 'tls.pem', notBeforeMs: 0, notAfterMs })),
    rejectedFiles: ['tls.pem is malformed'],
    failedConnections: [{ what: 'forwarding', cause: 'refused', peer: '' }],
    lockedOutUsers: 1,
    issuers: [{ issuer: 'idp', keys: 1, problem: 'timeout' }],
  });
});
