import { gzipSync } from 'node:zlib';
import { logVerbosity, setLogVerbosity, status } from '@grpc/grpc-js';
import test from 'ava';
import { message } from '../../support/messages.ts';
import { root, signedBy, startGuarded } from '../access/support.ts';
import { call, startGateway } from '../harness.ts';
import { faultOf } from './judge.ts';
import { grpcFrame, RawConnections, type RawResponse } from './raw-call.ts';
import { encode, rpcsOf, type Rpc } from './requests.ts';
import { seeds } from './seeds.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

const factor = Number(process.env['FUZZ_RUNS'] ?? 1);
test.before((t) => {
  t.log(`seed ${seed}`);
  // As in brokers and NameServers.
  setLogVerbosity(logVerbosity.NONE);
});

const rpcs = [
  ...rpcsOf('apache.rocketmq.v2.MessagingService'),
  ...rpcsOf('flotilla.v1.Admin'),
  ...rpcsOf('flotilla.v1.Produce'),
  ...rpcsOf('flotilla.v1.Consume'),
  ...rpcsOf('flotilla.v1.Read'),
  ...rpcsOf('flotilla.v1.Requests'),
];

const values = fc.oneof(
  fc.constantFrom(
    '',
    ' ',
    ',',
    'a, a',
    'é',
    'ns',
    '%',
    'a b',
    '|',
    '0',
    '-1',
    'JAVA',
    'HTTP',
    'x'.repeat(600),
  ),
  fc.stringMatching(/^[ -~]{0,30}$/),
);
const headers = fc
  .record(
    {
      'x-mq-client-id': values,
      'x-mq-language': values,
      'x-mq-client-version': values,
      'x-mq-namespace': values,
      'x-mq-date-time': values,
      'x-mq-request-id': fc.array(values, { minLength: 2, maxLength: 3 }),
      authorization: fc.oneof(values, fc.constant('MQv2-HMAC-SHA1 Credential=a, Signature=zz')),
      'x-odd-bin': fc.constantFrom('!!! not base64', '', 'AAAA,AAAA', '='),
      'grpc-timeout': fc.constantFrom('1n', '0m', '700m', '99999999u', '-1S', 'soon', '', '1', '99999999H'),
      'grpc-encoding': fc.constantFrom('gzip', 'deflate', 'br', 'identity', ''),
      'grpc-accept-encoding': values,
      'content-type': fc.constantFrom('application/grpc+json', 'application/grpc;x', 'text/plain', ''),
      'user-agent': values,
      'x-large': fc.constantFrom(1000, 60_000, 70_000, 200_000).map((chars) => 'x'.repeat(chars)),
    },
    { requiredKeys: [] },
  )
  .map((entries): Record<string, string | readonly string[]> => ({ ...entries }));

/** Whether the response comes from the gRPC transport, regardless of the RPC. */
function isTransports({ http, grpc, details, reset }: RawResponse): boolean {
  const text = decodeURIComponent(details);
  const own =
    grpc === status.INTERNAL && /^(Invalid grpc-timeout|Failed to decompress)/.test(text)
      ? true
      : grpc === status.UNIMPLEMENTED && /unsupported encoding|request message/.test(text);
  // 415: not gRPC. A stream with too large headers is reset, or refused as 431.
  return own || http === 415 || http === 431 || (http === undefined && reset !== 0);
}

for (const [title, start] of Object.entries({ 'an open port': startGateway, 'a guarded port': startGuarded }))
  test.serial(`${title} returns a typed response for any headers`, async (t) => {
    await using gateway = await start();
    gateway.backend.addTopic('orders');
    using connections = new RawConnections(gateway.address);
    const kinds = new Set<number | undefined>();
    await fc.assert(
      fc.asyncProperty(fc.constantFrom(...rpcs), headers, fc.boolean(), async (rpc, sent, packed) => {
        const bytes = encode(rpc.request, seeds[rpc.name] ?? {});
        const data = [packed ? grpcFrame(gzipSync(bytes), { flag: 1 }) : grpcFrame(bytes)];
        const given = { 'grpc-timeout': '700m', ...sent };
        const response = await connections.call({ path: rpc.path, headers: given, data });
        kinds.add(response.grpc);
        const isUnsigned = title === 'a guarded port' && response.grpc === status.UNAUTHENTICATED;
        if (isUnsigned || isTransports(response)) return;
        const fault = faultOf(rpc, response) ?? (gateway.errors.length > 0 ? 'unforeseen' : undefined);
        if (fault !== undefined) throw new Error(`${rpc.name}: ${fault}`);
      }),
      { seed, numRuns: 300 * factor, includeErrorInReport: true },
    );
    t.true(kinds.has(status.OK) && kinds.has(status.INTERNAL) && kinds.has(undefined));
    gateway.backend.addTopic('orders');
    const metadata = title === 'a guarded port' ? signedBy(root) : undefined;
    const messages = [message('orders')];
    const result = await call(gateway, 'SendMessage', { messages }, metadata && { metadata });
    t.is(result.status?.code, 'OK');
  });

/** Exceeds the request size limit once it is decompressed. */
const bomb = gzipSync(Buffer.alloc(40 * 1024 * 1024));

const framings = fc.constantFrom<(bytes: Buffer) => Buffer[]>(
  () => [],
  (bytes) => [bytes],
  (bytes) => [grpcFrame(bytes).subarray(0, 3)],
  (bytes) => [grpcFrame(bytes, { length: bytes.length + 1 })],
  (bytes) => [grpcFrame(bytes, { length: 2 ** 32 - 1 })],
  (bytes) => [grpcFrame(bytes, { length: 0 })],
  (bytes) => [grpcFrame(bytes, { flag: 1 })],
  (bytes) => [grpcFrame(bytes, { flag: 255 })],
  (bytes) => [grpcFrame(bytes), grpcFrame(bytes)],
  (bytes) => [...grpcFrame(bytes)].map((byte) => Buffer.from([byte])),
  () => [grpcFrame(bomb, { flag: 1 })],
);

test.serial('any sequence of request frames gets a typed response', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  using connections = new RawConnections(gateway.address);
  const paths: fc.Arbitrary<Rpc> = fc.constantFrom(...rpcs);
  await fc.assert(
    fc.asyncProperty(
      paths,
      framings,
      fc.constantFrom('gzip', 'identity', 'br'),
      async (rpc, frame, encoding) => {
        const data = frame(encode(rpc.request, seeds[rpc.name] ?? {}));
        const sent = { 'x-mq-client-id': 'fuzz', 'grpc-timeout': '700m', 'grpc-encoding': encoding };
        const response = await connections.call({ path: rpc.path, headers: sent, data });
        const fault = isTransports(response) ? undefined : faultOf(rpc, response);
        if (fault !== undefined) throw new Error(`${rpc.name}: ${fault}`);
      },
    ),
    { seed, numRuns: 100 * factor, includeErrorInReport: true },
  );
  gateway.backend.addTopic('orders');
  t.is((await call(gateway, 'SendMessage', { messages: [message('orders')] })).status?.code, 'OK');
});
