import { randomBytes } from 'node:crypto';
import { Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { ConversionCache } from '../../src/bytes/shared-bytes.ts';
import { Account } from '../../src/net/memory/account.ts';
import { Admission } from '../../src/net/memory/admission.ts';
import { MemoryBudget, memoryBudget } from '../../src/net/memory/budget.ts';
import {
  deliveryMemory,
  DeliveryMemory,
  deliveryMemoryLimits,
} from '../../src/net/memory/delivery-memory.ts';
import { Outbox } from '../../src/net/memory/outbox.ts';

const size = 128 << 10;

/** Has room for four messages. */
class Clients {
  readonly memory = new DeliveryMemory(new MemoryBudget(8 * size));
  readonly evicted: string[] = [];
  readonly resumed: string[] = [];

  get used(): number {
    return this.memory.budget.used.deliveries;
  }

  holder(name: string, bytes: Buffer): Account {
    const account = new Account(() => this.evicted.push(name), this.memory);
    account.share(bytes);
    return account;
  }

  waiter(name: string): Admission {
    const admission = new Admission(() => this.resumed.push(name), this.memory);
    admission.admitNow([randomBytes(size)]);
    return admission;
  }

  pass(ms: number, reader?: Account): void {
    for (let passedMs = 0; passedMs < ms; passedMs += 1000) {
      reader?.progressed(deliveryMemoryLimits.progressBytes);
      this.memory.tick();
    }
  }
}

test('views and copies of a message count once, until its last holder has closed', (t) => {
  const clients = new Clients();
  const message = randomBytes(size);
  const holders = [message, message.subarray(9, 99), Buffer.from(message)].map((bytes) =>
    clients.holder('', bytes),
  );
  for (const holder of holders) {
    t.is(clients.used, size);
    holder.close();
  }
  t.deepEqual([clients.used, clients.memory.recipients.size], [0, 0]);
});

test('a message is never replaced with one that only starts and ends alike', (t) => {
  const other = Buffer.alloc(size).fill(1, 1000, 1001);
  t.true(new Clients().holder('', Buffer.alloc(size)).share(other) === other);
});

test('at the limit, only small and shared messages are admitted (S47)', (t) => {
  const clients = new Clients();
  const message = randomBytes(4 * size);
  clients.holder('', message);
  const admission = new Admission(() => undefined, clients.memory);
  t.truthy(admission.admitNow([Buffer.alloc(1000)]));
  t.true(admission.admitNow([Buffer.from(message)])?.[0] === message);
  t.true(admission.admitNow([randomBytes(size)]) === undefined);
  t.true(admission.isWaiting);
});

test('freed memory is reserved for the oldest and the newest waiter in turn', async (t) => {
  const clients = new Clients();
  const holders = [2, 2].map((count) => clients.holder('', randomBytes(count * size)));
  const waiters = ['gone', 'a', 'b', 'c'].map((name) => clients.waiter(name));
  waiters[0]?.close();
  holders[0]?.close();
  await Promise.resolve();
  t.deepEqual(clients.resumed, ['a', 'c']);
  t.truthy(waiters[1]?.admitNow([randomBytes(5 * size)]), 'even a batch above the limit makes progress');
  for (const each of [...waiters, ...holders]) each.close();
  await nextTurn();
  t.is(clients.used, 0);
});

test('a stalled client is evicted only if it holds much and others need its memory (S47)', (t) => {
  const clients = new Clients();
  clients.holder('small', Buffer.alloc(100));
  clients.holder('medium', randomBytes(size / 2));
  clients.holder('large', randomBytes(1.5 * size));
  const reader = clients.holder('reader', randomBytes(2 * size));
  clients.pass(deliveryMemoryLimits.stallMs, reader);
  t.deepEqual(clients.evicted, []);
  clients.waiter('');
  clients.pass(1000, reader);
  t.deepEqual(clients.evicted, ['large']);
  for (let count = 0; count < 5; count += 1) clients.waiter('');
  clients.pass(deliveryMemoryLimits.stallMs, reader);
  t.deepEqual(clients.evicted, ['large', 'medium']);
});

test('far above the limit, stalled clients are evicted sooner and without waiters', (t) => {
  const clients = new Clients();
  for (const name of 'abcdefg') clients.holder(name, randomBytes(size));
  clients.pass(deliveryMemoryLimits.overrunStallMs);
  t.deepEqual(clients.evicted, ['a', 'b']);
});

test('an outbox writes in slices, and ends the stream after the last one', async (t) => {
  const written: Buffer[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      t.true(stream.writableLength <= deliveryMemory.sliceBytes);
      written.push(chunk);
      setImmediate(done);
    },
  });
  const chunks = [1 << 20, 5, 3 << 20, 0, 7].map((bytes) => randomBytes(bytes));
  const outbox = new Outbox(stream, { evict: () => t.fail() });
  outbox.add(chunks);
  await new Promise((resolve) => outbox.finish(() => stream.end(resolve)));
  t.true(Buffer.concat(written).equals(Buffer.concat(chunks)));
  t.deepEqual([outbox.bytes, memoryBudget.used.deliveries, deliveryMemory.backlogs], [0, 0, 0]);
});

test('a large conversion runs once for each range of its source', (t) => {
  const [cache, source] = [new ConversionCache(), Buffer.alloc(10)];
  const results = [0, 0, 1].map((start) => cache.get(source.subarray(start), () => randomBytes(size)).buffer);
  t.deepEqual(
    results.map((result) => results.indexOf(result)),
    [0, 0, 2],
  );
});
