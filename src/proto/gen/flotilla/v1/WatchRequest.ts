// Original file: proto/flotilla/v1/namesrv.proto


export interface WatchRequest {
  'cluster'?: (string);
  /**
   * Answers may leave out what the watcher knows: see RouteTopic, RouteGroup.topics_only and topics_like, and SharedTopic.holders.
   */
  'short'?: (boolean);
}

export interface WatchRequest__Output {
  'cluster': (string);
  /**
   * Answers may leave out what the watcher knows: see RouteTopic, RouteGroup.topics_only and topics_like, and SharedTopic.holders.
   */
  'short': (boolean);
}
