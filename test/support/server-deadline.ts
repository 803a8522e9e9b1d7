import { mock } from 'node:test';
import { Server } from '@grpc/grpc-js';
import type { ExecutionContext } from 'ava';
import { Http2Call, type CallHead } from '../../src/net/http2-call.ts';

type WithDeadline = <T>(ms: number, request: () => Promise<T>) => Promise<T>;

/**
 * Returns a function that shows gRPC handlers a short deadline while the client keeps its long one. A server responds only shortly
 * before the deadline, so on a busy machine a client with a short timeout misses the response. Call this in a serial test, before
 * it starts its servers.
 */
export function serverDeadlines(t: ExecutionContext): WithDeadline {
  let getDeadline: (() => number) | undefined;
  const register = Reflect.get(Server.prototype, 'register');
  Server.prototype.register = function (this: Server, name, handler, ...rest) {
    const handle = (call: CallHead, respond?: unknown): void => {
      if (getDeadline !== undefined) call.getDeadline = getDeadline;
      Reflect.apply(handler, undefined, [call, respond]);
    };
    return Reflect.apply(register, this, [name, handle, ...rest]);
  };
  t.teardown(() => {
    Server.prototype.register = register;
  });
  return async (ms, request) => {
    getDeadline = () => Date.now() + ms;
    const replaced = mock.method(Http2Call.prototype, 'getDeadline', getDeadline);
    try {
      return await request();
    } finally {
      replaced.mock.restore();
      getDeadline = undefined;
    }
  };
}
