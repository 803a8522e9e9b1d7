import test from 'ava';
import { ClassicClient } from '../../../src/classic-client/client.ts';
import { getMaxOffset, queryOffset } from '../../../src/classic-client/requests/consume.ts';
import { done, refused } from '../../../src/errors/outcome.ts';
import { ClientPort } from '../../../src/fronts/client-port.ts';
import { RemotingFront } from '../../../src/fronts/remoting/remoting-front.ts';
import type { Authenticator } from '../../../src/gateway/access/authenticator.ts';
import { allRights } from '../../../src/gateway/access/rights.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';
import { RpcTimes } from '../../../src/metrics/rpc-times.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { FakeBackend } from '../../support/fake-backend.ts';

test('a consumer whose offset query arrived before the users were loaded cannot skip its backlog by reconnecting', async (t) => {
  let hasUsers = false;
  const authenticator: Authenticator = {
    requiresCredentials: true,
    authenticate: () =>
      hasUsers ? done({ ...allRights, user: 'ann' }) : refused('NO_LEADER', 'the users are not loaded'),
  };
  const host = {
    brokerName: 'a',
    brokerGroup: 'g0',
    hasTls: false,
    isReady: () => true,
    rpcTimes: new RpcTimes(),
  };
  await using port = await ClientPort.listen({
    clock: systemClock,
    address: '127.0.0.1:0',
    fronts: [new RemotingFront(new Gateway({ backend: new FakeBackend([]), authenticator }), host)],
  });
  const address = `127.0.0.1:${port.port}`;
  const queue = { topic: 'orders', queueId: 0 };
  const options = { credentials: { accessKey: 'ann', secretKey: 'secret' }, timeoutMs: 30_000 };
  using first = new ClassicClient(options);
  await first.oneWay(address, queryOffset('billing', queue));
  await t.throwsAsync(first.call(address, getMaxOffset(queue)), { message: /not loaded/ });
  hasUsers = true;
  using reconnected = new ClassicClient(options);
  await t.throwsAsync(reconnected.call(address, getMaxOffset(queue)), { message: /might skip messages/ });
});
