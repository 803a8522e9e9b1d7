import { hostname } from 'node:os';
import { Client, credentials, Metadata, type MethodDefinition } from '@grpc/grpc-js';
import test from 'ava';

import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { noSecurity } from '../../src/config/security-config.ts';
import { NameServer } from '../../src/namesrv/name-server.ts';
import type { QueryRouteResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/QueryRouteResponse.ts';
import { loadService } from '../../src/proto/loader.ts';
import { clusterName, identity, report, startNameServer, topic } from './support.ts';
import { splitAddress } from '../../src/net/address.ts';
import { connect } from '../../src/client/index.ts';
import { startBroker } from '../fronts/broker.ts';

const messaging = loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService');

async function queryRoute(address: string, name: string): Promise<QueryRouteResponse__Output> {
  const method: MethodDefinition<object, QueryRouteResponse__Output> | undefined = messaging['QueryRoute'];
  if (method === undefined) throw new Error('no QueryRoute');
  const metadata = new Metadata();
  metadata.set('x-mq-client-id', `${hostname()}@${process.pid}@0@test`);
  metadata.set('x-mq-language', 'JAVA');
  const client = new Client(address, credentials.createInsecure());
  const endpoints = { scheme: 'IPv4', addresses: [splitAddress(address)] };
  try {
    return await new Promise((resolve, reject) => {
      const { path, requestSerialize, responseDeserialize } = method;
      const request = { topic: { name }, endpoints };
      const onResponse = (error: Error | null, response?: QueryRouteResponse__Output): void => {
        if (response === undefined) reject(error ?? new Error('no response'));
        else resolve(response);
      };
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, metadata, onResponse);
    });
  } finally {
    client.close();
  }
}

test('a NameServer serves the view and the health of its process', async (t) => {
  await using server = await NameServer.start({
    clusterName,
    listen: '127.0.0.1:0',
    adminListen: '127.0.0.1:0',
    security: noSecurity,
    maxDelayMs: 1000,
    logLevel: 'silent',
  });
  t.is((await fetch(`http://${server.adminAddress ?? ''}/readyz?routed`)).status, 503);
  server.registry.join(
    identity('b0'),
    report(3, 'b0', { role: 'LEADER', topics: new Map([['x', topic('x')]]) }),
  );
  using client = new AdminClient({ addresses: [server.address] });
  const { groups, ...view } = server.registry.view;
  const reported = groups.map((group) => ({
    members: [],
    ...group,
    brokers: group.brokers.map((broker) => ({ ...broker, drained: false, standby: false })),
  }));
  t.deepEqual(await client.clusterStatus(), { ...view, groups: reported });

  const get = async (path: string): Promise<{ status: number; text: string }> => {
    const response = await fetch(`http://${server.adminAddress ?? ''}${path}`);
    return { status: response.status, text: await response.text() };
  };
  t.is((await get('/livez')).status, 200);
  t.is((await get('/readyz')).status, 200);
  const { text } = await get('/metrics');
  t.regex(text, /^flotilla_namesrv_brokers 1$/m);
  t.regex(text, /^flotilla_namesrv_topics 1$/m);
  t.regex(text, /^flotilla_refused_total\{reason="gateway-polls"\} 0$/m);
});

test('official clients get routes from a NameServer: live brokers only', async (t) => {
  await using server = await startNameServer();
  const { registry } = server;
  const leader = { role: 'LEADER', topics: new Map([['x', topic('x', 1)]]) } as const;
  registry.join(identity('b0'), report(3, 'b0', leader));
  const second = registry.join(identity('b1'), report(3, 'b0'));
  const brokers = async (): Promise<readonly unknown[]> => {
    const { status, messageQueues } = await queryRoute(server.address, 'x');
    t.is(status?.code, 'OK');
    return messageQueues.map(({ broker }) => broker?.name);
  };
  t.deepEqual(await brokers(), ['b0', 'b1']);
  registry.leave(second);
  t.deepEqual(await brokers(), ['b0']);
});

test('a port in use is reported, and nothing stays open', async (t) => {
  await using server = await startNameServer();
  await t.throwsAsync(startNameServer(server.address), { name: 'FlotillaError', message: /cannot listen/ });
  t.is(server.registry.brokers, 0);
});

test('closing is idempotent', async (t) => {
  const server = await startNameServer();
  await Promise.all([server.close(), server.close()]);
  await using again = await startNameServer(server.address);
  t.is(again.address, server.address);
});

test.serial(
  "a NameServer applies the brokers' messages.maxDelay to the sends that it forwards",
  async (t) => {
    t.timeout(120_000);
    await using server = await startNameServer();
    await startBroker(t, { sets: [`namesrv=${server.address}`, 'messages.maxDelay=100d'] });
    await using flotilla = await connect({ addresses: server.address });
    await flotilla.admin.createTopic({ name: 'reminders' }, { timeoutMs: 60_000 });
    const send = (days: number) => flotilla.send('reminders', 'a', { delayMs: days * 86_400_000 });
    t.truthy((await send(99)).recallHandle);
    await t.throwsAsync(send(101), { message: /100d in the future; raise messages.maxDelay/ });
    const other = server.registry.join({ ...identity('b9', 'g9'), maxDelayMs: 1e10 }, report(1, undefined));
    t.is(server.registry.maxDelayMs, 1e10);
    server.registry.leave(other);
    t.is(server.registry.maxDelayMs, 100 * 86_400_000);
  },
);
