// Original file: proto/flotilla/v1/consume.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { CommitRequest as _flotilla_v1_CommitRequest, CommitRequest__Output as _flotilla_v1_CommitRequest__Output } from '../../flotilla/v1/CommitRequest.ts';
import type { CommitResponse as _flotilla_v1_CommitResponse, CommitResponse__Output as _flotilla_v1_CommitResponse__Output } from '../../flotilla/v1/CommitResponse.ts';
import type { ConsumeRequest as _flotilla_v1_ConsumeRequest, ConsumeRequest__Output as _flotilla_v1_ConsumeRequest__Output } from '../../flotilla/v1/ConsumeRequest.ts';
import type { ConsumeResponse as _flotilla_v1_ConsumeResponse, ConsumeResponse__Output as _flotilla_v1_ConsumeResponse__Output } from '../../flotilla/v1/ConsumeResponse.ts';

/**
 * Batched consumption, served on the client port of every broker and NameServer.
 */
export interface ConsumeClient extends grpc.Client {
  /**
   * Acknowledges messages and sends others atomically, within one broker group that uses data format 6. It fails with
   * RECEIPT_INVALID if a lease has ended. After an unknown outcome, retry the same request. The retry succeeds if the first
   * attempt did; if it is refused, the outcome remains unknown.
   */
  Commit(argument: _flotilla_v1_CommitRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  Commit(argument: _flotilla_v1_CommitRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  Commit(argument: _flotilla_v1_CommitRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  Commit(argument: _flotilla_v1_CommitRequest, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Acknowledges messages and sends others atomically, within one broker group that uses data format 6. It fails with
   * RECEIPT_INVALID if a lease has ended. After an unknown outcome, retry the same request. The retry succeeds if the first
   * attempt did; if it is refused, the outcome remains unknown.
   */
  commit(argument: _flotilla_v1_CommitRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  commit(argument: _flotilla_v1_CommitRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  commit(argument: _flotilla_v1_CommitRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  commit(argument: _flotilla_v1_CommitRequest, callback: grpc.requestCallback<_flotilla_v1_CommitResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Streams the messages of one topic to a member of a consumer group. The client opens the stream, grants credit and settles
   * the messages that it receives. The server sends messages as long as there is credit.
   * 
   * Except on a shared lane, the server sends an empty response if it has sent nothing for 5 s, so a client that receives nothing for much longer should
   * consider the stream dead. A permanent failure ends the stream with an error as in flotilla.v1.Admin. The server waits
   * briefly for a new leader, and then fails with NO_LEADER, because another server may be able to reach it. If the client
   * half-closes the stream, the server sends the deliveries in flight and all pending responses, and then closes it.
   */
  Stream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_flotilla_v1_ConsumeRequest, _flotilla_v1_ConsumeResponse__Output>;
  Stream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_flotilla_v1_ConsumeRequest, _flotilla_v1_ConsumeResponse__Output>;
  /**
   * Streams the messages of one topic to a member of a consumer group. The client opens the stream, grants credit and settles
   * the messages that it receives. The server sends messages as long as there is credit.
   * 
   * Except on a shared lane, the server sends an empty response if it has sent nothing for 5 s, so a client that receives nothing for much longer should
   * consider the stream dead. A permanent failure ends the stream with an error as in flotilla.v1.Admin. The server waits
   * briefly for a new leader, and then fails with NO_LEADER, because another server may be able to reach it. If the client
   * half-closes the stream, the server sends the deliveries in flight and all pending responses, and then closes it.
   */
  stream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_flotilla_v1_ConsumeRequest, _flotilla_v1_ConsumeResponse__Output>;
  stream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_flotilla_v1_ConsumeRequest, _flotilla_v1_ConsumeResponse__Output>;
  
}

/**
 * Batched consumption, served on the client port of every broker and NameServer.
 */
export interface ConsumeHandlers extends grpc.UntypedServiceImplementation {
  /**
   * Acknowledges messages and sends others atomically, within one broker group that uses data format 6. It fails with
   * RECEIPT_INVALID if a lease has ended. After an unknown outcome, retry the same request. The retry succeeds if the first
   * attempt did; if it is refused, the outcome remains unknown.
   */
  Commit: grpc.handleUnaryCall<_flotilla_v1_CommitRequest__Output, _flotilla_v1_CommitResponse>;
  
  /**
   * Streams the messages of one topic to a member of a consumer group. The client opens the stream, grants credit and settles
   * the messages that it receives. The server sends messages as long as there is credit.
   * 
   * Except on a shared lane, the server sends an empty response if it has sent nothing for 5 s, so a client that receives nothing for much longer should
   * consider the stream dead. A permanent failure ends the stream with an error as in flotilla.v1.Admin. The server waits
   * briefly for a new leader, and then fails with NO_LEADER, because another server may be able to reach it. If the client
   * half-closes the stream, the server sends the deliveries in flight and all pending responses, and then closes it.
   */
  Stream: grpc.handleBidiStreamingCall<_flotilla_v1_ConsumeRequest__Output, _flotilla_v1_ConsumeResponse>;
  
}

export interface ConsumeDefinition extends grpc.ServiceDefinition {
  Commit: MethodDefinition<_flotilla_v1_CommitRequest, _flotilla_v1_CommitResponse, _flotilla_v1_CommitRequest__Output, _flotilla_v1_CommitResponse__Output>
  Stream: MethodDefinition<_flotilla_v1_ConsumeRequest, _flotilla_v1_ConsumeResponse, _flotilla_v1_ConsumeRequest__Output, _flotilla_v1_ConsumeResponse__Output>
}
