import { isLoopback } from '../net/address.ts';
import type { Values, namesrvKeys } from './keys.ts';

type Keys = 'listen' | Extract<keyof typeof namesrvKeys, `${'auth' | 'tls' | 'peerTls'}.${string}`>;
type SecurityValues = Pick<Values<typeof namesrvKeys>, Keys>;

/** Yields warnings about settings that are valid but probably not what the operator intended. */
export function* securityWarnings(values: SecurityValues): Generator<string> {
  if (!values['auth.enabled'] && values['auth.adminFile'] !== undefined)
    yield 'auth.adminFile is set, but auth.enabled is not: this process serves every client without authentication';
  if (values['tls.required'] && values['tls.caFile'] === undefined)
    yield 'tls.required is set, but tls.caFile is not: this process cannot connect to NameServers or brokers that require TLS';
  if (
    values['peerTls.caFile'] !== undefined &&
    values['peerTls.caFile'] === values['auth.certificates.caFile']
  )
    yield 'auth.certificates.caFile and peerTls.caFile are the same file: every client certificate also grants cluster membership';
  if (forwardsInPlaintext(values))
    yield 'auth.oidc or auth.certificates is set, but tls.caFile is not: the dashboard and relayed commands call other machines in plaintext, where tokens and client certificates are refused; set tls.caFile';
}

function forwardsInPlaintext(values: SecurityValues): boolean {
  const hasSubjects = values['auth.oidc'].length > 0 || values['auth.certificates.caFile'] !== undefined;
  const isPlaintext = values['tls.caFile'] === undefined && !values['auth.allowPlaintextTokens'];
  return hasSubjects && isPlaintext && !isLoopback(values.listen);
}
