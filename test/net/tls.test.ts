import { X509Certificate } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls, type ConnectionOptions, type PeerCertificate } from 'node:tls';
import {
  Client,
  credentials,
  type ChannelCredentials,
  type ClientDuplexStream,
  type ServerDuplexStream,
} from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { channelOptions, openClient } from '../../src/net/channel.ts';
import { connectionProblem } from '../../src/net/connected.ts';
import { rawMethod } from '../../src/proto/frame.ts';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import { tlsCredentials } from '../../src/net/tls-credentials.ts';
import { TlsFiles } from '../../src/net/tls-files.ts';
import type { TlsPaths } from '../../src/net/tls-material.ts';
import {
  replaceFile,
  testAuthority,
  writeIdentity,
  type TestAuthority,
} from '../../chaos/host/certificates.ts';
import { eventually } from '../support/wait.ts';

const echo = rawMethod('/test.Echo/Stream', { requestStream: true, responseStream: true });
const authority = testAuthority();

async function open(t: ExecutionContext, paths: TlsPaths): Promise<{ files: TlsFiles; problems: string[] }> {
  const problems: string[] = [];
  const onChange = (problem: Error | undefined): void => void problems.push(problem?.message ?? 'changed');
  const files = await TlsFiles.open({ paths, pollMs: 20, onChange });
  t.teardown(() => files[Symbol.dispose]());
  return { files, problems };
}

interface World {
  readonly port: number;
  readonly server: GrpcServer;
  readonly dir: string;
  readonly paths: { certFile: string; keyFile: string; caFile: string };
  readonly problems: readonly string[];
}

async function listen(
  t: ExecutionContext,
  options: { required?: boolean; clientCertificates?: boolean; issuer?: TestAuthority } = {},
): Promise<World> {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-tls-'));
  const { required = false, clientCertificates = false, issuer = authority } = options;
  const paths = writeIdentity(dir, 'server', issuer.issue('first'), issuer);
  const { files, problems } = await open(t, paths);
  const stream = (call: ServerDuplexStream<Buffer, Buffer>): void => {
    call.on('data', (frame: Buffer) => call.write(frame));
    call.on('end', () => call.end());
    call.on('error', () => undefined);
  };
  const service = { definition: { Stream: echo }, implementation: { Stream: stream } };
  const server = await GrpcServer.listen('localhost:0', [service], {
    tls: { files, required, clientCertificates },
  });
  t.teardown(() => server[Symbol.asyncDispose]());
  return { port: server.port, server, dir, paths, problems };
}

/** An open stream on its own connection. */
class Echo {
  readonly #client: Client;
  readonly #call: ClientDuplexStream<Buffer, Buffer>;
  readonly broken: Promise<string>;

  constructor(t: ExecutionContext, port: number, creds: ChannelCredentials) {
    this.#client = new Client(`localhost:${port}`, creds, {
      ...channelOptions,
      'grpc.use_local_subchannel_pool': 1,
    });
    const { path, requestSerialize, responseDeserialize } = echo;
    this.#call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.broken = new Promise((resolve) => {
      this.#call.once('error', (error: Error) => resolve(error.message));
    });
    t.teardown(() => this.close());
  }

  /** Returns the echoed frame, or the reason for the failure. */
  async send(frame: Buffer): Promise<Buffer | string> {
    this.#call.write(frame);
    const back = new Promise<Buffer>((resolve) => this.#call.once('data', resolve));
    return Promise.race([back, this.broken]);
  }

  close(): void {
    this.#client.close();
  }
}

const plaintext = credentials.createInsecure();
const trusting = (): ChannelCredentials => credentials.createSsl(Buffer.from(authority.cert));
const frame = Buffer.from('frame');

async function presented(port: number, options: ConnectionOptions = {}): Promise<PeerCertificate> {
  const socket = connectTls({
    host: 'localhost',
    port,
    ca: authority.cert,
    ALPNProtocols: ['h2'],
    ...options,
  });
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.once('secureConnect', () => {
      const certificate = socket.getPeerCertificate();
      socket.destroy();
      resolve(certificate);
    });
  });
}

