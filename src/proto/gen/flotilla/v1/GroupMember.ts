// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface GroupMember {
  'name'?: (string);
  /**
   * voter or learner.
   */
  'role'?: (string);
  /**
   * The host:port of the peer port, or empty if it is only in the configuration files.
   */
  'address'?: (string);
  /**
   * The disk that the member is bound to, or empty if it is not bound yet.
   */
  'diskId'?: (string);
  /**
   * The disk that the broker last reported, or empty if it has reported none.
   */
  'seenDiskId'?: (string);
  'leads'?: (boolean);
  /**
   * leader, probe, replicate or seed.
   */
  'state'?: (string);
  'matchIndex'?: (number | string | Long);
  'lagEntries'?: (number | string | Long);
  'lagBytes'?: (number | string | Long);
  'lastContactMs'?: (number | string | Long);
  'alive'?: (boolean);
  /**
   * The member's memory or disk is full, or its disk is stalled.
   */
  'busy'?: (boolean);
  'caughtUp'?: (boolean);
  /**
   * The newest data format that the member's release supports, or 0 if it has not reported one.
   */
  'knownFormat'?: (number);
  /**
   * open (the default), drained or closed.
   */
  'mode'?: (string);
  /**
   * For how long it has responded to heartbeats without confirming entries; 0 unless the leader considers it stalled.
   */
  'stalledMs'?: (number | string | Long);
  'site'?: (string);
  /**
   * The member is a learner at a site that has no voter.
   */
  'isStandby'?: (boolean);
  /**
   * The age of the oldest entry that the member has not confirmed.
   */
  'lagMs'?: (number | string | Long);
}

export interface GroupMember__Output {
  'name': (string);
  /**
   * voter or learner.
   */
  'role': (string);
  /**
   * The host:port of the peer port, or empty if it is only in the configuration files.
   */
  'address': (string);
  /**
   * The disk that the member is bound to, or empty if it is not bound yet.
   */
  'diskId': (string);
  /**
   * The disk that the broker last reported, or empty if it has reported none.
   */
  'seenDiskId': (string);
  'leads': (boolean);
  /**
   * leader, probe, replicate or seed.
   */
  'state': (string);
  'matchIndex': (number);
  'lagEntries': (number);
  'lagBytes': (number);
  'lastContactMs': (number);
  'alive': (boolean);
  /**
   * The member's memory or disk is full, or its disk is stalled.
   */
  'busy': (boolean);
  'caughtUp': (boolean);
  /**
   * The newest data format that the member's release supports, or 0 if it has not reported one.
   */
  'knownFormat': (number);
  /**
   * open (the default), drained or closed.
   */
  'mode': (string);
  /**
   * For how long it has responded to heartbeats without confirming entries; 0 unless the leader considers it stalled.
   */
  'stalledMs': (number);
  'site': (string);
  /**
   * The member is a learner at a site that has no voter.
   */
  'isStandby': (boolean);
  /**
   * The age of the oldest entry that the member has not confirmed.
   */
  'lagMs': (number);
}
