/**
 * `flotilla.v1.AdminRelay` has the methods and messages of `flotilla.v1.Admin`, but the server passes each call on to one broker.
 * It is a separate service, so that an older server refuses a relayed call instead of executing the call itself.
 */
const service = '/flotilla.v1.AdminRelay/';

/** The request header that names the target broker by its client address, exactly as the cluster status reports the address. */
export const relayTargetHeader = 'flotilla-relay-to';

/** Returns the gRPC path under which a server relays the Admin method that has the path `adminPath`. */
export function relayPath(adminPath: string): string {
  return service + adminPath.slice(adminPath.lastIndexOf('/') + 1);
}
