import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import test from 'ava';
import { GrpcEndpoint } from '../../src/net/grpc-server.ts';
import { Listener } from '../../src/net/listener.ts';
import { within } from '../support/wait.ts';

const prefaceAndSettings = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0';

test('a shutdown closes the connection of a client that never closes its side', async (t) => {
  const endpoint = new GrpcEndpoint([], {});
  let accepted: Socket | undefined;
  const listener = await Listener.listen('127.0.0.1:0', (socket) => endpoint.accept((accepted = socket)));
  t.teardown(() => listener.close());
  const client = connect({ host: '127.0.0.1', port: listener.port, allowHalfOpen: true });
  t.teardown(() => void client.destroy());
  client.on('error', () => undefined).write(prefaceAndSettings);
  await once(client, 'data');
  await endpoint.close(100);
  await t.notThrowsAsync(within(15_000, () => accepted?.destroyed === true, 'the server closes the socket'));
});