async function until(
  t: ExecutionContext,
  what: string,
  done: () => boolean | Promise<boolean>,
): Promise<void> {
  const end = performance.now() + 10_000;
  while (!(await done())) {
    if (performance.now() > end) return t.fail(`not in time: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

test('one port speaks plaintext and TLS, large frames included', async (t) => {
  const { port } = await listen(t);
  const large = Buffer.alloc(5 << 20, 'x');
  for (const creds of [plaintext, trusting()]) {
    const stream = new Echo(t, port, creds);
    t.deepEqual(await stream.send(frame), frame);
    const back = await stream.send(large);
    t.true(Buffer.isBuffer(back) && back.equals(large));
  }
});

test('a port that requires TLS closes plaintext connections', async (t) => {
  const { port } = await listen(t, { required: true });
  t.regex(String(await new Echo(t, port, plaintext).send(frame)), /UNAVAILABLE/);
  t.deepEqual(await new Echo(t, port, trusting()).send(frame), frame);
});

test('a rotated certificate is served to new connections, and open streams continue', async (t) => {
  const { port, dir, problems } = await listen(t);
  const [secure, plain] = [new Echo(t, port, trusting()), new Echo(t, port, plaintext)];
  t.deepEqual(await secure.send(frame), frame);
  t.deepEqual(await plain.send(frame), frame);
  t.is((await presented(port)).subject.CN, 'first');
  writeIdentity(dir, 'server', authority.issue('second'), authority);
  await until(t, 'rotation', async () => (await presented(port)).subject.CN === 'second');
  t.true(problems.includes('changed'));
  t.deepEqual(await secure.send(frame), frame);
  t.deepEqual(await plain.send(frame), frame);
});

test('a certificate without its key is reported once, and the old one stays in use', async (t) => {
  const { port, paths, problems } = await listen(t);
  const next = authority.issue('second');
  replaceFile(paths.certFile, next.cert);
  await until(t, 'report', () => problems.length > 0);
  t.regex(problems[0] ?? '', /key/);
  t.is((await presented(port)).subject.CN, 'first');
  replaceFile(paths.keyFile, next.key);
  await until(t, 'rotation', async () => (await presented(port)).subject.CN === 'second');
  t.deepEqual(problems.slice(1), ['changed']);
});

test('missing or mismatched files are refused at startup, by name', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-tls-'));
  const paths = writeIdentity(dir, 'server', authority.issue('first'), authority);
  const refuses = async (wrong: TlsPaths): Promise<void> => {
    const error = await t.throwsAsync(TlsFiles.open({ paths: wrong }), { instanceOf: FlotillaError });
    t.is(error.code, 'CONFIG_INVALID');
    t.true(error.message.includes(wrong.keyFile ?? ''));
  };
  await refuses({ ...paths, keyFile: join(dir, 'missing.key') });
  replaceFile(paths.keyFile, authority.issue('other').key);
  await refuses(paths);
});

test('with client certificates, only callers signed by the trusted authority can connect', async (t) => {
  const { port, dir } = await listen(t, { required: true, clientCertificates: true });
  const refused = /UNAVAILABLE|ECONNRESET|socket/;
  t.regex(String(await new Echo(t, port, trusting()).send(frame)), refused);
  const stranger = testAuthority('test authority').issue('stranger');
  const untrustedCredentials = credentials.createSsl(
    Buffer.from(authority.cert),
    Buffer.from(stranger.key),
    Buffer.from(stranger.cert),
  );
  t.regex(String(await new Echo(t, port, untrustedCredentials).send(frame)), refused);
  const { files } = await open(t, writeIdentity(dir, 'peer', authority.issue('peer'), authority));
  t.deepEqual(await new Echo(t, port, files.channelCredentials()).send(frame), frame);
});

test('a caller uses its rotated certificate for the next connection of the same credentials', async (t) => {
  const { port, dir, problems } = await listen(t, { required: true, clientCertificates: true });
  const peer = await open(t, writeIdentity(dir, 'peer', authority.issue('peer'), authority));
  const creds = peer.files.channelCredentials();
  const before = new Echo(t, port, creds);
  t.deepEqual(await before.send(frame), frame);
  // The server now trusts another authority, and the caller gets a certificate from it.
  const other = testAuthority('next authority');
  writeIdentity(dir, 'server', other.issue('server'), other);
  await until(t, 'trust', () => problems.includes('changed'));
  writeIdentity(dir, 'peer', other.issue('peer'), other);
  await until(t, 'rotation', () => peer.problems.includes('changed'));
  await until(t, 'a connection', async () => Buffer.isBuffer(await new Echo(t, port, creds).send(frame)));
  t.deepEqual(await before.send(frame), frame);
});

test('closing ends TLS streams and connections that have sent nothing', async (t) => {
  const { port, server } = await listen(t);
  const stream = new Echo(t, port, trusting());
  t.deepEqual(await stream.send(frame), frame);
  const silent: Socket = connect(port, 'localhost');
  await new Promise((resolve) => silent.once('connect', resolve));
  silent.on('error', () => undefined);
  const ended = new Promise((resolve) => silent.once('close', () => resolve('ended')));
  // Once a later connection is served, the server has accepted this one.
  t.deepEqual(await new Echo(t, port, plaintext).send(frame), frame);
  await server.close(0);
  t.regex(await stream.broken, /UNAVAILABLE|CANCELLED|INTERNAL/);
  const late = new Promise((resolve) =>
    setTimeout(resolve, 5000, 'only its own deadline would end it').unref(),
  );
  t.is(await Promise.race([ended, late]), 'ended');
});

test('a certificate is checked against the IP address that was dialed', async (t) => {
  const { port, paths } = await listen(t, { required: true });
  const { files } = await open(t, paths);
  const faultAt = async (address: string): Promise<string | undefined> => {
    const client = openClient(address, files.channelCredentials());
    return connectionProblem(client, Date.now() + 20_000).finally(() => client.close());
  };
  t.is(await faultAt(`127.0.0.1:${port}`), undefined);
  // The same socket under an address that the certificate does not list.
  t.regex((await faultAt(`[::ffff:7f00:1]:${port}`)) ?? '', /TLS handshake failed: .*is not in the cert/);
});

test('an expired certificate is not loaded, and a future one is loaded once it becomes valid', async (t) => {
  const { port, dir, problems } = await listen(t);
  writeIdentity(dir, 'server', authority.issue('expired', [-2, -1]), authority);
  await until(t, 'report', () => problems.some((problem) => problem.includes('server.crt expired on')));
  t.is((await presented(port)).subject.CN, 'first');
  const early = authority.issue('early', [2 / 86_400, 1]);
  writeIdentity(dir, 'server', early, authority);
  // OpenSSL reads a coarser clock than Date.now(), so it may reject a certificate in its first milliseconds.
  const unverified = { rejectUnauthorized: false };
  await until(t, 'rotation', async () => (await presented(port, unverified)).subject.CN === 'early');
  t.true(Date.now() >= Date.parse(new X509Certificate(early.cert).validFrom), 'loaded before it was valid');
});

test('a port in use is named in the error, with TLS too', async (t) => {
  const { port, paths } = await listen(t);
  const { files } = await open(t, paths);
  const tls = { files, required: false, clientCertificates: false };
  const error = await t.throwsAsync(GrpcServer.listen(`localhost:${port}`, [], { tls }), {
    instanceOf: FlotillaError,
  });
  t.is(error.code, 'PORT_IN_USE');
});

test('an intermediate CA is a trust anchor that excludes its siblings, also after a reload', async (t) => {
  const [brokers, laptops] = [authority.intermediate('brokers'), authority.intermediate('laptops')];
  const expired = authority.intermediate('expired', [-9, -1]);
  const { port, paths, problems } = await listen(t, { clientCertificates: true, issuer: brokers });
  const connects = async (
    issuer: TestAuthority,
    { ca = brokers.cert, chain = issuer.cert + authority.cert } = {},
  ): Promise<boolean> => {
    const { cert, key } = issuer.issue('client', [-1, 1]);
    return Buffer.isBuffer(
      await new Echo(t, port, tlsCredentials({ ca, cert: cert + chain, key })).send(frame),
    );
  };
  t.true(await connects(brokers));
  t.false(await connects(laptops));
  t.false(await connects(authority, { chain: '' }));
  t.false(await connects(brokers, { ca: laptops.cert }));

  replaceFile(paths.caFile, laptops.cert + expired.cert);
  await eventually(30_000, () => problems.includes('changed'), 'the CA file is reloaded');
  t.true(await connects(laptops));
  t.true(await connects(laptops, { chain: '' }));
  t.false(await connects(brokers));
  t.false(await connects(expired));
});
