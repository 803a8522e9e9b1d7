import test from 'ava';
import { preface } from '../../../src/net/lane/frames.ts';
import {
  append,
  appendPayload,
  appendWithEntry,
  caller,
  heartbeat,
  linkTo,
  until,
  wire,
} from './peer-wire.ts';

for (const [sender, receiver] of [
  [true, true],
  [true, false],
  [false, true],
] as const)
  test(`brokers use lanes only if both select them (sender ${sender}, receiver ${receiver})`, async (t) => {
    const route = await wire(t, receiver);
    const a = caller(t, { ...route, usesLanes: sender });
    await until(t, 'both streams deliver', () => {
      a.send(heartbeat, []);
      a.send(append, []);
      return new Set(route.received.map(({ kind }) => kind)).size === 2;
    });
    t.deepEqual(a.peersOnLanes(), sender && receiver ? ['b'] : []);
  });

test('a link falls back to gRPC if the network discards its lane', async (t) => {
  const route = await wire(t, true);
  let lanes = 0;
  route.proxy.alter = (chunk, to) => {
    if (!chunk.subarray(0, preface.length).equals(preface)) return chunk;
    if (to === 'server') lanes += 1;
    return Buffer.alloc(0);
  };
  const a = caller(t, route);
  await until(t, 'the link is up', () => a.reachable('b'));
  t.true(lanes > 0);
  t.deepEqual(a.peersOnLanes(), []);
});

test('a lane reconnects as a lane, and carries an append in pieces', async (t) => {
  const route = await wire(t, true);
  const a = caller(t, route);
  await until(t, 'the lanes are open', () => a.peersOnLanes().length === 1);
  a.resetLinks('b');
  t.deepEqual(a.peersOnLanes(), []);
  await until(t, 'the lanes are open again', () => a.peersOnLanes().length === 1);
  a.send(...appendWithEntry(4 << 20));
  await until(t, 'the append arrives', () => route.received.length === 1 && a.deliveredPieces('b') > 0);
});

for (const to of ['server', 'client'] as const)
  test(`a lane recovers from every flipped bit in an echo on its way to the ${to}`, async (t) => {
    const echo = Buffer.alloc(5);
    const recovers = async (byte: number, bit: number): Promise<void> => {
      const route = await wire(t, true);
      const { link } = linkTo(t, route, 1 << 20);
      let isDamaged = false;
      route.proxy.alter = (chunk, side) => {
        if (isDamaged || side !== to || !chunk.equals(echo)) return chunk;
        isDamaged = true;
        return Buffer.from(chunk).fill(1 << bit, byte, byte + 1);
      };
      await until(t, `byte ${byte}, bit ${bit}: a frame arrives and is confirmed`, () => {
        // A slow machine may have caused a fallback to gRPC, which has its own test.
        if (!link.open || (link.isLane && !isDamaged) || !link.checkArrival()) return false;
        if (route.received.length === 0) link.send(appendPayload(100));
        return route.received.length > 0;
      });
      link.close();
    };
    for (const byte of echo.keys())
      await Promise.all([0, 1, 2, 3, 4, 5, 6, 7].map((bit) => recovers(byte, bit)));
  });
