import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import { credentials } from '@grpc/grpc-js';
import { field } from '../../src/net/joined-messages.ts';
import { ClientLane } from '../../src/net/lane/client-lane.ts';

/** The transport on which this process runs a suite of stream tests. */
export const suite: { transport: 'grpc' | 'lane' } = { transport: 'grpc' };

/** Opens a plaintext lane and exposes its socket, so that a test can stop reading or write a part of a frame. */
export function dialLane(address: string): { lane: ClientLane; socket: Socket } {
  let socket: unknown;
  const note = (event: unknown): void => void (socket = field(event, 'socket'));
  subscribe('net.client.socket', note);
  const lane = new ClientLane(address, credentials.createInsecure());
  unsubscribe('net.client.socket', note);
  assert(socket instanceof Socket);
  return { lane, socket };
}
