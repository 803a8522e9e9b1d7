import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { MessageFields } from '../../../src/model/message/decode-message.ts';
import { isPack, packLimits } from '../../../src/model/message/pack/layout.ts';
import { PackReader } from '../../../src/model/message/pack/pack-reader.ts';
import { clientOf, fakeServer, type FakeServer } from './fake-server.ts';

/** Returns the packed messages of a topic as `tag:body`. */
function packedIn({ leader }: FakeServer, name: string): string[] {
  return leader.sends
    .filter(({ topic, records }) => topic === name && isPack(records))
    .flatMap(({ records }) => {
      const pack = new PackReader(records);
      return Array.from({ length: pack.count }, (_, index) => new MessageFields(pack.message(index)));
    })
    .map((fields) => `${fields.tag ?? ''}:${fields.body().toString()}`);
}

test('concurrent sendAll calls keep their own topics and options', async (t) => {
  const server = await fakeServer(t, { topics: ['t', 'u', 'v'] });
  const client = await clientOf(t, [server]);
  const numbers = Array.from({ length: 100 }, (_, n) => n);
  async function* values(prefix: string): AsyncGenerator<string> {
    for (const n of numbers) {
      if (n === 50) await sleep(1);
      yield `${prefix}${n}`;
    }
  }
  await Promise.all([client.sendAll('t', values('t')), client.sendAll('u', values('u'))]);
  await client.sendAll('v', ['a', 'b', 'c'], { each: (value) => (value === 'b' ? { tag: 'x' } : {}) });
  for (const name of ['t', 'u'])
    t.deepEqual(packedIn(server, name).sort(), numbers.map((n) => `:${name}${n}`).sort());
  t.deepEqual(packedIn(server, 'v'), [':a', 'x:b', ':c']);
});

test('sendAll copies a reused buffer, keeps packs within their limit, and sends a large body alone', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  const reused = Buffer.alloc(100_000);
  const letters = 'abcdefghijklm'.split('');
  function* values(): Generator<Buffer> {
    for (const letter of letters) yield reused.fill(letter);
    yield Buffer.alloc(packLimits.bytes, 1);
  }
  t.is(await client.sendAll('t', values()), letters.length + 1);
  t.deepEqual(
    packedIn(server, 't')
      .map((text) => text.slice(-1))
      .sort(),
    letters,
  );
  t.is(Math.max(...server.leader.sends.map(({ count }) => count)), 3);
});
