import test from 'ava';
import { SessionTable } from '../../../src/gateway/clients/sessions.ts';
import { clientKey } from '../../../src/model/client-key.ts';
import { leaseLimits } from '../../../src/store/consumers/lease-limits.ts';
import { ClientLiveness } from '../../../src/store/leader/leases/clients.ts';

const bob = clientKey('bob', 'app');
const ann = (id: number): string => clientKey('ann', String(id));

test("a user with too many client ids does not evict another user's session", (t) => {
  const table = new SessionTable(() => 0);
  table.touch(bob);
  for (let id = 0; id <= 100_000; id += 1) table.touch(ann(id));
  t.deepEqual(
    [bob, ann(0), ann(100_000)].map((key) => table.knows(key)),
    [true, false, true],
  );
  t.is(table.size, 100_000);
});

test("a user with too many client ids does not stop the renewal of another user's leases", (t) => {
  const clients = new ClientLiveness(0);
  for (let id = 0; id < leaseLimits.clients; id += 1) clients.recordActivity(ann(id), 0);
  clients.recordActivity(bob, 0);
  t.deepEqual(
    [bob, ann(199_999), ann(200_000)].map((key) => clients.isAlive(key, 1)),
    [true, true, false],
  );
  const laterMs = 3_600_000;
  clients.prune(laterMs);
  clients.recordActivity(ann(200_000), laterMs);
  t.true(clients.isAlive(ann(200_000), laterMs));
});
