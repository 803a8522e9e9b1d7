import test from 'ava';
import { formatAddress } from '../../../src/fronts/destinations/address.ts';
import { TopicCursor } from '../../../src/fronts/destinations/receive/cursors.ts';
import { numbered, sharedGateway, valueOf } from './support.ts';

const setUp = sharedGateway();

test('a reply wakes only its own temporary queue, and the idle ones miss nothing', async (t) => {
  const { app } = await setUp(t);
  const create = async () => {
    const address = formatAddress(valueOf(await app.client.createTemporary('queue')));
    return { address, receiver: await app.open(address) };
  };
  const [busy, late] = [await create(), await create()];
  const idle = await Promise.all(numbered(50).map(create));
  for (const { receiver } of idle) receiver.consumer.setCredit(1);
  await app.send(late.address, 'early');
  const woken = new Set<TopicCursor>();
  const next = Reflect.get(TopicCursor.prototype, 'next');
  TopicCursor.prototype.next = function (this: TopicCursor, ...args) {
    woken.add(this);
    return next.apply(this, args);
  };
  for (const text of numbered(5)) {
    const reply = busy.receiver.take(1);
    await app.send(busy.address, text);
    t.deepEqual(await reply, [text]);
  }
  t.is(woken.size, 1);
  t.deepEqual(await late.receiver.drain(), ['early']);
  await Promise.all(
    idle.map(async ({ address, receiver }, at) => {
      if (at % 2 === 0) t.deepEqual(await receiver.drain(), []);
      const reply = receiver.take(1);
      await app.send(address, address);
      t.deepEqual(await reply, [address]);
    }),
  );
});
