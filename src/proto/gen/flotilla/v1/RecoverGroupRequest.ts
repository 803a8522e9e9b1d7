// Original file: proto/flotilla/v1/admin.proto


export interface RecoverGroupRequest {
  'group'?: (string);
  /**
   * Only reports the broker's log and anything that would prevent the recovery.
   */
  'dryRun'?: (boolean);
  /**
   * Treats a voter without a replication link as lost, even if its ports accept connections.
   */
  'ignoreOpenPorts'?: (boolean);
  /**
   * Keeps the standbys and the other members at the broker's site as learners.
   */
  'keepSite'?: (boolean);
  /**
   * Recovers even if a NameServer or the archive shows that the group runs, or has continued, without the broker.
   */
  'force'?: (boolean);
}

export interface RecoverGroupRequest__Output {
  'group': (string);
  /**
   * Only reports the broker's log and anything that would prevent the recovery.
   */
  'dryRun': (boolean);
  /**
   * Treats a voter without a replication link as lost, even if its ports accept connections.
   */
  'ignoreOpenPorts': (boolean);
  /**
   * Keeps the standbys and the other members at the broker's site as learners.
   */
  'keepSite': (boolean);
  /**
   * Recovers even if a NameServer or the archive shows that the group runs, or has continued, without the broker.
   */
  'force': (boolean);
}
