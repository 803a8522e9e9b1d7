import test from 'ava';
import { allRights } from '../../src/gateway/access/rights.ts';
import { ClientRegistry, registryLimits } from '../../src/gateway/clients/client-registry.ts';
import type { ClientIdentity } from '../../src/model/clients.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { FakeClock } from '../support/fake-clock.ts';

function identify(id: string): ClientIdentity {
  return { id, protocol: 'grpc', library: 'Go', version: '5.1.2', address: '127.0.0.1:1' };
}

test('an idle client expires unless it has a stream', (t) => {
  const clock = new FakeClock();
  const registry = new ClientRegistry(clock);
  registry.open(allRights, identify('stream'));
  for (const id of ['idle', 'busy']) registry.touch(allRights, id, id, identify);
  clock.advance(registryLimits.idleMs);
  registry.touch(allRights, 'busy', 'busy', () => t.fail('a listed client is not identified again'));
  clock.advance(1);
  t.deepEqual(
    registry.list().records.map(({ id }) => id),
    ['stream', 'busy'],
  );
});

test('a full registry says that clients are missing, until they leave', (t) => {
  const clock = new FakeClock();
  const registry = new ClientRegistry(clock);
  for (let i = 0; i < registryLimits.records; i++) registry.open(allRights, identify(`c${i}`));
  t.false(registry.list().isTruncated);
  const extra = registry.open(allRights, identify('extra'));
  t.true(registry.list().isTruncated);
  t.is(registry.list().records.length, registryLimits.records);
  extra.close();
  extra.close();
  t.false(registry.list().isTruncated);
  registry.touch(allRights, 'late', 'late', identify);
  t.true(registry.list().isTruncated);
  clock.advance(registryLimits.idleMs + 1);
  t.false(registry.list().isTruncated);
});

test('topics are limited per record and in total, and closing a record frees its share', (t) => {
  const registry = new ClientRegistry(systemClock);
  const fill = (id: string): ReturnType<ClientRegistry['open']> => {
    const client = registry.open(allRights, identify(id));
    for (let i = 0; i <= registryLimits.topicsPerRecord; i++) client.produces(`t${i}`);
    return client;
  };
  const first = fill('x'.repeat(10_000));
  t.like(registry.list().records[0], {
    id: 'x'.repeat(registryLimits.textChars),
    producesMore: true,
    consumesMore: false,
  });
  for (let i = 0; i < registryLimits.topics / registryLimits.topicsPerRecord; i++) fill(`c${i}`);
  t.deepEqual(registry.list().records.at(-1)?.produces, []);
  first.close();
  fill('next');
  t.is(registry.list().records.at(-1)?.produces.length, registryLimits.topicsPerRecord);
});

test('a closed connection removes only the expiring records that it created', (t) => {
  const registry = new ClientRegistry(systemClock);
  registry.open(allRights, identify('stream'));
  for (const id of ['gone', 'moved']) registry.touch(allRights, id, id, identify);
  registry.forget(allRights, 'moved');
  registry.touch(allRights, 'moved', 'moved', (id) => ({ ...identify(id), address: '127.0.0.1:2' }));
  registry.disconnected('127.0.0.1:1');
  t.deepEqual(
    registry.list().records.map(({ id }) => id),
    ['stream', 'moved'],
  );
});
