import { withHeaders, type Dialer } from '../net/dialer.ts';

/**
 * The request header with the IP address for which the sender acts. The audit log records it next to the address of the
 * connection. Any client can set the header, so it grants nothing.
 */
export const forwardedForHeader = 'flotilla-forwarded-for';
/** The request header that has the value `dashboard` if a dashboard sent the call. */
export const viaHeader = 'flotilla-via';

/** Returns a dialer whose calls tell the audit log that a dashboard makes them for the browser at this IP address. */
export function viaDashboard(dialer: Dialer, browserAddress: string): Dialer {
  return withHeaders(dialer, () => ({ [viaHeader]: 'dashboard', [forwardedForHeader]: browserAddress }));
}
