// Original file: proto/flotilla/v1/admin.proto


export interface ReadDeadLettersResponse {
  /**
   * Whole message records, as docs/internals/file-formats.md describes them.
   */
  'records'?: (Buffer | Uint8Array | string)[];
  /**
   * Whether the range has further dead letters.
   */
  'hasMore'?: (boolean);
}

export interface ReadDeadLettersResponse__Output {
  /**
   * Whole message records, as docs/internals/file-formats.md describes them.
   */
  'records': (Buffer)[];
  /**
   * Whether the range has further dead letters.
   */
  'hasMore': (boolean);
}
