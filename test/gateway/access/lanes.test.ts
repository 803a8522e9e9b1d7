import { credentials, type Metadata, type ServiceError } from '@grpc/grpc-js';
import test from 'ava';
import { ClientLane } from '../../../src/net/lane/client-lane.ts';
import { errorCodeOf } from '../../../src/proto/error-trailer.ts';
import { encodeReadRequest, readMethod } from '../../../src/proto/read-wire.ts';
import { headers } from '../harness.ts';
import { addUser, rule, signedBy, startGuarded } from './support.ts';

const positions = [{ queueId: 0, queueOffset: 0 }];
const request = { topic: 'orders', tags: '', sql: '', positions, maxMessages: 1, maxBytes: 1000, waitMs: 0 };

test('each read on a reused lane is authenticated and authorized', async (t) => {
  await using gateway = await startGuarded();
  gateway.backend.addTopic('orders');
  const [alice, bob] = [addUser(gateway, 'alice', rule('allow topic orders sub')), addUser(gateway, 'bob')];
  const lane = new ClientLane(gateway.address, credentials.createInsecure());
  const read = (metadata: Metadata): Promise<string> =>
    new Promise((resolve) => {
      const call = lane.call(readMethod.path, metadata).on('end', () => resolve('OK'));
      call.on('error', (error: ServiceError) => resolve(errorCodeOf(error) ?? error.details));
      call.write(encodeReadRequest(request));
    });
  t.is(await read(signedBy(alice)), 'OK');
  t.is(await read(headers()), 'UNAUTHORIZED');
  t.is(await read(signedBy(bob)), 'FORBIDDEN');
  gateway.backend.access.apply({ kind: 'deleteUser', user: 'alice' });
  t.is(await read(signedBy(alice)), 'UNAUTHORIZED');
});
