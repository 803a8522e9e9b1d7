import test, { type ExecutionContext } from 'ava';
import { getClusterInfo } from '../../../src/classic-client/requests/routes.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { Listener } from '../../../src/net/listener.ts';
import { probe } from '../../../src/net/probe.ts';
import { freePort } from '../../support/free-port.ts';
import { startBroker } from './support.ts';

/** Returns a free client port whose VIP port is neither in use nor locked. */
async function freePair(): Promise<{ port: number; vip: string }> {
  const port = await freePort();
  await using held = new HeldPorts();
  return (await held.hold(port - 2)) === port - 2 ? { port, vip: `127.0.0.1:${port - 2}` } : await freePair();
}

async function occupy(t: ExecutionContext, address: string): Promise<void> {
  const listener = await Listener.listen(address, (socket) => socket.destroy());
  t.teardown(() => listener.close());
}

test('a broker serves its VIP port by default, until a configured listener needs it', async (t) => {
  const { port, vip } = await freePair();
  const { peer } = await startBroker({ port }, t);
  t.true((await peer().client.call(vip, getClusterInfo())).clusterAddrTable.has('test'));
  await occupy(t, vip);
  await t.notThrowsAsync(peer().call(getClusterInfo()));
  await t.throwsAsync(occupy(t, vip), { code: 'EADDRINUSE' });
});

test('a broker releases its VIP port to the admin port of a broker that starts later', async (t) => {
  const { port, vip } = await freePair();
  await startBroker({ port }, t);
  await startBroker({ sets: [`adminListen=${vip}`] }, t);
  t.like(await fetch(`http://${vip}/livez`, { signal: AbortSignal.timeout(30_000) }), { status: 200 });
});

test('a VIP port that is in use stops a broker only if classic.vipPort is true', async (t) => {
  const { port, vip } = await freePair();
  await occupy(t, vip);
  await t.throwsAsync(startBroker({ port, sets: ['classic.vipPort=true'] }, t), { code: 'PORT_IN_USE' });
  await t.notThrowsAsync(startBroker({ port }, t));
});

test('a broker does not take a port that a local cluster has reserved', async (t) => {
  const { port, vip } = await freePair();
  await using held = new HeldPorts();
  await held.release([await held.hold(port - 2)]);
  await startBroker({ port }, t);
  t.like(await probe(vip), { state: 'refused' });
});

test('a broker does not take the port of a stopped server of its cluster', async (t) => {
  const { port, vip } = await freePair();
  await startBroker({ port, sets: [`namesrv=${vip}`] }, t);
  t.like(await probe(vip), { state: 'refused' });
});

test('classic.vipPort=false disables the VIP port', async (t) => {
  const { port, vip } = await freePair();
  await startBroker({ port, sets: ['classic.vipPort=false'] }, t);
  t.like(await probe(vip), { state: 'refused' });
});
