import type { OptionalProtocol } from '../../../src/net/optional-ports.ts';
import { amqp } from './amqp.ts';
import { classic } from './classic.ts';
import { grpc, native } from './grpc.ts';
import { mqtt } from './mqtt.ts';
import type { Protocol } from './protocol.ts';
import { stomp } from './stomp.ts';

export type ProtocolName = 'native' | 'grpc' | 'classic' | OptionalProtocol;

export const protocols: Readonly<Record<ProtocolName, Protocol>> = {
  native,
  grpc,
  classic,
  mqtt,
  amqp,
  stomp,
};
