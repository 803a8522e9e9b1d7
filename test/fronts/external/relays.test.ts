import type { Metadata } from '@grpc/grpc-js';
import test from 'ava';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { createRelayService, relayedCallsMax } from '../../../src/fronts/native/admin/relay.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';
import { openClient } from '../../../src/net/channel.ts';
import { plainDialer } from '../../../src/net/dialer.ts';
import { GrpcServer } from '../../../src/net/grpc-server.ts';
import { adminMethod } from '../../../src/proto/admin-codec.ts';
import { relayPath, relayTargetHeader } from '../../../src/proto/admin-relay.ts';
import { errorCodeOf } from '../../../src/proto/error-trailer.ts';
import { failFastHeader } from '../../../src/proto/fail-fast.ts';
import { forwardedForHeader } from '../../../src/proto/forwarded-for.ts';
import { startGateway } from '../../gateway/harness.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { freePort } from '../../support/free-port.ts';
import { within } from '../../support/wait.ts';

test('a server without the relay service does not execute a call that is meant for another broker', async (t) => {
  await using older = await startGateway();
  using admin = new AdminClient({ addresses: [`127.0.0.1:${await freePort()}`], relays: [older.address] });
  await t.throwsAsync(admin.clusterStatus(), { code: 'UNREACHABLE', message: /older release/ });
});

test('a client that can connect to the broker does not use a relay', async (t) => {
  await using broker = await startGateway();
  const relays = [`127.0.0.1:${await freePort()}`];
  using admin = new AdminClient({ addresses: [broker.address], relays, onRelay: () => t.fail() });
  await t.notThrowsAsync(admin.clusterStatus());
});

test('relayed calls name their client and are bounded, and a lost response is reported as an unknown outcome', async (t) => {
  const method = adminMethod<object>('BrokerStatus');
  let held = 0;
  const clients = new Set<unknown>();
  const hold = ({ metadata }: { readonly metadata: Metadata }): void => {
    held += 1;
    clients.add([forwardedForHeader, failFastHeader].flatMap((name) => metadata.get(name)).join());
  };
  const service = { definition: { BrokerStatus: method }, implementation: { BrokerStatus: hold } };
  await using broker = await GrpcServer.listen('127.0.0.1:0', [service]);
  const target = `127.0.0.1:${broker.port}`;
  const backend = new FakeBackend([]);
  backend.brokers = [{ name: 'broker-0', address: target, live: true }];
  const relayService = createRelayService(new Gateway({ backend }), plainDialer);
  await using relay = await GrpcServer.listen('127.0.0.1:0', [relayService]);
  const client = openClient(`127.0.0.1:${relay.port}`, plainDialer.credentials);
  t.teardown(() => client.close());
  const { path, requestSerialize: encode, responseDeserialize: decode } = method;
  const call = (): Promise<string | undefined> =>
    new Promise((resolve) => {
      const headers = plainDialer.metadata();
      headers.set(relayTargetHeader, target);
      headers.set(failFastHeader, '1');
      const limits = { deadline: Date.now() + 120_000 };
      client.makeUnaryRequest(relayPath(path), encode, decode, Buffer.alloc(0), headers, limits, (error) =>
        resolve(error === null ? 'done' : errorCodeOf(error)),
      );
    });
  const calls = Array.from({ length: relayedCallsMax }, call);
  await within(60_000, () => held === relayedCallsMax, 'all calls at the broker');
  t.deepEqual(clients, new Set(['127.0.0.1,1']));
  t.is(await call(), 'OVERLOADED');
  await broker.close(0);
  t.deepEqual(new Set(await Promise.all(calls)), new Set(['OUTCOME_UNKNOWN']));
  t.is(await call(), 'UNREACHABLE');
});
