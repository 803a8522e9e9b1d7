import { Server } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { PackSeries } from '../../../src/client/producer/content.ts';
import { connect, type Flotilla } from '../../../src/client/index.ts';
import { done } from '../../../src/errors/outcome.ts';
import { createProduceService } from '../../../src/fronts/native/produce/produce.ts';
import { firstQueueOf, ownerOf, partOfQueue, placed, sliceCount } from '../../../src/model/placement.ts';
import { FakeLeader } from '../../gateway/forward/fake-leader.ts';
import { FakeView, groupInfo, topic } from '../../gateway/forward/harness.ts';
import { listenLocally } from '../../support/listen-locally.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';

const names = ['g0', 'g1'] as const;
const ids = Array.from({ length: 30 }, (_, n) => `order-${n}`);

interface Cluster {
  readonly client: Flotilla;
  /** For each message since the last reset, the broker group whose leader received it from the client. */
  readonly arrivals: string[];
  readonly servers: ReadonlyMap<string, Server>;
}

/** The leaders of two broker groups that share a topic, with their client ports. */
async function start(t: ExecutionContext): Promise<Cluster> {
  const config = { ...topic('t'), placement: placed(names, 7) };
  const leaders = new Map(names.map((name) => [name as string, new FakeLeader(name)]));
  const view = new FakeView();
  const arrivals: string[] = [];
  const servers = new Map<string, Server>();
  const groups = [];
  for (const [part, name] of names.entries()) {
    const leader = leaders.get(name);
    leader?.topics.set('t', config);
    if (leader !== undefined)
      leader.onSend = () => done({ queueIds: [firstQueueOf(part)], queueOffsets: [1] });
    const router = view.router({ localLeader: (group) => leaders.get(group) });
    const forward = router.call.bind(router);
    router.call = (operation, request, limits) => {
      arrivals.push(name);
      return forward(operation, request, limits);
    };
    const { definition, implementation } = createProduceService(new Gateway({ backend: router }));
    const server = new Server();
    server.addService(definition, implementation);
    const port = await listenLocally(server);
    const address = `127.0.0.1:${port}`;
    const brokers = [{ name: `${name}-a`, clientAddress: address, peerAddress: address, live: true }];
    groups.push({ ...groupInfo([], undefined, { name }), leader: `${name}-a`, brokers });
    servers.set(name, server);
    t.teardown(async () => {
      server.forceShutdown();
      await router[Symbol.asyncDispose]();
    });
  }
  view.set(...groups.map((group) => ({ ...group, topics: new Map([['t', config]]) })));
  const addresses = groups.flatMap(({ brokers }) => brokers.map(({ clientAddress }) => clientAddress));
  const client = await connect({ addresses });
  t.teardown(() => client.close({ drainMs: 0 }));
  return { client, arrivals, servers };
}

/** Sends each message separately. Returns which broker group received it from the client and which one stored it. */
async function sendEach({ client, arrivals }: Cluster): Promise<readonly (readonly [string, string])[]> {
  arrivals.length = 0;
  const owners: string[] = [];
  for (const id of ids) {
    const { place } = await client.send('t', 'order', { id });
    owners.push(names[partOfQueue(place?.queueId ?? 0)] ?? '');
  }
  return owners.map((owner, at) => [arrivals[at] ?? '', owner]);
}

const isDirect = ([server, owner]: readonly [string, string]): boolean => server === owner;

test('messages of a shared topic go straight to the broker group that stores them, and around its leader when it is gone', async (t) => {
  const cluster = await start(t);
  const first = await sendEach(cluster);
  t.false(first.every(isDirect), 'the client has yet to learn it');
  const owners = first.map(([, owner]) => owner);
  t.is(new Set(owners).size, names.length);
  // Connections to the leaders open meanwhile.
  let last = first;
  for (let round = 0; round < 100 && !last.every(isDirect); round += 1) last = await sendEach(cluster);
  t.deepEqual(
    last,
    owners.map((owner) => [owner, owner]),
  );

  cluster.servers.get('g1')?.forceShutdown();
  await sendEach(cluster);
  t.deepEqual(
    await sendEach(cluster),
    owners.map((owner) => ['g0', owner]),
  );
});

test('the packs of a producer are spread evenly over any number of broker groups', (t) => {
  for (const groups of [2, 3, 5, 10]) {
    const placement = placed(Array.from({ length: groups }, String), 1);
    const packs = new PackSeries('t');
    const counts = new Map<number, number>();
    for (let n = 0; n < sliceCount; n += 1) {
      const pack = packs.next();
      pack.add({ topic: 't', id: undefined, body: 'message', bornMs: 1 });
      const owner = ownerOf(placement, pack.slice());
      counts.set(owner, (counts.get(owner) ?? 0) + 1);
      const most = Math.max(...counts.values());
      t.true(most <= n / groups + 3, `${most} of ${n + 1} packs go to one of ${groups} groups`);
    }
    t.is(counts.size, groups);
    t.true([...counts.values()].every((count) => count === sliceCount / groups));
  }
});

test('a broker group that is slower than the others gets fewer packs', (t) => {
  const placement = placed(['fast', 'slow', 'middle'], 1);
  const waiting = [0, 0, 0];
  const packs = new PackSeries('t', {
    count: () => waiting.length,
    waitingAt: (slice) => waiting[ownerOf(placement, slice)] ?? 0,
  });
  const taken = [0, 0, 0];
  for (let n = 0; n < 300; n += 1) {
    const pack = packs.next();
    pack.add({ topic: 't', id: undefined, body: 'message', bornMs: 1 });
    const owner = ownerOf(placement, pack.slice());
    taken[owner] = (taken[owner] ?? 0) + 1;
    waiting[owner] = (waiting[owner] ?? 0) + 1;
    // For every pack sent, the fast group responds to two and the middle one to one. The slow group responds every fifth time.
    for (const [leader, responses] of [2, n % 5 === 0 ? 1 : 0, 1].entries())
      waiting[leader] = Math.max(0, (waiting[leader] ?? 0) - responses);
  }
  const [fast = 0, slow = 0, middle = 0] = taken;
  t.true(slow < fast && slow < middle && slow > 0, taken.join());
  t.true(Math.max(...waiting) <= 2, 'no group is overloaded while others are idle');
});
