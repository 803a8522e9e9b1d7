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
}
