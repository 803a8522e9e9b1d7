import { EventEmitter, once } from 'node:events';
import { hostname } from 'node:os';
import test from 'ava';
import type { OwnAddresses } from '../../../src/fronts/front-host.ts';
import { AccessPoints } from '../../../src/fronts/rocketmq5/clients/access-points.ts';
import { HostLookups, waitingMax, type Lookup } from '../../../src/fronts/rocketmq5/clients/host-lookups.ts';
import type { ClusterView } from '../../../src/model/cluster.ts';
import { splitAddress } from '../../../src/net/address.ts';
import { systemClock } from '../../../src/runtime/clock.ts';

const hosts: Readonly<Record<string, string>> = {
  localhost: '127.0.0.1',
  'localhost.localdomain': '127.0.0.1',
  'namesrv-host': '192.0.2.7',
  'own-name': '127.0.1.1',
  'broker.example': '192.0.2.1',
  'alias.example': '192.0.2.1',
  'lb.example': '192.0.2.99',
};
const fakeDns: Lookup = (host) =>
  hosts[host] === undefined ? Promise.reject(new Error('ENOTFOUND')) : Promise.resolve([hosts[host]]);

function viewOf(clientAddress: string): ClusterView {
  const brokers = [{ name: 'a', clientAddress, peerAddress: 'a:1', live: true }];
  return { clusterName: 'test', groups: [{ name: 'g0', term: 1, leader: 'a', brokers, topics: new Map() }] };
}

/** Returns a function that classifies a client's addresses, for a NameServer that knows one broker. */
function classifier(
  broker: string,
  own: Partial<OwnAddresses> = {},
  { lookup = fakeDns, machine = 'laptop' } = {},
) {
  const addresses = { listen: () => '0.0.0.0:9876', servers: () => [], configured: [], ...own };
  const accessPoints = new AccessPoints(systemClock, addresses, new HostLookups(systemClock, lookup));
  return (...reported: string[]) =>
    accessPoints.external(reported.map(splitAddress), `${machine}@4711@0@x`, viewOf(broker));
}

test("a client that uses a server's own address, under any name, is internal", async (t) => {
  const external = classifier('broker.example:10911', { servers: () => ['192.0.2.7:9876'] });
  const own = [
    'BROKER.example:10911',
    'alias.example:10911',
    '192.0.2.1:10911',
    '192.0.2.7:9876',
    'own-name:9876',
  ];
  for (const address of own) t.deepEqual(await external(address), [], address);
  t.deepEqual(await external('lb.example:1', '192.0.2.1:10911'), [], 'one internal address is enough');
});

test('a load balancer or a tunnel is external, also on the port number of a server', async (t) => {
  const external = classifier('broker.example:10911');
  const others = ['lb.example:10911', 'unknown.example:9876', '192.0.2.1:30911', '[2001:db8::1]:10911'];
  for (const address of [...others, 'localhost:9876', '127.0.0.1:9876', '127.0.0.1:10911'])
    t.deepEqual(await external(address), [address]);
  t.deepEqual(await external('a.example:1', 'b.example:1', 'a.example:1'), ['a.example:1', 'b.example:1']);
});

test('a loopback address is internal if it leads to a cluster on this machine', async (t) => {
  const external = classifier('127.0.0.1:10911', { listen: () => '127.0.0.1:9876' });
  t.deepEqual(await external('localhost:9876'), []);
  t.deepEqual(await external('localhost:19876'), ['localhost:19876']);
});

test('a loopback address is internal if the client runs on the machine of a server with that port', async (t) => {
  const from = (machine: string, own: Partial<OwnAddresses> = {}) =>
    classifier('broker.example:10911', own, { machine });
  const local = from(hostname(), { listen: () => '127.0.0.1:9876' });
  t.deepEqual(await local('localhost:9876'), []);
  t.deepEqual(await local('localhost:19876'), ['localhost:19876']);
  // A push consumer reports the NameServer's address to a broker, when it asks for its assignment.
  const atBroker = { listen: () => '0.0.0.0:10911', servers: () => ['192.0.2.7:9876'] };
  t.deepEqual(await from('namesrv-host', atBroker)('127.0.0.1:9876'), []);
  for (const machine of ['lb.example', 'localhost', 'localhost.localdomain', 'a b', ''])
    t.deepEqual(await from(machine)('127.0.0.1:9876'), ['127.0.0.1:9876'], machine);
});

test("Kubernetes Service names in the brokers' namespace are internal", async (t) => {
  const external = classifier('broker-0.brokers.shop.svc:10911');
  for (const host of ['namesrv', 'namesrv.shop', 'namesrv.shop.svc', 'namesrv.shop.svc.cluster.local'])
    t.deepEqual(await external(`${host}:9876`), [], host);
  for (const host of ['localhost', 'namesrv.other.svc', 'mq.shop.com'])
    t.deepEqual(await external(`${host}:9876`), [`${host}:9876`]);
  t.deepEqual(await classifier('broker.example:1')('haproxy:80'), ['haproxy:80']);
});

test('internalAddresses makes any address internal', async (t) => {
  const external = classifier('broker.example:10911', { configured: ['lb.example:80', 'localhost:9876'] });
  for (const address of ['lb.example:80', '192.0.2.99:80', 'localhost:9876'])
    t.deepEqual(await external(address), [], address);
});

test('a client that reports no usable address gets the direct routes', async (t) => {
  const external = classifier('broker.example:10911');
  t.deepEqual(await external(), []);
  t.deepEqual(await external('a b:1', ':1', 'a:0', 'a:70000'), []);
});

test('a resolver that hangs delays a route only briefly, and the client counts as external', async (t) => {
  const external = classifier('broker.example:10911', {}, { lookup: () => new Promise(() => undefined) });
  t.deepEqual(await external('alias.example:10911'), ['alias.example:10911']);
});

test('lookups run one at a time, are cached, and their queue is bounded', async (t) => {
  const asked: string[] = [];
  const dns = new EventEmitter();
  const response = once(dns, 'response').then(() => ['192.0.2.1']);
  const lookups = new HostLookups(systemClock, (host) => {
    asked.push(host);
    return response;
  });
  const waiting = Array.from({ length: waitingMax }, (_, at) => lookups.of(`host-${at}`));
  t.deepEqual(await lookups.of('one-too-many'), []);
  t.deepEqual(asked, ['host-0']);
  dns.emit('response');
  await Promise.all(waiting);
  t.deepEqual(await lookups.of('host-0'), ['192.0.2.1']);
  t.is(asked.length, waitingMax);
});
