import test from 'ava';
import type { Proxy } from '../../support/proxy.ts';
import { appendPayload, caller, disk, heartbeat, linkTo, until, wire } from './peer-wire.ts';

/** Damages the next `times` occurrences of the bytes. */
function damage(
  proxy: Proxy,
  to: 'server' | 'client',
  { bytes, at }: { bytes: Buffer; at: number },
  times = 1,
): () => boolean {
  let left = times;
  proxy.alter = (chunk, side) => {
    const found = side === to && left > 0 ? chunk.indexOf(bytes) : -1;
    if (found < 0) return chunk;
    left--;
    const damaged = Buffer.from(chunk);
    damaged.writeUInt8(damaged.readUInt8(found + at) ^ 1, found + at);
    return damaged;
  };
  return () => left === 0;
}

test('a peer that is stuck on a message with a damaged length becomes reachable again', async (t) => {
  const route = await wire(t);
  const a = caller(t, route);
  await until(t, 'the link is up', () => a.reachable('b'));
  // The length of the message, its tag, the length of the payload. One bit makes 58 bytes 65,594.
  const head = Buffer.from([0, 0, 0, 0, 58, 0x0a, 56]);
  const damaged = damage(route.proxy, 'server', { bytes: head, at: 2 });
  const beat = setInterval(() => a.send(heartbeat, []), 50);
  t.teardown(() => clearInterval(beat));
  await until(t, 'a heartbeat was damaged', damaged);
  t.deepEqual(route.received, []);
  await until(t, 'a heartbeat arrives', () => route.received.length > 0);
  t.deepEqual(route.received[0], heartbeat);
});

test('a connection that is never established is replaced', async (t) => {
  const route = await wire(t);
  // The type and flags of an HTTP/2 SETTINGS frame. With another flag, it acknowledges the client's settings.
  const settings = Buffer.from([4, 0]);
  let greetings = 0;
  route.proxy.alter = (chunk, to) => {
    if (to === 'server') return chunk;
    if (chunk.subarray(3, 5).equals(settings)) greetings++;
    return Buffer.alloc(0);
  };
  const a = caller(t, route);
  await until(t, 'both connections lost the greeting of the server', () => greetings === 2);
  route.proxy.alter = (chunk) => chunk;
  await until(t, 'the link is up', () => a.reachable('b'));
});

for (const to of ['server', 'client'] as const) {
  test(`R0 a disk id that was damaged in transit to the ${to} is not attributed to any member`, async (t) => {
    const route = await wire(t);
    const damaged = damage(route.proxy, to, { bytes: Buffer.from('{{{{'), at: 3 }, 2);
    const a = caller(t, route);
    await until(t, 'both streams were hit', damaged);
    await until(t, 'the link is up', () => a.reachable('b'));
    t.is(a.diskOf('b'), disk('b'));
    t.is(route.b.diskOf('a'), disk('a'));
    a.send(heartbeat, []);
    await until(t, 'the heartbeat arrives', () => route.received.length > 0);
    t.deepEqual(route.received, [heartbeat]);
  });
}

test('a fetch whose sender name was damaged in transit does not affect the next one', async (t) => {
  const route = await wire(t);
  const a = caller(t, route);
  await until(t, 'the link is up', () => a.reachable('b'));
  const damaged = damage(route.proxy, 'server', { bytes: Buffer.from('{{{{'), at: 3 });
  const fetch = async (): Promise<Buffer> =>
    a.fetch('b', { kind: 'log', position: 0, bytes: 100 }, new AbortController().signal);
  await t.throwsAsync(fetch(), { message: /corrupted in transit/u });
  t.true(damaged());
  t.is((await fetch()).length, 100);
});

test('frames are dropped while too many bytes are queued, and accepted again afterwards', async (t) => {
  const route = await wire(t);
  const { link } = linkTo(t, route, 256 << 10);
  await until(t, 'the link is up', () => link.open);
  const frame = appendPayload(64 << 10);
  // Nothing is sent within one event loop turn, so four frames fill the buffer and the fifth finds it full.
  t.deepEqual(
    Array.from({ length: 7 }, () => link.send(frame)),
    [true, true, true, true, false, false, false],
  );
  await until(t, 'the accepted messages arrive', () => route.received.length === 4);
  t.true(link.send(frame));
  await until(t, 'the next one arrives', () => route.received.length === 5);
});
