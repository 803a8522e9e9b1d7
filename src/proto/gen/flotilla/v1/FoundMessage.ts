// Original file: proto/flotilla/v1/admin.proto


export interface FoundMessage {
  'brokerGroup'?: (string);
  /**
   * The whole message record, as docs/internals/file-formats.md describes it. This includes pending delayed and half messages.
   */
  'record'?: (Buffer | Uint8Array | string);
}

export interface FoundMessage__Output {
  'brokerGroup': (string);
  /**
   * The whole message record, as docs/internals/file-formats.md describes it. This includes pending delayed and half messages.
   */
  'record': (Buffer);
}
