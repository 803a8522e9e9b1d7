import { Server } from '@grpc/grpc-js';
import test from 'ava';
import { connect, FlotillaError } from '../../../src/client/index.ts';
import { startGateway } from '../../gateway/harness.ts';
import { listenLocally } from '../../support/listen-locally.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';

test('a topic needs only a name, and gets the namespace of the client', async (t) => {
  await using gateway = await startGateway();
  await using flotilla = await connect({ addresses: gateway.address, namespace: 'shop' });
  const { admin } = flotilla;
  gateway.backend.reportedFormat = dataFormats.newest;
  const created = await admin.createTopic({ name: 'orders' });
  t.deepEqual(created, { name: 'shop%orders', type: 'MIXED', queues: 8, permission: 'READ_WRITE' });
  t.deepEqual((await admin.topic('orders')).config, created);
  await admin.createTopic({ name: 'office%letters', type: 'FIFO' });
  t.deepEqual(
    (await admin.topics()).map(({ name }) => name),
    ['shop%orders', 'office%letters'],
  );
});

test('an abort rejects with its reason before the send, and with it as the cause afterwards', async (t) => {
  await using gateway = await startGateway();
  await using flotilla = await connect(gateway.address);
  const reason = new Error('enough');
  await t.throwsAsync(flotilla.admin.topics({ signal: AbortSignal.abort(reason) }), { is: reason });
  const stop = new AbortController();
  gateway.backend.createTopic = () => {
    stop.abort(reason);
    return new Promise(() => undefined);
  };
  const error = await t.throwsAsync(
    flotilla.admin.createTopic({ name: 'a', type: 'NORMAL' }, { signal: stop.signal }),
  );
  t.true(FlotillaError.is(error, 'OUTCOME_UNKNOWN'));
  t.is(error.cause, reason);
});

test('a closed client refuses calls', async (t) => {
  await using gateway = await startGateway();
  const flotilla = await connect(gateway.address);
  await flotilla.close();
  await t.throwsAsync(flotilla.admin.topics(), { code: 'CLOSED' });
});

test('a server without the admin service is distinguished from one that is down', async (t) => {
  const server = new Server();
  t.teardown(() => server.forceShutdown());
  const port = await listenLocally(server);
  await using flotilla = await connect(`127.0.0.1:${port}`);
  await t.throwsAsync(flotilla.admin.topics(), { code: 'UNSUPPORTED' });
});
