import { rawMethod } from '../frame.ts';

/**
 * The streaming gRPC method defined in proto/flotilla/v1/consume.proto. The method exchanges raw bytes and uses a custom codec,
 * so that the server can deliver messages without decoding them.
 */
export const consumeMethod = rawMethod('/flotilla.v1.Consume/Stream', {
  requestStream: true,
  responseStream: true,
});

const offsetPart = 3;

/**
 * Derives a message's receipt handle from the handle of an earlier message that was delivered with it.
 * @param by the difference between the queue offsets of the two messages
 */
export function laterHandle(handle: string, by: number): string {
  if (by === 0) return handle;
  const parts = handle.split('.');
  parts[offsetPart] = (Number.parseInt(parts[offsetPart] ?? '', 36) + by).toString(36);
  return parts.join('.');
}
