import test, { type ExecutionContext } from 'ava';
import type { Proxy } from '../../support/proxy.ts';
import { appendPayload, appendWithEntry, caller, linkTo, until, wire } from './peer-wire.ts';

/** An echo or its request on the wire: the 9-byte header of an HTTP/2 DATA frame on stream 1, and an empty gRPC message. */
const echoBytes = Buffer.from([0, 0, 5, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0]);
/** HTTP/2 ignores frames of unknown types, so the echo disappears and the connection keeps working. */
const unknownType = flipped(3, 7);

function flipped(byte: number, bit: number): Buffer {
  const damaged = Buffer.from(echoBytes);
  damaged.writeUInt8(damaged.readUInt8(byte) ^ (1 << bit), byte);
  return damaged;
}

/** Replaces the next `count` echoes in one direction. The returned function reports whether that has happened. */
function replaceEchoes(proxy: Proxy, to: 'server' | 'client', by: Buffer, count = 1): () => boolean {
  let left = count;
  proxy.alter = (chunk, side) => {
    const at = side === to && left > 0 ? chunk.indexOf(echoBytes) : -1;
    if (at < 0) return chunk;
    left--;
    return Buffer.concat([chunk.subarray(0, at), by, chunk.subarray(at + echoBytes.length)]);
  };
  return () => left === 0;
}

test('the retry of an append is sent although an earlier echo was lost', async (t) => {
  const route = await wire(t);
  const a = caller(t, route);
  await until(t, 'the link is open', () => a.reachable('b'));
  await until(t, 'each link lost an echo', replaceEchoes(route.proxy, 'client', unknownType, 2));
  // A follower drops a probe whose entries are damaged, and the leader retries it after each heartbeat.
  const probe = appendWithEntry(100);
  const retry = setInterval(() => a.send(...probe), 100);
  t.teardown(() => clearInterval(retry));
  await until(t, 'the probe arrives', () => route.received.length > 0);
  await until(t, 'its retry arrives', () => route.received.length > 1);
});

async function recovers(
  t: ExecutionContext,
  to: 'server' | 'client',
  byte: number,
  bit: number,
): Promise<void> {
  const route = await wire(t);
  const { link } = linkTo(t, route, 1 << 20);
  const what = `byte ${byte}, bit ${bit}`;
  await until(t, `${what}: an echo is damaged`, replaceEchoes(route.proxy, to, flipped(byte, bit)));
  await until(t, `${what}: a frame arrives and is confirmed`, () => {
    if (!link.open || !link.checkArrival()) return false;
    if (route.received.length > 0) return true;
    link.send(appendPayload(100));
    return false;
  });
  link.close();
}

for (const to of ['server', 'client'] as const) {
  test(`a link recovers from every flipped bit in an echo on its way to the ${to}`, async (t) => {
    const bits = [0, 1, 2, 3, 4, 5, 6, 7];
    for (const byte of echoBytes.keys())
      await Promise.all(bits.map(async (bit) => recovers(t, to, byte, bit)));
  });
}

test('a connection that delivers more echoes than were requested is replaced', async (t) => {
  const route = await wire(t);
  const { link, broken } = linkTo(t, route, 1 << 20);
  await until(t, 'the link is open', () => link.open);
  replaceEchoes(route.proxy, 'client', Buffer.concat([echoBytes, echoBytes]));
  await until(t, 'the connection is replaced', () => broken() > 0 && link.open);
});
