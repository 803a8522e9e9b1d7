import { FlotillaError } from '../../errors/flotilla-error.ts';
import { addressProblem } from '../../net/address.ts';
import type { Dialer } from '../../net/dialer.ts';
import { TlsCredentials } from '../../net/tls-credentials.ts';

/**
 * Returns the transport that the environment selects.
 * @throws FlotillaError INVALID_ARGUMENT
 */
export function defaultTransport(): 'auto' | 'grpc' {
  // oxlint-disable-next-line node/no-process-env -- the default of an option of `connect`
  const value = process.env['FLOTILLA_TRANSPORT'] ?? '';
  if (value === '' || value === 'auto') return 'auto';
  if (value === 'grpc') return value;
  throw new FlotillaError('INVALID_ARGUMENT', `FLOTILLA_TRANSPORT is "${value}"; set it to auto or grpc`);
}

/** Only grpc-js can resolve targets such as `dns:///flotilla:9876`, or use its own TLS credentials. */
export function mayUseLanes(
  address: string,
  { credentials, transport = defaultTransport() }: Dialer,
): boolean {
  const canDial = credentials instanceof TlsCredentials || !credentials._isSecure();
  return transport === 'auto' && canDial && addressProblem(address) === undefined;
}
