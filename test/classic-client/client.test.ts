import test from 'ava';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { rawRequest } from '../../src/classic-client/request.ts';
import { getMaxOffset } from '../../src/classic-client/requests/consume.ts';
import { maxFrameBytes } from '../../src/proto/remoting/command.ts';
import { hasValidSignature } from '../../src/proto/remoting/signature.ts';
import { testAuthority } from '../../chaos/host/certificates.ts';
import { within } from '../support/wait.ts';
import { scriptedServer } from './scripted-server.ts';

const ping = rawRequest(1);
const maxOffset = getMaxOffset({ topic: 'T', queueId: 0 });
const notSent = { name: 'ClassicError', kind: 'not-sent', outcome: 'refused' };
const noResponse = { name: 'ClassicError', kind: 'no-response', outcome: 'unknown' };

test('responses are matched to requests in any order', async (t) => {
  const held: (() => void)[] = [];
  const { address } = await scriptedServer(t, ({ code }, reply) => {
    if (held.unshift(() => reply({ code })) === 3) for (const release of held) release();
  });
  using client = new ClassicClient();
  const responses = await Promise.all([1, 2, 3].map((code) => client.call(address, rawRequest(code))));
  t.deepEqual(
    responses.map(({ code }) => code),
    [1, 2, 3],
  );
});

test('a one-way request carries the configured header and signature', async (t) => {
  const { address, received } = await scriptedServer(t, () => undefined);
  const header = { encoding: 'binary', language: 'GO', version: 317 } as const;
  using client = new ClassicClient({ ...header, credentials: { accessKey: 'ak', secretKey: 'secret' } });
  await client.oneWay(address, rawRequest(15, { a: 1 }, Buffer.from('hi')));
  await within(10_000, () => received.length > 0, 'the request');
  t.like(received, [{ ...header, code: 15, isOneWay: true, fields: { a: '1', AccessKey: 'ak' } }]);
  t.true(received.every(({ fields, body }) => hasValidSignature(fields, body, 'secret')));
});

test('TLS verifies the server, and a failed handshake sends nothing', async (t) => {
  const authority = testAuthority();
  const { address, received } = await scriptedServer(t, (_, reply) => reply(), authority.issue('broker'));
  using trusting = new ClassicClient({ tls: { ca: authority.cert } });
  using distrusting = new ClassicClient({ tls: {} });
  t.like(await trusting.call(address, ping), { code: 0 });
  t.like(await t.throwsAsync(distrusting.call(address, ping)), notSent);
  t.is(received.length, 1);
});

test('a request that fails before it is written is never sent', async (t) => {
  const { address, received } = await scriptedServer(t, (_, reply) => reply());
  using client = new ClassicClient({ maxInFlight: 1 });
  const abort = new AbortController();
  const connecting = client.call(address, ping, abort);
  const overLimit = client.call(address, ping);
  abort.abort();
  const failures = await Promise.all(
    [connecting, overLimit, client.call(address, ping, abort), client.call('no port', ping)].map((call) =>
      t.throwsAsync(call),
    ),
  );
  failures.push(await t.throwsAsync(client.call(address, rawRequest(1, {}, Buffer.alloc(maxFrameBytes)))));
  await client.call(address, rawRequest(2));
  client.close();
  failures.push(await t.throwsAsync(client.call(address, ping)));
  for (const failure of failures) t.like(failure, notSent);
  t.deepEqual(
    received.map(({ code }) => code),
    [2],
  );
});

test('a written request without a valid response has an unknown outcome, and the client recovers', async (t) => {
  const abort = new AbortController();
  const { address } = await scriptedServer(t, ({ code }, reply, socket) => {
    if (code === 2) socket.end();
    else if (code === 3) socket.write('HTTP/1.1 400');
    else if (code === 4) abort.abort();
    else if (code !== 5) reply();
  });
  using client = new ClassicClient();
  const calls = [
    [rawRequest(2), {}, /closed/],
    [rawRequest(3), {}, /encoding/],
    [rawRequest(4), abort, /abort/],
    [rawRequest(5), { timeoutMs: 20 }, /20 ms/],
    [maxOffset, {}, /offset/],
  ] as const;
  for (const [request, options, message] of calls) {
    t.like(await t.throwsAsync(client.call<unknown>(address, request, options), { message }), noResponse);
    t.like(await client.call(address, ping), { code: 0 });
  }
});

test('a connection is replaced after two timeouts in succession', async (t) => {
  const sockets = new Set<unknown>();
  const { address } = await scriptedServer(t, ({ code }, reply, socket) => {
    sockets.add(socket);
    if (code === 1) reply();
  });
  using client = new ClassicClient();
  for (const timeouts of [0, 1, 1, 2]) {
    for (let count = 0; count < timeouts; count += 1)
      await t.throwsAsync(client.call(address, rawRequest(2), { timeoutMs: 20 }));
    await client.call(address, ping);
    t.is(sockets.size, timeouts === 2 ? 2 : 1);
  }
});

test('an error response is a refusal unless the server may have executed the request', async (t) => {
  const { address } = await scriptedServer(t, ({ fields }, reply) =>
    reply({ code: Number(fields['queueId']), remark: 'why' }),
  );
  using client = new ClassicClient();
  for (const [responseCode, outcome] of [
    [1, 'unknown'],
    [12, 'unknown'],
    [14, 'refused'],
  ] as const) {
    const error = await t.throwsAsync(
      client.call(address, getMaxOffset({ topic: 'T', queueId: responseCode })),
      { message: /why/ },
    );
    t.like(error, { kind: 'error-response', responseCode, outcome });
  }
});

test('requests from the server reach the handler and get a response unless they are one-way', async (t) => {
  const { address, received } = await scriptedServer(t, ({ isResponse }, reply) => {
    if (isResponse) return;
    for (const code of [40, 307, 221])
      reply({ code, opaque: code, isResponse: false, isOneWay: code === 40 });
    reply();
  });
  const seen: number[] = [];
  using client = new ClassicClient({
    onRequest({ code }) {
      seen.push(code);
      return code === 221 ? undefined : { code: 0, remark: 'running' };
    },
  });
  await client.call(address, ping);
  await within(10_000, () => received.length >= 3, 'the responses');
  t.deepEqual(seen, [40, 307, 221]);
  t.like(received.slice(1), [
    { isResponse: true, opaque: 307, code: 0, remark: 'running' },
    { isResponse: true, opaque: 221, code: 3 },
  ]);
});

test('the client fails over to the next NameServer and keeps using it', async (t) => {
  const broken = await scriptedServer(t, (_command, _reply, socket) => socket.destroy());
  const working = await scriptedServer(t, ({ code }, reply) => reply({ code: code === 1 ? 0 : 16 }));
  using client = new ClassicClient({ nameServers: [broken.address, working.address] });
  await client.callNameServer(ping);
  t.like(await t.throwsAsync(client.callNameServer(maxOffset)), { responseCode: 16 });
  t.deepEqual([broken.received.length, working.received.length], [1, 2]);
  using stranded = new ClassicClient({ nameServers: [broken.address] });
  t.like(
    await t.throwsAsync(stranded.callNameServer(ping), { message: new RegExp(broken.address) }),
    noResponse,
  );
});
