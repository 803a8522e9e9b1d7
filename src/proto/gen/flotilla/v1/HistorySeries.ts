// Original file: proto/flotilla/v1/admin.proto


export interface HistorySeries {
  /**
   * sent, consumed, redelivered, deadLettered, lag or lagSeconds. Administrators also get sendP50Ms, sendP99Ms, failedSends,
   * syncP99Ms and replicationLag, which describe the responding broker.
   */
  'measure'?: (string);
  /**
   * Empty for a total. Otherwise, the topic or consumer group whose part of the lag the series holds.
   */
  'name'?: (string);
  'values'?: (Buffer | Uint8Array | string);
}

export interface HistorySeries__Output {
  /**
   * sent, consumed, redelivered, deadLettered, lag or lagSeconds. Administrators also get sendP50Ms, sendP99Ms, failedSends,
   * syncP99Ms and replicationLag, which describe the responding broker.
   */
  'measure': (string);
  /**
   * Empty for a total. Otherwise, the topic or consumer group whose part of the lag the series holds.
   */
  'name': (string);
  'values': (Buffer);
}
