import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { credentials, Client, Metadata, type ClientDuplexStream } from '@grpc/grpc-js';
import { noAuthentication, type Authenticator } from '../../src/gateway/access/authenticator.ts';
import { SecretBox } from '../../src/gateway/access/secret-box.ts';
import { createAdminService } from '../../src/fronts/native/admin/admin.ts';
import type { BusySample } from '../../src/gateway/clients/busy-clients.ts';
import { createConsumeService } from '../../src/fronts/native/consume/consume.ts';
import { createRequestService } from '../../src/fronts/native/request/request.ts';
import { createReadService } from '../../src/fronts/native/read/read.ts';
import { createProduceService } from '../../src/fronts/native/produce/produce.ts';
import type { ClientPort } from '../../src/fronts/client-port.ts';
import { createMessagingService } from '../../src/fronts/rocketmq5/messaging-service.ts';
import { Gateway, type GatewayStats } from '../../src/gateway/gateway.ts';
import type { MemberMode } from '../../src/model/members.ts';
import { Refusals } from '../../src/metrics/refusals.ts';
import type { Message__Output } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import type { ReceiveMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/ReceiveMessageRequest.ts';
import type { ReceiveMessageResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/ReceiveMessageResponse.ts';
import type { AckMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/AckMessageRequest.ts';
import type { AckMessageResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/AckMessageResponse.ts';
import type { ChangeInvisibleDurationRequest } from '../../src/proto/gen/apache/rocketmq/v2/ChangeInvisibleDurationRequest.ts';
import type { ChangeInvisibleDurationResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/ChangeInvisibleDurationResponse.ts';
import type { EndTransactionRequest } from '../../src/proto/gen/apache/rocketmq/v2/EndTransactionRequest.ts';
import type { EndTransactionResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/EndTransactionResponse.ts';
import type { ForwardMessageToDeadLetterQueueRequest } from '../../src/proto/gen/apache/rocketmq/v2/ForwardMessageToDeadLetterQueueRequest.ts';
import type { ForwardMessageToDeadLetterQueueResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/ForwardMessageToDeadLetterQueueResponse.ts';
import type { HeartbeatRequest } from '../../src/proto/gen/apache/rocketmq/v2/HeartbeatRequest.ts';
import type { HeartbeatResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/HeartbeatResponse.ts';
import type { NotifyClientTerminationRequest } from '../../src/proto/gen/apache/rocketmq/v2/NotifyClientTerminationRequest.ts';
import type { NotifyClientTerminationResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/NotifyClientTerminationResponse.ts';
import type { QueryAssignmentRequest } from '../../src/proto/gen/apache/rocketmq/v2/QueryAssignmentRequest.ts';
import type { QueryAssignmentResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/QueryAssignmentResponse.ts';
import type { QueryRouteRequest } from '../../src/proto/gen/apache/rocketmq/v2/QueryRouteRequest.ts';
import type { QueryRouteResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/QueryRouteResponse.ts';
import type { RecallMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/RecallMessageRequest.ts';
import type { RecallMessageResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/RecallMessageResponse.ts';
import type { SendMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/SendMessageRequest.ts';
import type { SendMessageResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/SendMessageResponse.ts';
import type {
  TelemetryCommand,
  TelemetryCommand__Output,
} from '../../src/proto/gen/apache/rocketmq/v2/TelemetryCommand.ts';
import type { Clock } from '../../src/runtime/clock.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { methodOf } from '../support/raw/client.ts';
import { serveGrpc, type GrpcPortOptions } from '../support/serve-grpc.ts';
import type { ClientLimits } from '../../src/gateway/clients/clients.ts';

/** Seals the secrets of test users. */
export const testSecrets = SecretBox.parse('7e'.repeat(32), 'test');

/** A gateway on a free port over a cluster in memory, and a raw client of it. */
export interface TestGateway extends AsyncDisposable {
  readonly backend: FakeBackend;
  readonly server: ClientPort;
  readonly client: Client;
  readonly address: string;
  /** What the gateway logged as unexpected. */
  readonly errors: object[];
  readonly refusals: Refusals;
  readonly busyClients: () => BusySample;
  /** The mode that an operator has set for the broker. */
  mode: MemberMode;
  readonly core: Gateway;
  /** The gateway resources that clients currently hold. */
  stats(): GatewayStats;
}

export async function startGateway(
  options: ClientLimits & {
    readonly clock?: Clock;
    readonly delayMsMax?: () => number;
    readonly hasTls?: boolean;
  } = {},
  authenticatorOf: (backend: FakeBackend) => Authenticator = () => noAuthentication,
  {
    backend = new FakeBackend([], options.clock),
    selfName = 'broker-0',
    ...port
  }: Pick<GrpcPortOptions, 'tls' | 'keepalive' | 'rpcTimes'> & {
    readonly backend?: FakeBackend;
    /** @default the leader's name */
    readonly selfName?: string;
  } = {},
): Promise<TestGateway> {
  const authenticator = authenticatorOf(backend);
  const errors: object[] = [];
  const refusals = new Refusals();
  const logger = {
    warn: (): void => undefined,
    error: (fields: object): void => {
      errors.push(fields);
    },
  };
  const core = new Gateway({
    ...options,
    backend,
    authenticator,
    logger,
    refusals,
    mode: () => gateway.mode,
    local: { secrets: testSecrets },
  });
  const server = await serveGrpc({
    address: '127.0.0.1:0',
    ...port,
    gateway: core,
    services: [
      createMessagingService(core, options.hasTls),
      createProduceService(core),
      createConsumeService(core, selfName),
      createReadService(core, selfName),
      createRequestService(core),
      createAdminService(core),
    ],
  });
  const address = `127.0.0.1:${server.port}`;
  backend.brokers = [{ name: 'broker-0', address, live: true }];
  const client = new Client(address, credentials.createInsecure(), {
    'grpc.max_receive_message_length': -1,
  });
  const gateway: TestGateway = {
    backend,
    server,
    client,
    address,
    errors,
    refusals,
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- this is the result of that call
    busyClients: () => core.siblings.handle('busyClients', []) as BusySample,
    mode: 'open',
    core,
    stats: () => core.stats(),
    async [Symbol.asyncDispose]() {
      client.close();
      await server.close({ graceMs: 200 });
    },
  };
  return gateway;
}

/** Request headers of a well-behaved client; entries override. */
export function headers(entries: Record<string, string> = {}): Metadata {
  const metadata = new Metadata();
  const all = { 'x-mq-client-id': 'client-1', 'x-mq-language': 'JAVA', ...entries };
  for (const [name, value] of Object.entries(all)) if (value !== '') metadata.set(name, value);
  return metadata;
}

interface Rpcs {
  QueryRoute: [QueryRouteRequest, QueryRouteResponse__Output];
  QueryAssignment: [QueryAssignmentRequest, QueryAssignmentResponse__Output];
  Heartbeat: [HeartbeatRequest, HeartbeatResponse__Output];
  NotifyClientTermination: [NotifyClientTerminationRequest, NotifyClientTerminationResponse__Output];
  SendMessage: [SendMessageRequest, SendMessageResponse__Output];
  AckMessage: [AckMessageRequest, AckMessageResponse__Output];
  ChangeInvisibleDuration: [ChangeInvisibleDurationRequest, ChangeInvisibleDurationResponse__Output];
  EndTransaction: [EndTransactionRequest, EndTransactionResponse__Output];
  RecallMessage: [RecallMessageRequest, RecallMessageResponse__Output];
  ForwardMessageToDeadLetterQueue: [
    ForwardMessageToDeadLetterQueueRequest,
    ForwardMessageToDeadLetterQueueResponse__Output,
  ];
  GetOffset: [object, unknown];
  QueryOffset: [object, unknown];
  UpdateOffset: [object, unknown];
  SyncLiteSubscription: [object, unknown];
}
/** Long enough that only a hanging call exceeds it, even on a slow machine. */
const timeoutMs = 60_000;

export interface CallOptions {
  readonly metadata?: Metadata;
  readonly deadlineMs?: number;
}

/** Calls a unary RPC; rejects with the gRPC error, if any. */
export function call<K extends keyof Rpcs>(
  gateway: Pick<TestGateway, 'client'>,
  rpc: K,
  request: Rpcs[K][0],
  options: CallOptions = {},
): Promise<Rpcs[K][1]> {
  const method = methodOf<Rpcs[K][0], Rpcs[K][1]>(rpc);
  return new Promise((resolve, reject) => {
    gateway.client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      options.metadata ?? headers(),
      { deadline: Date.now() + (options.deadlineMs ?? timeoutMs) },
      (error, response) => {
        if (error !== null || response === undefined) reject(error ?? new Error('no response'));
        else resolve(response);
      },
    );
  });
}

/** Reads one response and then stops. Until the first read, grpc-js buffers everything. */
export function stopReading(stream: Readable): void {
  stream.once('data', () => stream.pause());
}

/** Starts receives on a separate connection and never reads their responses. */
export function receiveUnread(
  gateway: TestGateway,
  request: ReceiveMessageRequest,
  count: number,
): Disposable {
  const client = new Client(gateway.address, credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.max_receive_message_length': -1,
  });
  const method = methodOf<ReceiveMessageRequest, ReceiveMessageResponse__Output>('ReceiveMessage');
  const { path, requestSerialize, responseDeserialize } = method;
  const streams = Array.from({ length: count }, (_, i) => {
    const stream = client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      headers({ 'x-mq-client-id': `lazy-${i}` }),
    );
    stopReading(stream);
    stream.on('error', () => undefined);
    return stream;
  });
  const dispose = (): void => {
    for (const stream of streams) stream.cancel();
    client.close();
  };
  return { [Symbol.dispose]: dispose };
}

/** All frames of a receive. */
export async function receive(
  gateway: TestGateway,
  request: ReceiveMessageRequest,
  options: CallOptions = {},
): Promise<ReceiveMessageResponse__Output[]> {
  const method = methodOf<ReceiveMessageRequest, ReceiveMessageResponse__Output>('ReceiveMessage');
  const stream = gateway.client.makeServerStreamRequest(
    method.path,
    method.requestSerialize,
    method.responseDeserialize,
    request,
    options.metadata ?? headers(),
    { deadline: Date.now() + (options.deadlineMs ?? timeoutMs) },
  );
  const frames: ReceiveMessageResponse__Output[] = [];
  stream.on('data', (frame: ReceiveMessageResponse__Output) => frames.push(frame));
  await finished(stream);
  return frames;
}

export function messagesOf(frames: readonly ReceiveMessageResponse__Output[]): Message__Output[] {
  return frames.flatMap((frame) => (frame.message ? [frame.message] : []));
}

export function openTelemetry(
  gateway: TestGateway,
  metadata: Metadata = headers(),
): ClientDuplexStream<TelemetryCommand, TelemetryCommand__Output> {
  const method = methodOf<TelemetryCommand, TelemetryCommand__Output>('Telemetry');
  return gateway.client.makeBidiStreamRequest(
    method.path,
    method.requestSerialize,
    method.responseDeserialize,
    metadata,
  );
}
