// Original file: proto/flotilla/v1/raft.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { Frame as _flotilla_v1_Frame, Frame__Output as _flotilla_v1_Frame__Output } from '../../flotilla/v1/Frame.ts';

/**
 * Lets a starting broker find out whether its broker group exists, and whether another broker runs on a copy of its disk.
 */
export interface LineageClient extends grpc.Client {
  /**
   * The request is empty. The response is the JSON object that src/broker/lineage/describe.ts defines.
   */
  Describe(argument: _flotilla_v1_Frame, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  Describe(argument: _flotilla_v1_Frame, metadata: grpc.Metadata, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  Describe(argument: _flotilla_v1_Frame, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  Describe(argument: _flotilla_v1_Frame, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  /**
   * The request is empty. The response is the JSON object that src/broker/lineage/describe.ts defines.
   */
  describe(argument: _flotilla_v1_Frame, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  describe(argument: _flotilla_v1_Frame, metadata: grpc.Metadata, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  describe(argument: _flotilla_v1_Frame, options: grpc.CallOptions, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  describe(argument: _flotilla_v1_Frame, callback: grpc.requestCallback<_flotilla_v1_Frame__Output>): grpc.ClientUnaryCall;
  
}

/**
 * Lets a starting broker find out whether its broker group exists, and whether another broker runs on a copy of its disk.
 */
export interface LineageHandlers extends grpc.UntypedServiceImplementation {
  /**
   * The request is empty. The response is the JSON object that src/broker/lineage/describe.ts defines.
   */
  Describe: grpc.handleUnaryCall<_flotilla_v1_Frame__Output, _flotilla_v1_Frame>;
  
}

export interface LineageDefinition extends grpc.ServiceDefinition {
  Describe: MethodDefinition<_flotilla_v1_Frame, _flotilla_v1_Frame, _flotilla_v1_Frame__Output, _flotilla_v1_Frame__Output>
}
