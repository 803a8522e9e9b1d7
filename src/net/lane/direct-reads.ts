import type { Socket } from 'node:net';

/** The `onread` option of a socket, which makes it read into the caller's buffers instead of allocating one for each read. */
export interface DirectReads {
  readonly buffer: () => Buffer;
  /** Returns false to stop reading. */
  readonly callback: (bytes: number, buffer: Uint8Array) => boolean;
}

/**
 * Applies `onread` to an accepted socket. Node.js offers that option only for sockets that it dials, so this function sets the private
 * fields behind it. If a version of Node.js lacks them, it returns false, and the socket keeps emitting `data`.
 */
export function readDirectly(socket: Socket, { buffer, callback }: DirectReads): boolean {
  const symbols = Object.getOwnPropertySymbols(socket);
  const [current, next, onRead] = ['kBuffer', 'kBufferGen', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  );
  const handle: unknown = Reflect.get(socket, '_handle');
  const use: unknown = typeof handle === 'object' && handle !== null && Reflect.get(handle, 'useUserBuffer');
  if (current === undefined || next === undefined || onRead === undefined || typeof use !== 'function')
    return false;
  const first = buffer();
  Object.assign(socket, { [current]: first, [next]: buffer, [onRead]: callback });
  Reflect.apply(use, handle, [first]);
  return true;
}
