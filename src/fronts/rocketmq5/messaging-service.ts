import type { ServiceDefinition } from '@grpc/grpc-js';
import type { QueryAssignmentRequest__Output } from '../../proto/gen/apache/rocketmq/v2/QueryAssignmentRequest.ts';
import type { QueryRouteRequest__Output } from '../../proto/gen/apache/rocketmq/v2/QueryRouteRequest.ts';
import type {
  TelemetryCommand,
  TelemetryCommand__Output,
} from '../../proto/gen/apache/rocketmq/v2/TelemetryCommand.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { isUndecodable, passUndecodable } from '../../proto/decoding.ts';
import { loadService } from '../../proto/loader.ts';
import type { UnaryHandler } from '../../net/direct-server.ts';
import { ackMessage, changeInvisibleDuration } from './receive/ack.ts';
import { encodeAckResponse } from './receive/ack-response.ts';
import { FastConsumers } from './receive/fast-consumers.ts';
import {
  decodeAckRequest,
  decodeReceiveRequest,
  type AckRequest,
  type ReceiveRequest,
} from './receive/requests.ts';
import type { OwnAddresses } from '../front-host.ts';
import { SendBackpressure } from '../grpc/send-backpressure.ts';
import { SendQueue } from '../send-queue.ts';
import { AccessPoints } from './clients/access-points.ts';
import { heartbeat, notifyClientTermination } from './clients/clients.ts';
import { refuseLite } from './lite.ts';
import type { CallContext } from './context.ts';
import { forwardToDeadLetterQueue } from './receive/dead-letter.ts';
import { endTransaction } from './send/end-transaction.ts';
import { bidiStream, onGrpcJs, serverStream, unary } from './grpc-adapter.ts';
import { recallMessage } from './send/recall.ts';
import { emptyResponse, receiveMessage } from './receive/receive.ts';
import { queryAssignment, queryRoute } from './clients/route.ts';
import { emptyMessageIds, encodeSendResponse } from './send/send-response.ts';
import { sendMethod } from './send/send-method.ts';
import { sendMessage } from './send/send.ts';
import type { FrontService } from '../grpc/grpc-front.ts';
import { statusCode, StatusError, thrownStatus, codeInBody, type BodyStatus } from './status.ts';
import { afterKeyFetch, Rejected, type Gateway } from '../../gateway/api.ts';
import { authenticateCall } from '../grpc/authenticate.ts';
import { openTelemetry } from './clients/telemetry.ts';
import { admit, type ClientCall } from './client-call.ts';
import { throwIfRefused } from './outcomes.ts';

type Handler<Req, Res> = (request: Req, call: ClientCall) => Res | Promise<Res>;

const internalError: BodyStatus = { code: statusCode.INTERNAL_SERVER_ERROR, message: 'internal error' };
const undecodableRequest: BodyStatus = {
  code: statusCode.BAD_REQUEST,
  message: 'the request cannot be decoded',
};

/**
 * Serves `apache.rocketmq.v2.MessagingService` for the official RocketMQ 5 clients. Unsupported RPCs fail with gRPC UNIMPLEMENTED.
 * @param hasTls whether a certificate is configured, which affects the addresses in routes
 * @param addresses the addresses by which internal clients are recognized. If undefined, all clients count as internal
 */
export function createMessagingService(
  gateway: Gateway,
  hasTls = false,
  addresses?: OwnAddresses,
): FrontService {
  const routing = { hasTls, accessPoints: addresses && new AccessPoints(gateway.clock, addresses) };
  const fastConsumers = new FastConsumers(gateway.clock);
  const sendQueue = new SendQueue(gateway);
  const method = <Req, Res>(handle: Handler<Req, Res>): UnaryHandler<Req, Res | StatusOnly> =>
    unary(
      guarded<Req, Res | StatusOnly>(gateway, handle, (status) => ({ status })),
      gateway,
    );
  const refuseSend = (status: BodyStatus): Buffer =>
    encodeSendResponse(status, emptyMessageIds(0), undefined);
  const unaryMethods = {
    QueryRoute: method(
      alive((request: QueryRouteRequest__Output, call) => queryRoute(request, call, routing)),
    ),
    QueryAssignment: method(
      alive((request: QueryAssignmentRequest__Output, call) => queryAssignment(request, call, routing)),
    ),
    Heartbeat: method(alive(heartbeat)),
    NotifyClientTermination: method(notifyClientTermination),
    AckMessage: method(busy((request: AckRequest, call) => ackMessage(request, call, fastConsumers))),
    ChangeInvisibleDuration: method(busy(changeInvisibleDuration)),
    ForwardMessageToDeadLetterQueue: method(busy(forwardToDeadLetterQueue)),
    RecallMessage: method(busy(recallMessage)),
    EndTransaction: method(busy(endTransaction)),
    SyncLiteSubscription: method(refuseLite),
    SendMessage: unary(
      guarded(
        gateway,
        unlessClosed((request: Buffer, call) => sendMessage(request, call, sendQueue)),
        refuseSend,
      ),
      gateway,
    ),
  };
  const receive = serverStream(
    guarded(
      gateway,
      unlessClosed((request: ReceiveRequest, call) => receiveMessage(request, call, fastConsumers)),
      (status) => emptyResponse(gateway.clock, status),
    ),
    gateway,
  );
  const streams = {
    ReceiveMessage: onGrpcJs(receive),
    Telemetry: bidiStream<TelemetryCommand__Output, TelemetryCommand | Buffer>(
      (stream, context) => openTelemetry(gateway, stream, context),
      gateway,
    ),
  };
  return {
    definition: messagingDefinition(),
    implementation: { ...unaryMethods, ...streams },
    unary: unaryMethods,
    streaming: { ReceiveMessage: receive },
    lanes: ['NotifyClientTermination'],
    codeOf: codeInBody,
    untimed: ['SendMessage'],
    sendMethod,
    backpressure: new SendBackpressure(gateway, () => sendQueue.isBacklogged),
  };
}

