import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { waitFor } from '../../../chaos/host/wait.ts';
import { toTerm } from '../../../src/raft/core/types.ts';
import { FetchClient } from '../../../src/raft/driver/transport/fetch-client.ts';
import { encodeRaftMessage } from '../../../src/raft/driver/transport/wire.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import {
  append,
  appendPayload,
  appendWithEntry,
  caller,
  linkTo,
  peerAt,
  until,
  wire,
  type Wire,
} from './peer-wire.ts';

/** Both ends run in this thread, so a round trip takes a few event loop iterations on any machine. */
const iterationsPerChunk = 20;

/** Returns a clock that only the transmitted bytes advance, so that a slow machine does not make the link slower. */
function clockOf({ proxy }: Wire): FakeClock {
  const clock = new FakeClock();
  proxy.transmit = async (ms) => {
    // Echoes and other small chunks pass at once.
    if (ms >= 1) for (let i = 0; i < iterationsPerChunk; i++) await setImmediate();
    clock.advance(ms);
  };
  return clock;
}

for (const [what, bytes, count] of [
  ['many small frames', 64 << 10, 64],
  ['a large frame', 4 << 20, 1],
] as const) {
  test.serial(`${what} may take longer than the silence that ends a connection`, async (t) => {
    const route = await wire(t);
    const clock = clockOf(route);
    const { link, broken } = linkTo(t, route, 1 << 30, clock);
    await until(t, 'the link is up', () => link.open);
    route.proxy.bytesPerMs = 4000;
    const frame = appendPayload(bytes);
    for (let i = 0; i < count; i++) t.true(link.send(frame));
    await until(t, 'everything arrives', () => route.received.length === count);
    t.true(clock.monotonicMs() > 1000);
    t.is(broken(), 0);
  });
}

test.serial('after a frame was too slow as a whole, the next one travels in pieces', async (t) => {
  const route = await wire(t);
  const clock = clockOf(route);
  const { link, broken } = linkTo(t, route, 1 << 30, clock);
  await until(t, 'the link is up', () => link.open);
  route.proxy.bytesPerMs = 1200;
  // Discard the rest of the frame before the link reconnects, because it would keep advancing the clock.
  const watch = clock.every(1, () => {
    if (link.open) return;
    watch[Symbol.dispose]();
    route.proxy.cut();
  });
  t.true(link.send(appendPayload(1 << 20)));
  await until(t, 'the connection is closed', () => broken() === 1);
  await until(t, 'the next connection is established', () => {
    if (!link.open) clock.advance(5);
    return link.open;
  });
  const next = { ...append, term: toTerm(4) };
  t.true(link.send([encodeRaftMessage(next), Buffer.alloc(1 << 20)]));
  await until(t, 'the frame arrives', () => route.received.some(({ term }) => term === next.term));
  t.is(broken(), 1);
});

test.serial('R38 an append is not retried while it is in transit', async (t) => {
  const route = await wire(t);
  const a = caller(t, route);
  await until(t, 'the link is up', () => a.reachable('b'));
  route.proxy.bytesPerMs = 1000;
  const probe = appendWithEntry(256 << 10);
  const resend = setInterval(() => a.send(...probe), 10);
  t.teardown(() => clearInterval(resend));
  await until(
    t,
    'the frame arrives twice, because its response may be lost',
    () => route.received.length > 1,
  );
  clearInterval(resend);
  const arrived = route.received.length;
  a.send({ ...append, term: toTerm(4) }, []);
  await until(t, 'the next one arrives', () => route.received.at(-1)?.term === 4);
  t.true(route.received.length <= arrived + 2, `${route.received.length} arrived`);
});

test.serial(
  'R63 only an append sent in pieces counts as delivered pieces, even before it is complete',
  async (t) => {
    const route = await wire(t);
    const a = caller(t, route);
    await until(t, 'the link is up', () => a.reachable('b'));
    const retry = setInterval(() => a.send(...appendWithEntry(100)), 10);
    t.teardown(() => clearInterval(retry));
    await until(t, 'small appends are echoed', () => route.received.length > 2);
    clearInterval(retry);
    t.is(a.deliveredPieces('b'), 0);
    route.proxy.bytesPerMs = 500;
    const [large, batches] = appendWithEntry(16 << 20);
    a.send({ ...large, term: toTerm(4) }, batches);
    await until(t, 'pieces arrive', () => a.deliveredPieces('b') > 2);
    t.false(route.received.some(({ term }) => term === 4));
  },
);

test.serial('fetches over a slow link request less data until they finish in time', async (t) => {
  const { proxy } = await wire(t);
  const client = new FetchClient({ ...peerAt(proxy), timeoutMs: 400 });
  t.teardown(() => client.close());
  const fetch = async (): Promise<Buffer> =>
    client.fetch({ kind: 'log', position: 0, bytes: 1 << 20 }, new AbortController().signal);
  proxy.bytesPerMs = 1000;
  await t.throwsAsync(fetch);
  await t.notThrowsAsync(
    waitFor('a part arrives', async () => fetch().catch(() => undefined), { timeoutMs: 120_000 }),
  );
});

test.serial('a busy link carries several MiB without a response, as a distant standby needs', async (t) => {
  const route = await wire(t);
  const { link } = linkTo(t, route, 1 << 30, new FakeClock());
  await until(t, 'the link is up', () => link.open);
  const frame = appendPayload(1 << 20);
  for (let i = 0; i < 32; i++) link.send(frame);
  await until(t, 'everything is confirmed', () => link.checkArrival());
  route.proxy.alter = (chunk, to) => (to === 'server' ? chunk : Buffer.alloc(0));
  for (let i = 0; i < 3; i++) link.send(frame);
  await until(t, 'the frames arrive', () => route.received.length === 35);
});

test.serial('a fetch of the maximum size needs no second round trip', async (t) => {
  const { proxy } = await wire(t);
  const client = new FetchClient(peerAt(proxy));
  t.teardown(() => client.close());
  const fetch = (bytes: number): Promise<Buffer> =>
    client.fetch({ kind: 'log', position: 0, bytes }, new AbortController().signal);
  await fetch(1);
  let responseBytes = 0;
  proxy.alter = (chunk, to) => {
    if (to === 'client') responseBytes += chunk.length;
    return to === 'server' && responseBytes > 4096 ? Buffer.alloc(0) : chunk;
  };
  t.is((await fetch(1 << 20)).length, 1 << 20);
});
