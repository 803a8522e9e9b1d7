import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { memoryBudget } from '../../../src/net/memory/budget.ts';
import { deliveryMemory, deliveryMemoryLimits } from '../../../src/net/memory/delivery-memory.ts';
import { within } from '../../support/wait.ts';
import { sharedBroker } from '../broker.ts';
import { waitMs, type Sharing } from './drivers/driver.ts';
import { Fixture } from './fixture.ts';
import { rows } from './rows.ts';

const broker = sharedBroker({ hasSlowDeadlines: true, mqtt: true, amqp: true, stomp: true, hasUsers: true });
const sharings: readonly Sharing[] = ['private', 'shared'];

for (const row of rows)
  test.serial(`${row.name}: without memory, small messages pass and a large one waits (S47)`, async (t) => {
    await within(waitMs, () => memoryBudget.used.deliveries === 0, 'the previous clients hold no memory');
    const fixture = await Fixture.create(t, await broker(), row);
    const peers = await Promise.all(sharings.map((sharing) => fixture.subscribe(fixture.alice, sharing)));
    const body = randomBytes(1500 << 10);
    const waits = memoryBudget.waits.deliveries + peers.length;
    const limit = memoryBudget.limitOf('deliveries');
    deliveryMemory.charge(limit);
    try {
      await fixture.publish('small');
      for (const peer of peers) await peer.receives('small');
      await fixture.publish(body);
      await within(waitMs, () => memoryBudget.waits.deliveries >= waits, 'both consumers wait');
      t.true(peers.every(({ messages }) => messages.length === 1));
    } finally {
      deliveryMemory.refund(limit);
    }
    for (const { messages } of peers) {
      await within(waitMs, () => messages.length === 2, 'the large message arrives');
      t.true(messages[1]?.body.equals(body));
      t.false(messages[1]?.isRedelivery);
    }
  });

/** Waits until a delivery is between two slices, and lets its stall timeout pass while memory is exhausted. */
async function stallNextDelivery(): Promise<void> {
  const endMs = performance.now() + waitMs;
  while (deliveryMemory.backlogs === 0 && performance.now() < endMs) await nextTurn();
  deliveryMemory.charge(memoryBudget.limitBytes);
  for (let ms = 0; ms < deliveryMemoryLimits.overrunStallMs; ms += 1000) deliveryMemory.tick();
  deliveryMemory.refund(memoryBudget.limitBytes);
}

for (const row of rows)
  test.serial(
    `${row.name}: a stalled client is disconnected, and its message is delivered again (S47)`,
    async (t) => {
      const fixture = await Fixture.create(t, await broker(), row);
      const peers = [
        await fixture.subscribe(fixture.alice, 'shared'),
        await fixture.subscribe(fixture.alice, 'shared'),
      ];
      const body = randomBytes(3500 << 10);
      await Promise.all([stallNextDelivery(), fixture.publish(body)]);
      await within(waitMs, () => peers.some((peer) => peer.hasEnded()), 'one client is disconnected');
      // A classic client's queue lock outlives its connection, so the client reconnects with the same id.
      for (const { clientId } of peers.filter((peer) => peer.hasEnded()))
        peers.push(await fixture.subscribe(fixture.alice, 'shared', { clientId }));
      const received = (): Buffer[] =>
        peers.flatMap(({ messages }) => messages.map((message) => message.body));
      await within(waitMs, () => received().length > 0, 'the message arrives');
      t.true(received()[0]?.equals(body));
    },
  );
