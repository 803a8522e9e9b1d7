import { Client, credentials } from '@grpc/grpc-js';
import test from 'ava';
import { call, receive, startGateway } from './harness.ts';

test('of two clients with one id, only the last one to terminate ends the leases', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const client = new Client(gateway.address, credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
  });
  t.teardown(() => client.close());
  const twin = { ...gateway, client };
  const group = { name: 'billing' };
  const request = {
    group,
    messageQueue: { topic: { name: 'orders' } },
    batchSize: 1,
    autoRenew: true,
    longPollingTimeout: { nanos: 1_000_000 },
  };
  for (const caller of [gateway, twin]) await receive(caller, request);
  await call(twin, 'NotifyClientTermination', { group });
  t.deepEqual(gateway.backend.gone, []);
  await call(gateway, 'NotifyClientTermination', { group });
  t.deepEqual(gateway.backend.gone, ['client-1']);
});
