import { rawMethod } from '../frame.ts';

/**
 * The streaming gRPC method defined in proto/flotilla/v1/consume.proto. It exchanges raw bytes, which a custom codec parses, so
 * that the delivered messages pass through the server without being decoded.
 */
export const consumeMethod = rawMethod('/flotilla.v1.Consume/Stream', {
  requestStream: true,
  responseStream: true,
});

const offsetPart = 3;

/** Derives a receipt handle from the handle of an earlier message in the same delivery. `by` is the difference in queue offsets. */
export function laterHandle(handle: string, by: number): string {
  if (by === 0) return handle;
  const parts = handle.split('.');
  parts[offsetPart] = (Number.parseInt(parts[offsetPart] ?? '', 36) + by).toString(36);
  return parts.join('.');
}
