import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Worker } from 'node:worker_threads';
import test from 'ava';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { joinAddress } from '../../../src/net/address.ts';
import { Listener } from '../../../src/net/listener.ts';
import { loopbackHosts } from '../../support/loopback.ts';

test('a port stays reserved for its cluster while nobody listens on it', async (t) => {
  const first = new HeldPorts();
  await using second = new HeldPorts();
  const port = await first.hold();
  await first.release([port]);
  t.not(await second.hold(port), port);
  await first[Symbol.asyncDispose]();
  t.is(await second.hold(port), port);
});

test('a port is released even if a client had connected to it', async (t) => {
  const held = new HeldPorts();
  const socket = connect(await held.hold(), '127.0.0.1');
  await once(socket, 'connect');
  socket.end('who is there?');
  await t.notThrowsAsync(held[Symbol.asyncDispose]());
});

test('a released port is free while another thread spawns processes', async (t) => {
  const spawner = new Worker("setInterval(() => require('node:child_process').spawnSync('true'))", {
    eval: true,
  });
  t.teardown(async () => void (await spawner.terminate()));
  await once(spawner, 'online');
  for (let round = 0; round < 2000; round += 1) {
    await using held = new HeldPorts();
    const port = await held.hold();
    await held.release([port]);
    const server = createServer().listen(port, '127.0.0.1');
    await t.notThrowsAsync(once(server, 'listening'));
    server.close();
  }
});

for (const host of loopbackHosts)
  test(`a port is held at ${host}`, async (t) => {
    await using held = new HeldPorts(host);
    const address = joinAddress({ host, port: await held.hold() });
    await t.throwsAsync(
      Listener.listen(address, () => undefined),
      { code: 'EADDRINUSE' },
    );
  });

test('no port can be reserved at an address of another machine', async (t) => {
  await using held = new HeldPorts('192.0.2.1');
  await t.throwsAsync(held.hold(), { code: 'USAGE', message: '192.0.2.1 is not an address of this machine' });
});
