import type { SecureContextOptions, Server } from 'node:tls';
import { field } from './joined-messages.ts';

/**
 * Returns the client options that make every certificate in `ca` a trust anchor. By default, OpenSSL accepts only a chain that ends
 * at a root CA, and trusting that root admits all its intermediate CAs.
 */
export function trustAnchors(ca: SecureContextOptions['ca']): SecureContextOptions {
  return ca === undefined ? {} : { ca, allowPartialTrustChain: true };
}

/**
 * Replaces a server's TLS context, and makes every certificate in `options.ca` a trust anchor. `tls.Server` ignores the option
 * `allowPartialTrustChain` (Node.js 20 to 26), so this function sets the flag on the native context. If a runtime lacks that
 * method, the server trusts only chains that end at a listed root CA.
 */
export function setServerContext(server: Server, options: SecureContextOptions): void {
  server.setSecureContext(options);
  const context = field(field(server, '_sharedCreds'), 'context');
  const allowPartialChain = field(context, 'setAllowPartialTrustChain');
  if (options.ca !== undefined && typeof allowPartialChain === 'function') allowPartialChain.call(context);
}
