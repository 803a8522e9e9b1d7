// grpc-js has no options for the two buffers that this file bounds, so it changes private fields if they exist.
import type { ServerInterceptingCall, ServerInterceptor } from '@grpc/grpc-js';
import { memoryBudget } from '../../net/memory/budget.ts';

let lastJob: Promise<unknown> = Promise.resolve();

/** Decompresses one request at a time, because each can expand to the maximum size, however small it is. */
export const decompressInTurn: ServerInterceptor = (_method, call) => {
  const decompress: unknown = Reflect.get(call, 'decompressMessage');
  if (typeof decompress === 'function' && Reflect.get(call, 'incomingEncoding') !== 'identity')
    Reflect.set(call, 'decompressMessage', (message: Buffer, encoding: string) => {
      const release = (): void => memoryBudget.add('sends', -message.length);
      memoryBudget.add('sends', message.length);
      const job = lastJob.then((): unknown => Reflect.apply(decompress, call, [message, encoding]));
      lastJob = job.then(release, release);
      return job;
    });
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- a wrapper that does nothing would cost every call
  return call as ServerInterceptingCall;
};

/** Keeps a paused call from reading ahead. It would otherwise buffer 16 more requests, whatever their size. */
export function disableReadAhead(call: object): void {
  const state: unknown = Reflect.get(call, '_readableState');
  if (typeof state === 'object' && state !== null) Reflect.set(state, 'highWaterMark', 0);
}
