// Original file: proto/flotilla/v1/admin.proto


/**
 * Selects the history of a topic or a consumer group or, without either, of the broker group.
 */
export interface HistoryRequest {
  'topic'?: (string);
  'group'?: (string);
  /**
   * How far back the history reaches, from 10 seconds to one hour. 0 means one hour.
   */
  'sinceMs'?: (number | string);
}

/**
 * Selects the history of a topic or a consumer group or, without either, of the broker group.
 */
export interface HistoryRequest__Output {
  'topic': (string);
  'group': (string);
  /**
   * How far back the history reaches, from 10 seconds to one hour. 0 means one hour.
   */
  'sinceMs': (number);
}
