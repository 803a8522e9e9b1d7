import type { Values, namesrvKeys } from './keys.ts';

type Keys =
  | 'auth.enabled'
  | 'auth.adminFile'
  | 'tls.required'
  | 'tls.caFile'
  | 'auth.certificates.caFile'
  | 'peerTls.caFile';

/** Yields warnings about settings that are valid but probably not what the operator intended. */
export function* securityWarnings(values: Pick<Values<typeof namesrvKeys>, Keys>): Generator<string> {
  if (!values['auth.enabled'] && values['auth.adminFile'] !== undefined)
    yield 'auth.adminFile is set, but auth.enabled is not: this process serves every client without authentication';
  if (values['tls.required'] && values['tls.caFile'] === undefined)
    yield 'tls.required is set, but tls.caFile is not: this process cannot connect to NameServers or brokers that require TLS';
  if (
    values['peerTls.caFile'] !== undefined &&
    values['peerTls.caFile'] === values['auth.certificates.caFile']
  )
    yield 'auth.certificates.caFile and peerTls.caFile are the same file: every client certificate also grants cluster membership';
}
