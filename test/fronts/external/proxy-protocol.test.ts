import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { connectAsync } from 'mqtt';
import { connect } from '../../../src/client/index.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { splitAddress } from '../../../src/net/address.ts';
import { Listener } from '../../../src/net/listener.ts';
import { CapturedLog } from '../../support/captured-log.ts';
import { within } from '../../support/wait.ts';
import { root, startBroker } from '../broker.ts';

const ignore = (): void => undefined;
const headerOf = (host: string, port = 4000): string => `PROXY TCP4 ${host} 192.0.2.1 ${port} 1\r\n`;

/** Starts a load balancer that reports `host` as the address of its clients, and returns its own address. */
async function startBalancer(t: ExecutionContext, target: string, host: string): Promise<string> {
  const listener = await Listener.listen('127.0.0.1:0', (client: Socket) => {
    const server = connectTcp(splitAddress(target)).on('error', ignore);
    server.write(headerOf(host, client.remotePort));
    client.on('error', ignore).pipe(server).pipe(client);
  });
  t.teardown(() => listener.close());
  return `127.0.0.1:${listener.port}`;
}

async function send(address: string, bytes: string): Promise<void> {
  await once(connectTcp(splitAddress(address)).end(bytes, 'latin1').resume(), 'close');
}

test.beforeEach((t) => t.timeout(180_000));

test.serial(
  "client lists, the log and the audit log show the address from a load balancer's header",
  async (t) => {
    const log = new CapturedLog();
    await using held = new HeldPorts();
    const adminPort = await held.hold();
    await held.release([adminPort]);
    const adminAddress = `127.0.0.1:${adminPort}`;
    const sets = ['proxyProtocol.from=192.0.2.1,127.0.0.0/8', `adminListen=${adminAddress}`];
    const broker = await startBroker(t, {
      mqtt: true,
      amqp: true,
      stomp: true,
      hasUsers: true,
      sets,
      logger: log.logger,
    });
    const { admin } = broker.flotilla;

    const mqttAddress = await startBalancer(t, broker.mqttAddress, '203.0.113.1');
    for (const scheme of ['mqtt', 'mqtts', 'ws', 'wss']) {
      const login = { clientId: scheme, username: root.accessKey, password: root.secretKey };
      const client = await connectAsync(`${scheme}://${mqttAddress}`, {
        rejectUnauthorized: false,
        reconnectPeriod: 0,
        ...login,
      });
      t.regex(
        (await admin.clients()).clients.find(({ id }) => id === scheme)?.connections[0]?.address ?? '',
        /^203\.0\.113\.1:/,
      );
      await client.endAsync();
    }

    await using sdk = await connect({
      addresses: await startBalancer(t, broker.clientAddress, '203.0.113.2'),
      credentials: root,
    });
    await sdk.admin.createTopic({ name: 'proxied' });
    await send(broker.stompAddress, `${headerOf('203.0.113.3')}CONNECT\nlogin:root\npasscode:wrong\n\n\0`);
    await send(broker.amqpAddress, `${headerOf('203.0.113.4')}AMQP\0\x01\0\0`);
    for (const host of ['203.0.113.2', '203.0.113.3', '203.0.113.4'])
      await within(
        60_000,
        async () => (await admin.auditLog()).records.some(({ address }) => address === host),
        `an audit record from ${host}`,
      );
    await log.expect(/203\.0\.113\.3:4000.*STOMP/);
    t.is((await fetch(`http://${await startBalancer(t, adminAddress, '203.0.113.5')}/livez`)).status, 200);

    // The blocking call makes the reset arrive before the broker accepts the connection.
    const check = `const s = net.connect(${JSON.stringify(splitAddress(broker.mqttAddress))}); s.write('PROXY UNKNOWN\\r\\n', () => s.resetAndDestroy())`;
    execFileSync(process.execPath, ['-e', check]);
    await send(broker.mqttAddress, 'PROXY UNKNOWN\r\n');
    t.notRegex(log.lines.join(''), /rejects connections/, 'a health check is not an error');
    await send(broker.mqttAddress, headerOf('nonsense'));
    await log.expect(/header is malformed/);
    await send(broker.mqttAddress, headerOf('203.0.113.6') + headerOf('203.0.113.7'));
    await log.expect(/203\.0\.113\.6.*two PROXY protocol headers/);
  },
);

test.serial(
  'the log names a header from another address, and the native protocols of ActiveMQ',
  async (t) => {
    const log = new CapturedLog();
    const broker = await startBroker(t, {
      amqp: true,
      sets: ['proxyProtocol.from=192.0.2.1'],
      logger: log.logger,
    });
    await send(broker.amqpAddress, `${headerOf('203.0.113.1')}AMQP\0\x01\0\0`);
    await log.expect(/127\.0\.0\.1.*proxyProtocol\.from/);
    await send(broker.clientAddress, '\0\0\x01\x52\x01ActiveMQ\0\0\0\x0c');
    await log.expect(/OpenWire.*Qpid JMS/);
    await send(broker.amqpAddress, 'ARTEMIS');
    await log.expect(/Artemis Core/);
    t.notRegex(log.lines.join(''), /203\.0\.113/);
  },
);
