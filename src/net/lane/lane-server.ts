import type { Socket } from 'node:net';
import {
  Metadata,
  status,
  type MethodDefinition,
  type ServiceDefinition,
  type StatusObject,
  type UntypedHandleCall,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { assert } from '../../errors/flotilla-error.ts';
import type { ServerStream } from '../streams.ts';
import { hasLaneHeader, preface, withLaneHeader } from './frames.ts';
import type { LaneCall } from './server-call.ts';
import { idleSecondsMax, ServerLane, type LaneLimits, type LaneMethod } from './server-lane.ts';
import { sharedLanePath } from './shared-frames.ts';
import { SharedServerLane } from './shared-server-lane.ts';

export interface LaneService {
  readonly definition: ServiceDefinition;
  readonly implementation: UntypedServiceImplementation;
  /**
   * The names of the methods that are also served on lanes, where their handlers receive a `LaneCall`. Each must be a bidirectional
   * stream of buffers, or a unary method whose request deserializer never throws.
   */
  readonly lanes?: readonly string[];
}

const failing = (code: status, details: string): LaneMethod => ({
  isUnary: false,
  serve: (call) => call.finish({ code, details }),
});
const unimplemented = failing(status.UNIMPLEMENTED, 'this port does not serve the method on lanes');
const stopping = failing(status.UNAVAILABLE, 'the server is stopping');

/** Serves the lanes of one port with the handlers of its gRPC services. */
export class LaneServer {
  readonly #limits: LaneLimits;
  readonly #methods = new Map<string, LaneMethod>();
  readonly #undecided = new Set<Socket>();
  readonly #lanes = new Set<ServerLane>();
  #timer: NodeJS.Timeout | undefined;
  #onDrained: (() => void) | undefined;
  #isClosed = false;

  constructor(limits: LaneLimits) {
    this.#limits = limits;
  }

  /** Adds a service's lane methods. Returns its gRPC handlers, which now offer a lane to a client that asks for one. */
  register({ definition, implementation, lanes = [] }: LaneService): UntypedServiceImplementation {
    const handlers = { ...implementation };
    for (const name of lanes) {
      const [method, handle] = [definition[name], implementation[name]];
      assert(method !== undefined && handle !== undefined, 'a lane method needs a definition and a handler');
      const isUnary = !method.requestStream;
      const serve = (call: LaneCall): void =>
        isUnary ? serveUnary(call, method, handle) : void Reflect.apply(handle, undefined, [call]);
      this.#methods.set(method.path, { isUnary, serve });
      handlers[name] = (call: ServerStream, ...rest: unknown[]): void => {
        const wantsLane = hasLaneHeader(call.metadata);
        if (wantsLane) call.sendMetadata(withLaneHeader(new Metadata()));
        if (wantsLane && !isUnary) call.end();
        else Reflect.apply(handle, undefined, [call, ...rest]);
      };
    }
    return handlers;
  }

  /** Waits for a connection's first byte, and serves the connection if it is a lane. Otherwise, its bytes remain unread. */
  accept(socket: Socket, onDecided: (isLane: boolean) => void): void {
    if (this.#methods.size === 0) return onDecided(false);
    const drop = (): void => void socket.destroy();
    if (this.#isClosed || socket.destroyed) return drop();
    const timer = setTimeout(drop, idleSecondsMax * 1000);
    const decided = (): void => {
      clearTimeout(timer);
      this.#undecided.delete(socket);
      socket.off('readable', onReadable).off('close', decided).off('error', drop);
    };
    const onReadable = (): void => {
      const head: unknown = socket.read();
      if (!Buffer.isBuffer(head)) return;
      decided();
      socket.unshift(head);
      const isLane = head[0] === preface[0];
      if (isLane) this.#serve(socket);
      onDecided(isLane);
    };
    this.#undecided.add(socket);
    socket.on('readable', onReadable).on('close', decided).on('error', drop);
    onReadable();
  }

  /** Refuses new calls, lets calls in flight finish for `graceMs`, then closes the lanes. */
  async close(graceMs: number): Promise<void> {
    this.#isClosed = true;
    for (const socket of this.#undecided) socket.destroy();
    if (graceMs > 0 && this.#lanes.size > 0)
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, graceMs);
        this.#onDrained = (): void => resolve(clearTimeout(timer));
        for (const lane of this.#lanes) lane.drain();
      });
    for (const lane of this.#lanes) lane.destroy();
  }

  readonly #methodOf = (path: string): LaneMethod =>
    this.#isClosed ? stopping : (this.#methods.get(path) ?? unimplemented);

  readonly #share: LaneMethod = {
    isUnary: false,
    serve: (call) => new SharedServerLane(call, this.#methodOf).start(),
  };

  #serve(socket: Socket): void {
    const methodOf = (path: string): LaneMethod =>
      path === sharedLanePath ? this.#share : this.#methodOf(path);
    const lane = new ServerLane(socket, methodOf, this.#limits);
    if (this.#lanes.size === 0) this.#timer = setInterval(() => this.#tick(), 1000).unref();
    this.#lanes.add(lane);
    socket.once('close', () => {
      this.#lanes.delete(lane);
      if (this.#lanes.size > 0) return;
      clearInterval(this.#timer);
      this.#onDrained?.();
    });
    lane.start();
  }

  #tick(): void {
    for (const lane of this.#lanes) lane.tick();
  }
}

function serveUnary(
  call: LaneCall,
  method: MethodDefinition<unknown, unknown>,
  handle: UntypedHandleCall,
): void {
  const respond = (failure: Partial<StatusObject> | null, response?: unknown): void => {
    if (failure !== null) return call.finish(failure);
    call.write(method.responseSerialize(response));
    call.end();
  };
  call.once('data', (request: Buffer) => {
    call.request = method.requestDeserialize(request);
    Reflect.apply(handle, undefined, [call, respond]);
  });
}
