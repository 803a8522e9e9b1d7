import { promises as dns } from 'node:dns';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { credentials } from '@grpc/grpc-js';
import test from 'ava';
import { testAuthority, writeIdentity } from '../../chaos/host/certificates.ts';
import { SpareBrokers } from '../../src/client/wire/spare-brokers.ts';
import { openClient } from '../../src/net/channel.ts';
import { connectionProblem } from '../../src/net/connected.ts';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import type { Answer } from '../../src/net/host-resolver.ts';
import { outboundAgent } from '../../src/net/outbound-agent.ts';
import { probe } from '../../src/net/probe.ts';
import { TlsFiles } from '../../src/net/tls-files.ts';
import { isLinux } from '../support/platform.ts';
import { Proxy } from '../support/proxy.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';

const loopback: Answer = [{ address: '127.0.0.1', family: 4 }];
const outage = (): Promise<Answer> => Promise.reject(new Error('EAI_AGAIN'));
const working = (): Promise<Answer> => Promise.resolve(loopback);
let respond = working;
const asked: string[] = [];
Reflect.set(dns, 'lookup', (host: string) => {
  asked.push(host);
  return respond();
});
test.beforeEach(() => void (respond = working));

async function problem(
  address: string,
  security = credentials.createInsecure(),
): Promise<string | undefined> {
  const client = openClient(address, security);
  return connectionProblem(client, Date.now() + 20_000).finally(() => client.close());
}

test.serial('channels, probes and HTTP requests reach a known name during an outage', async (t) => {
  await using server = await GrpcServer.listen('127.0.0.1:0', []);
  const web = createServer((_request, response) => response.end());
  await once(web.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => web.close());
  const bound = web.address();
  new SpareBrokers([], { addresses: [] }).learn([`known.test:${server.port}`]);
  await within(10_000, () => asked.includes('known.test'), 'the SDK resolves an advertised broker');
  respond = outage;
  t.is(await problem(`known.test:${server.port}`), undefined);
  t.is(await problem(`dns:///known.test:${server.port}`), undefined);
  t.deepEqual(await probe(`known.test:${server.port}`), { state: 'open' });
  const port = typeof bound === 'object' ? bound?.port : 0;
  await once(get({ host: 'known.test', port, agent: outboundAgent('http:', {}) }), 'response');
  t.regex((await problem(`other.test:${server.port}`)) ?? '', /^Name resolution failed for .*other\.test/);
});

// Other systems have only one IPv4 loopback address.
(isLinux ? test.serial : test.serial.skip)(
  'a channel that waits at an outdated address follows a late answer',
  async (t) => {
    await using server = await GrpcServer.listen('127.0.0.1:0', []);
    await using old = await Proxy.listen(`127.0.0.1:${server.port}`);
    const { port } = new URL(`http://${old.address}`);
    await using _moved = await GrpcServer.listen(`127.0.0.2:${port}`, []);
    t.is(await problem(`moved.test:${port}`), undefined);
    const lookup = new Promise<Answer>((resolve) => {
      old.alter = () => {
        resolve([{ address: '127.0.0.2', family: 4 }]);
        return Buffer.alloc(0);
      };
    });
    respond = () => lookup;
    t.is(await problem(`moved.test:${port}`), undefined);
  },
);

test.serial('a server at a remembered address is verified by its name', async (t) => {
  const dir = tempDir(t);
  const authority = testAuthority();
  using files = await TlsFiles.open({ paths: writeIdentity(dir, 'server', authority.issue('a'), authority) });
  const tls = { files, required: true, clientCertificates: false };
  await using server = await GrpcServer.listen('127.0.0.1:0', [], { tls });
  for (const host of ['localhost', 'reused.test']) await probe(`${host}:${server.port}`);
  respond = outage;
  t.is(await problem(`localhost:${server.port}`, files.channelCredentials()), undefined);
  t.regex(
    (await problem(`reused.test:${server.port}`, files.channelCredentials())) ?? '',
    /reused\.test.* is not in/,
  );
});