/**
 * Wraps a handler to authenticate each call. Failures are reported in the response body, because clients treat a gRPC error as a
 * broken transport.
 */
function guarded<Req, Res>(
  gateway: Gateway,
  handle: Handler<Req, Res>,
  refuse: (status: BodyStatus) => Res,
): (request: Req, context: CallContext) => Promise<Res> {
  return async (request, context) => {
    if (isUndecodable(request)) return refuse(undecodableRequest);
    try {
      const caller = afterKeyFetch(() => authenticateCall(gateway, context, context));
      return await handle(request, admit(caller instanceof Promise ? await caller : caller, context));
    } catch (error) {
      if (error instanceof Rejected || error instanceof StatusError) return refuse(thrownStatus(error));
      gateway.onInternalError(error);
      return refuse(internalError);
    }
  };
}

/** Wraps a handler so that each request records that the client is alive. */
function alive<Req, Res>(handle: Handler<Req, Res>): Handler<Req, Res> {
  return (request, call) => {
    call.caller.clients.keepAlive(call.clientId);
    return handle(request, call);
  };
}

/**
 * Wraps a handler so that each request marks the client as actively using this broker (busy). When an operator drains the broker,
 * the drain waits until all busy clients have moved to another broker.
 */
function busy<Req, Res>(handle: Handler<Req, Res>): Handler<Req, Res> {
  return alive((request, call) => {
    call.caller.clients.markBusy(call.clientId);
    return handle(request, call);
  });
}

/**
 * Wraps a handler to refuse requests while an operator has set this broker's mode to `closed`. Only accepted requests mark the
 * client as busy on this broker, because a refused client retries on another broker.
 */
function unlessClosed<Req, Res>(handle: Handler<Req, Res>): Handler<Req, Res> {
  const serve = busy(handle);
  return (request, call) => {
    throwIfRefused(call.caller.clients.closedRefusal());
    return serve(request, call);
  };
}

interface StatusOnly {
  readonly status: BodyStatus;
}

/**
 * Returns the gRPC definition of MessagingService, with some serializers replaced for speed. Sends, deliveries and transaction
 * checks pass through as raw bytes, so that the messages in them are never decoded. Receives and acks use faster custom codecs,
 * because consumers send them for every batch.
 */
function messagingDefinition(): ServiceDefinition {
  const loaded = loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService');
  const { SendMessage, ReceiveMessage, AckMessage, Telemetry } = loaded;
  assert(SendMessage !== undefined && ReceiveMessage !== undefined, 'the schema has its RPCs');
  assert(AckMessage !== undefined && Telemetry !== undefined, 'the schema has its RPCs');
  const { responseSerialize } = Telemetry;
  return passUndecodable({
    ...loaded,
    SendMessage: { ...SendMessage, requestDeserialize: same, responseSerialize: same },
    ReceiveMessage: { ...ReceiveMessage, requestDeserialize: decodeReceiveRequest, responseSerialize: same },
    AckMessage: { ...AckMessage, requestDeserialize: decodeAckRequest, responseSerialize: encodeAckResponse },
    Telemetry: {
      ...Telemetry,
      responseSerialize: (command: unknown) =>
        Buffer.isBuffer(command) ? command : responseSerialize(command),
    },
  });
}

const same = (bytes: Buffer): Buffer => bytes;
