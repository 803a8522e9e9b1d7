// Original file: proto/flotilla/v1/admin.proto


export interface ListClientsRequest {
  /**
   * Filters. An empty field matches every client.
   */
  'topic'?: (string);
  'group'?: (string);
  /**
   * One of the broker's `name_servers`. If set, the broker returns that NameServer's clients instead of its own.
   */
  'nameServer'?: (string);
}

export interface ListClientsRequest__Output {
  /**
   * Filters. An empty field matches every client.
   */
  'topic': (string);
  'group': (string);
  /**
   * One of the broker's `name_servers`. If set, the broker returns that NameServer's clients instead of its own.
   */
  'nameServer': (string);
}
