// Original file: proto/flotilla/v1/admin.proto

import type { CertificateStatus as _flotilla_v1_CertificateStatus, CertificateStatus__Output as _flotilla_v1_CertificateStatus__Output } from '../../flotilla/v1/CertificateStatus.ts';
import type { FailedConnection as _flotilla_v1_FailedConnection, FailedConnection__Output as _flotilla_v1_FailedConnection__Output } from '../../flotilla/v1/FailedConnection.ts';
import type { IssuerStatus as _flotilla_v1_IssuerStatus, IssuerStatus__Output as _flotilla_v1_IssuerStatus__Output } from '../../flotilla/v1/IssuerStatus.ts';

/**
 * What a broker or NameServer reports about its certificates, keys and connections.
 */
export interface Diagnostics {
  'certificates'?: (_flotilla_v1_CertificateStatus)[];
  /**
   * For each set of TLS files that has changed and is not in use, the reason.
   */
  'rejectedFiles'?: (string)[];
  'failedConnections'?: (_flotilla_v1_FailedConnection)[];
  /**
   * Enabled users whose secret keys the process cannot decrypt.
   */
  'lockedOutUsers'?: (number);
  'issuers'?: (_flotilla_v1_IssuerStatus)[];
}

/**
 * What a broker or NameServer reports about its certificates, keys and connections.
 */
export interface Diagnostics__Output {
  'certificates': (_flotilla_v1_CertificateStatus__Output)[];
  /**
   * For each set of TLS files that has changed and is not in use, the reason.
   */
  'rejectedFiles': (string)[];
  'failedConnections': (_flotilla_v1_FailedConnection__Output)[];
  /**
   * Enabled users whose secret keys the process cannot decrypt.
   */
  'lockedOutUsers': (number);
  'issuers': (_flotilla_v1_IssuerStatus__Output)[];
}
