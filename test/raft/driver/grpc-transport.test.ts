import type { Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { Listener } from '../../../src/net/listener.ts';
import { GrpcServer } from '../../../src/net/grpc-server.ts';
import { GrpcTransport } from '../../../src/raft/driver/transport/grpc-transport.ts';
import type { Member, Message } from '../../../src/raft/core/types.ts';
import { fetchBytesMax, type FetchRequest } from '../../../src/raft/driver/transport/transport.ts';
import { toIndex, toMillis, toTerm } from '../../../src/raft/core/types.ts';
import { joinAddress } from '../../../src/net/address.ts';
import { freePort } from '../../support/free-port.ts';
import { loopbackHosts } from '../../support/loopback.ts';

interface Seen {
  readonly messages: Message[];
  readonly frames: Buffer[];
  readonly unreachable: string[];
  readonly gone: string[];
}

function recorder(): { seen: Seen; events: Parameters<GrpcTransport['start']>[0] } {
  const seen: Seen = { messages: [], frames: [], unreachable: [], gone: [] };
  return {
    seen,
    events: {
      message: (message, frame) => {
        seen.messages.push(message);
        seen.frames.push(Buffer.from(frame));
      },
      unreachable: (peer) => seen.unreachable.push(peer),
      gone: (peer) => seen.gone.push(peer),
      fetch: () => Promise.reject(new FlotillaError('DATA_CORRUPT', 'damaged here too')),
    },
  };
}

async function until(t: ExecutionContext, condition: () => boolean, what: string): Promise<void> {
  const deadline = performance.now() + 10_000;
  while (!condition()) {
    if (performance.now() > deadline) return t.fail(`not within 10 s: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

const self = (nodeId: string, clusterId = 'c'): ConstructorParameters<typeof GrpcTransport>[0]['self'] => ({
  clusterId,
  groupId: 'g',
  nodeId,
  diskId: `disk-${nodeId}`,
  address: '',
});

const member = (id: string, address: string | undefined): Member => ({
  id,
  role: 'voter',
  diskId: undefined,
  address,
});

/** A transport whose configuration file lists these peers as members. */
function dialling(own: ReturnType<typeof self>, addresses: ReadonlyMap<string, string>): GrpcTransport {
  const transport = new GrpcTransport({ self: own, addresses });
  transport.setMembers([...addresses.keys()].map((id) => member(id, undefined)));
  return transport;
}

async function listen(t: ExecutionContext, transport: GrpcTransport, address: string): Promise<GrpcServer> {
  const server = await GrpcServer.listen(address, [transport.service()]);
  t.teardown(async () => {
    await transport[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });
  return server;
}

const heartbeat: Message = {
  kind: 'heartbeat',
  from: 'a',
  to: 'b',
  fromDiskId: 'disk-a',
  term: toTerm(3),
  commit: toIndex(7),
  readId: 1,
  sentAt: toMillis(99),
  confirmed: { index: toIndex(8), term: toTerm(2), diskId: 'disk-b' },
};

test('messages and batches cross, and both sides learn the disk of the other', async (t) => {
  const [portA, portB] = [await freePort(), await freePort()];
  const a = dialling(self('a'), new Map([['b', `127.0.0.1:${portB}`]]));
  const b = dialling(self('b'), new Map([['a', `127.0.0.1:${portA}`]]));
  const atA = recorder();
  const atB = recorder();
  a.start(atA.events);
  b.start(atB.events);
  await listen(t, a, `127.0.0.1:${portA}`);
  await listen(t, b, `127.0.0.1:${portB}`);
  await until(t, () => a.reachable('b') && b.reachable('a'), 'the links are up');
  a.send(heartbeat, []);
  await until(t, () => atB.seen.messages.length === 1, 'heartbeat arrived');
  t.deepEqual(atB.seen.messages[0], heartbeat);
  t.is(a.diskOf('b'), 'disk-b');
  t.is(b.diskOf('a'), 'disk-a');
});

test('a process that exits is reported gone, but a broken connection is not', async (t) => {
  const [portA, portB] = [await freePort(), await freePort()];
  const a = dialling(self('a'), new Map([['b', `127.0.0.1:${portB}`]]));
  const b = dialling(self('b'), new Map([['a', `127.0.0.1:${portA}`]]));
  const atA = recorder();
  a.start(atA.events);
  b.start(recorder().events);
  t.teardown(async () => a[Symbol.asyncDispose]());
  const server = await GrpcServer.listen(`127.0.0.1:${portB}`, [b.service()]);
  await until(t, () => a.reachable('b'), 'the link is up');
  atA.seen.gone.length = 0;
  await b[Symbol.asyncDispose]();
  await until(t, () => atA.seen.unreachable.includes('b'), 'break reported');
  t.deepEqual(atA.seen.gone, [], 'the port still responds');
  await server[Symbol.asyncDispose]();
  await until(t, () => atA.seen.gone.includes('b'), 'gone reported');
});

test('R0 a stream of another cluster is refused', async (t) => {
  const portB = await freePort();
  const a = dialling(self('a', 'another cluster'), new Map([['b', `127.0.0.1:${portB}`]]));
  const right = dialling(self('r'), new Map([['b', `127.0.0.1:${portB}`]]));
  const b = dialling(self('b'), new Map());
  b.start(recorder().events);
  a.start(recorder().events);
  right.start(recorder().events);
  t.teardown(async () => {
    await a[Symbol.asyncDispose]();
    await right[Symbol.asyncDispose]();
  });
  await listen(t, b, `127.0.0.1:${portB}`);
  await until(t, () => right.reachable('b'), 'the right one is accepted');
  t.false(a.reachable('b'));
  t.is(b.diskOf('a'), undefined);
});

for (const host of loopbackHosts)
  test(`a peer that comes back is reached again at ${host}`, async (t) => {
    const address = joinAddress({ host, port: await freePort() });
    const a = dialling(self('a'), new Map([['b', address]]));
    a.start(recorder().events);
    t.teardown(async () => a[Symbol.asyncDispose]());
    for (let incarnation = 1; incarnation <= 3; incarnation++) {
      const b = dialling(self('b'), new Map());
      const atB = recorder();
      b.start(atB.events);
      const server = await GrpcServer.listen(address, [b.service()]);
      await until(t, () => a.reachable('b'), `link is up in incarnation ${incarnation}`);
      a.send(heartbeat, []);
      await until(t, () => atB.seen.messages.length === 1, `message arrived in incarnation ${incarnation}`);
      await b[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
      await until(t, () => !a.reachable('b'), `break seen in incarnation ${incarnation}`);
      t.deepEqual(atB.seen.messages, [heartbeat]);
    }
  });

/** A transport that fetches, and the address that it fetches from. */
async function startRequester(
  t: ExecutionContext,
  clusterId = 'c',
): Promise<{ a: GrpcTransport; address: string }> {
  const address = `127.0.0.1:${await freePort()}`;
  const a = dialling(self('a', clusterId), new Map([['b', address]]));
  a.start(recorder().events);
  t.teardown(async () => a[Symbol.asyncDispose]());
  return { a, address };
}

const never = new AbortController().signal;
const wanted: FetchRequest = { kind: 'log', position: 2 ** 40 + 7, bytes: fetchBytesMax };

test('bytes are fetched from a peer, as many as it has', async (t) => {
  const { a, address } = await startRequester(t);
  const fetches: [string, FetchRequest][] = [];
  const payload = Buffer.alloc(fetchBytesMax, 'flotilla');
  const b = dialling(self('b'), new Map());
  b.start({
    ...recorder().events,
    fetch: (from, request) => {
      fetches.push([from, request]);
      return Promise.resolve(payload.subarray(0, request.bytes));
    },
  });
  await listen(t, b, address);
  const state: FetchRequest = { kind: 'state', base: 2 ** 33, offset: 2 ** 34, bytes: 3 };
  t.true(payload.equals(await a.fetch('b', wanted, never)));
  t.deepEqual(await a.fetch('b', state, never), Buffer.from('flo'));
  t.deepEqual(fetches, [
    ['a', wanted],
    ['a', state],
  ]);
});

test('a fetch fails with the code of the peer or as unreachable, and works again when the peer returns', async (t) => {
  const { a, address } = await startRequester(t);
  await t.throwsAsync(a.fetch('b', wanted, never), { instanceOf: FlotillaError, code: 'UNREACHABLE' });
  await t.throwsAsync(a.fetch('nobody', wanted, never), { instanceOf: FlotillaError, code: 'UNREACHABLE' });
  const b = dialling(self('b'), new Map());
  await listen(t, b, address);
  await t.throwsAsync(a.fetch('b', wanted, never), { instanceOf: FlotillaError, code: 'CLOSED' });
  b.start(recorder().events);
  await t.throwsAsync(a.fetch('b', wanted, never), { code: 'DATA_CORRUPT', message: /damaged here too/ });
  await t.throwsAsync(a.fetch('b', { ...wanted, bytes: fetchBytesMax + 1 }, never), {
    code: 'INVALID_ARGUMENT',
  });
});

test('R0 a fetch of another cluster is refused', async (t) => {
  const { a, address } = await startRequester(t, 'another cluster');
  const b = dialling(self('b'), new Map());
  b.start({ ...recorder().events, fetch: () => Promise.resolve(Buffer.from('secret')) });
  await listen(t, b, address);
  await t.throwsAsync(a.fetch('b', wanted, never), { code: 'INVALID_ARGUMENT', message: /flotilla-cluster/ });
});

test('a cancelled fetch ends at once', async (t) => {
  const { a, address } = await startRequester(t);
  const b = dialling(self('b'), new Map());
  let isFetching = false;
  b.start({
    ...recorder().events,
    fetch: () => {
      isFetching = true;
      return new Promise(() => undefined);
    },
  });
  await listen(t, b, address);
  const abort = new AbortController();
  const fetched = a.fetch('b', wanted, abort.signal);
  await until(t, () => isFetching, 'the peer received the fetch');
  abort.abort();
  await t.throwsAsync(fetched, { instanceOf: FlotillaError, code: 'CLOSED' });
  await t.throwsAsync(a.fetch('b', wanted, abort.signal), { code: 'CLOSED' });
});

test('R58 links follow membership: a new member is dialed, and a removed one is disconnected and forgotten', async (t) => {
  const [portB, portC] = [await freePort(), await freePort()];
  const a = dialling(self('a'), new Map([['b', `127.0.0.1:${portB}`]]));
  const b = dialling(self('b'), new Map());
  const c = dialling(self('c'), new Map());
  for (const transport of [a, b, c]) transport.start(recorder().events);
  t.teardown(async () => a[Symbol.asyncDispose]());
  await listen(t, b, `127.0.0.1:${portB}`);
  await listen(t, c, `127.0.0.1:${portC}`);
  await until(t, () => a.reachable('b'), 'the first member');
  a.setMembers([member('a', undefined), member('b', undefined), member('c', `127.0.0.1:${portC}`)]);
  await until(t, () => a.reachable('c'), 'the new member');
  t.true(a.reachable('b'), 'the link to the other peer stayed up');
  t.is(a.diskOf('c'), 'disk-c');
  a.setMembers([member('a', undefined), member('c', `127.0.0.1:${portC}`)]);
  t.false(a.reachable('b'));
  t.is(a.diskOf('b'), undefined, 'the next member with this name may have another disk');
  t.true(a.reachable('c'));
});

test('R59 R60 a non-member gets responses while it stays connected, and is not redialed indefinitely', async (t) => {
  const [portA, portB] = [await freePort(), await freePort()];
  const a = dialling({ ...self('a'), address: `127.0.0.1:${portA}` }, new Map([['b', `127.0.0.1:${portB}`]]));
  const b = dialling({ ...self('b'), address: `127.0.0.1:${portB}` }, new Map());
  const atA = recorder();
  a.start(atA.events);
  b.start(recorder().events);
  await listen(t, a, `127.0.0.1:${portA}`);
  await listen(t, b, `127.0.0.1:${portB}`);
  await until(t, () => b.reachable('a'), 'the return link');
  b.send({ ...heartbeat, from: 'b', to: 'a', fromDiskId: 'disk-b' }, []);
  await until(t, () => atA.seen.messages.length === 1, 'the response');
  a.setMembers([]);
  await until(t, () => !b.reachable('a') && !a.reachable('b'), 'both links end');
  t.is(b.diskOf('a'), undefined);
});

const bound = (id: string, address: string | undefined): Member => ({
  ...member(id, address),
  diskId: `disk-${id}`,
});

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

test('a moved member is dialed at the address that it announces, despite the file and the log', async (t) => {
  const [atA, atB, before] = [await freeAddress(), await freeAddress(), await freeAddress()];
  const a = new GrpcTransport({ self: { ...self('a'), address: atA }, addresses: new Map([['b', before]]) });
  const own = { ...self('b'), address: atB, clientAddress: 'clients-of-b:1' };
  const b = new GrpcTransport({ self: own, addresses: new Map([['a', atA]]) });
  for (const transport of [a, b]) {
    transport.setMembers([bound('a', atA), bound('b', before)]);
    transport.start(recorder().events);
  }
  await listen(t, a, atA);
  await listen(t, b, atB);
  await until(t, () => a.found('b')?.address === atB, 'the new address is known');
  await until(t, () => a.reachable('b') && b.reachable('a'), 'the links are up');
  t.is(a.clientAddressOf('b'), 'clients-of-b:1');
});

test('R0 another disk at the address of a member is not mistaken for it, and the search continues', async (t) => {
  const [wrong, right] = [await freeAddress(), await freeAddress()];
  const stranger = dialling({ ...self('b'), diskId: 'disk-x' }, new Map());
  const b = dialling(self('b'), new Map());
  for (const transport of [stranger, b]) transport.start(recorder().events);
  await listen(t, stranger, wrong);
  const a = new GrpcTransport({ self: self('a'), addresses: new Map([['b', wrong]]) });
  t.teardown(async () => a[Symbol.asyncDispose]());
  a.setMembers([bound('a', undefined), bound('b', right)]);
  a.start(recorder().events);
  await until(t, () => a.diskOf('b') === 'disk-x', 'the unknown peer responded');
  t.is(a.found('b'), undefined);
  await listen(t, b, right);
  await until(t, () => a.found('b') !== undefined, 'b is found');
  t.deepEqual(a.found('b'), { diskId: 'disk-b', address: right });
});

test('a silent program on the old port of a member does not hide the member', async (t) => {
  const [taken, right] = [await freeAddress(), await freeAddress()];
  const callers: Socket[] = [];
  const squatter = await Listener.listen(taken, (socket) => callers.push(socket));
  t.teardown(() => {
    squatter.close();
    for (const socket of callers) socket.destroy();
  });
  const b = dialling(self('b'), new Map());
  b.start(recorder().events);
  await listen(t, b, right);
  const a = new GrpcTransport({ self: self('a'), addresses: new Map([['b', taken]]) });
  t.teardown(async () => a[Symbol.asyncDispose]());
  a.setMembers([bound('a', undefined), bound('b', right)]);
  a.start(recorder().events);
  await until(t, () => a.found('b') !== undefined, 'b is found');
  t.is(a.found('b')?.address, right);
});

test('a member that only a NameServer knows is found', async (t) => {
  const [right, before] = [await freeAddress(), await freeAddress()];
  const b = dialling(self('b'), new Map());
  b.start(recorder().events);
  await listen(t, b, right);
  const a = new GrpcTransport({ self: self('a'), addresses: new Map() });
  t.teardown(async () => a[Symbol.asyncDispose]());
  a.setMembers([bound('a', undefined), bound('b', before)]);
  a.start(recorder().events);
  a.setListed(new Map([['b', right]]));
  await until(t, () => a.reachable('b'), 'the link is up');
  t.is(a.found('b')?.address, right);
});
