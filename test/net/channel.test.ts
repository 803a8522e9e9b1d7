import { once } from 'node:events';
import { createServer } from 'node:net';
import { credentials, type handleUnaryCall } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { openClient } from '../../src/net/channel.ts';
import { rawMethod } from '../../src/proto/frame.ts';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import { Proxy } from '../support/proxy.ts';
import { serveGrpc } from '../support/serve-grpc.ts';

const method = rawMethod('/test.Echo/Call', { requestStream: false, responseStream: false });
const call: handleUnaryCall<Buffer, Buffer> = ({ request }, reply) => reply(null, request);
const services = [{ definition: { Call: method }, implementation: { Call: call } }];

async function echo(t: ExecutionContext, address: string, message: Buffer): Promise<Buffer | undefined> {
  const client = openClient(address, credentials.createInsecure());
  t.teardown(() => client.close());
  const { path, requestSerialize, responseDeserialize } = method;
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, message, (error, response) => {
      if (error === null) resolve(response);
      else reject(error);
    });
  });
}

const ports = {
  'a client port': async () => serveGrpc({ address: '127.0.0.1:0', services }),
  'a peer port': async () => GrpcServer.listen('127.0.0.1:0', services),
};
for (const [name, listen] of Object.entries(ports)) {
  test(`a message of 4 MiB passes ${name} in few round trips`, async (t) => {
    await using server = await listen();
    await using proxy = await Proxy.listen(`127.0.0.1:${server.port}`);
    const message = Buffer.alloc(4 << 20, 'flotilla');
    // Flow control makes the sender wait for the receiver, 64 times with a 64 KiB window.
    const turns = { server: 0, client: 0 };
    let lastReceiver: 'server' | 'client' | undefined;
    proxy.alter = (chunk, to) => {
      if (to !== lastReceiver) turns[to]++;
      lastReceiver = to;
      return chunk;
    };
    t.true((await echo(t, proxy.address, message))?.equals(message));
    t.true(turns.server < 32, `${turns.server} round trips`);
  });
}

test('an HTTP proxy set in the environment is not used', async (t) => {
  let calls = 0;
  const proxy = createServer((socket) => {
    calls++;
    socket.destroy();
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => proxy.close());
  const bound = proxy.address();
  const url = `http://127.0.0.1:${typeof bound === 'object' ? bound?.port : ''}`;
  for (const name of ['grpc_proxy', 'http_proxy', 'https_proxy', 'all_proxy']) {
    process.env[name] = url;
    process.env[name.toUpperCase()] = url;
  }
  await using server = await GrpcServer.listen('127.0.0.1:0', services);
  t.is(String(await echo(t, `127.0.0.1:${server.port}`, Buffer.from('direct'))), 'direct');
  t.is(calls, 0);
});
