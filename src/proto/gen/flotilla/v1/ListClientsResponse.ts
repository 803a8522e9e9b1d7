// Original file: proto/flotilla/v1/admin.proto

import type { ClientRecord as _flotilla_v1_ClientRecord, ClientRecord__Output as _flotilla_v1_ClientRecord__Output } from '../../flotilla/v1/ClientRecord.ts';

export interface ListClientsResponse {
  'records'?: (_flotilla_v1_ClientRecord)[];
  /**
   * Whether matching clients may be missing, because the server has more clients or topics than it records, or an unresponsive worker.
   */
  'isTruncated'?: (boolean);
  /**
   * The NameServers that a broker registers with. They can have clients too.
   */
  'nameServers'?: (string)[];
  /**
   * Whether the clients of a gateway worker are missing, because it did not respond. If so, `is_truncated` is set too.
   */
  'hasUnresponsiveWorker'?: (boolean);
}

export interface ListClientsResponse__Output {
  'records': (_flotilla_v1_ClientRecord__Output)[];
  /**
   * Whether matching clients may be missing, because the server has more clients or topics than it records, or an unresponsive worker.
   */
  'isTruncated': (boolean);
  /**
   * The NameServers that a broker registers with. They can have clients too.
   */
  'nameServers': (string)[];
  /**
   * Whether the clients of a gateway worker are missing, because it did not respond. If so, `is_truncated` is set too.
   */
  'hasUnresponsiveWorker': (boolean);
}
