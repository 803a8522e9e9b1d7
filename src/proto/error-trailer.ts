import type { ServiceError } from '@grpc/grpc-js';
import { isErrorCode, type ErrorCode } from '../errors/codes.ts';

/** The name of the gRPC trailer in which a failed call carries its Flotilla error code. */
export const errorCodeTrailer = 'flotilla-code';

/** Returns the Flotilla error code of a gRPC error, or undefined for a transport error. */
export function errorCodeOf(error: Pick<ServiceError, 'metadata'>): ErrorCode | undefined {
  const [code] = error.metadata.get(errorCodeTrailer);
  return typeof code === 'string' && isErrorCode(code) ? code : undefined;
}
