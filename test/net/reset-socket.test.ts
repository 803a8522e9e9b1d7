import { once } from 'node:events';
import { connect } from 'node:net';
import test from 'ava';
import { Listener } from '../../src/net/listener.ts';
import { resetSocket } from '../../src/net/reset-socket.ts';

test('a socket that is reset while it is ending closes without an error', async (t) => {
  const listener = await Listener.listen('127.0.0.1:0', (accepted) =>
    accepted.on('error', () => undefined).resume(),
  );
  t.teardown(() => listener.close());
  const socket = connect(listener.port, '127.0.0.1');
  await once(socket, 'connect');
  socket.end();
  process.nextTick(resetSocket, socket);
  await t.notThrowsAsync(once(socket, 'close'));
});
