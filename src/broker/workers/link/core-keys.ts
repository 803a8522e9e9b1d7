import type { IssuerSettings } from '../../../config/identity-keys.ts';
import type { KeyTexts, TlsRole } from '../../../gateway/access/key-material.ts';
import type { Issuer } from '../../../gateway/access/subjects/issuer.ts';
import type { SigningKey } from '../../../gateway/access/subjects/signing-keys.ts';
import type { IssuerStatus } from '../../../model/diagnostics.ts';
import type { TlsMaterial } from '../../../net/tls-material.ts';

export interface IssuerState {
  readonly settings: IssuerSettings;
  readonly status: IssuerStatus;
  readonly keys: readonly (Omit<SigningKey, 'publicKey'> & { readonly pem: string | Buffer })[];
  readonly absentIds: Issuer['absentIds'];
}

/** A copy of the core's keys and certificates. A worker never reads their files, which may have changed or become invalid. */
export interface CoreKeys {
  readonly texts: KeyTexts | undefined;
  readonly tls: readonly (readonly [TlsRole, TlsMaterial])[];
  readonly issuers: readonly IssuerState[];
}
