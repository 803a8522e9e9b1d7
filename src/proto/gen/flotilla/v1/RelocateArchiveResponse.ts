// Original file: proto/flotilla/v1/admin.proto


export interface RelocateArchiveResponse {
  /**
   * Empty if the broker group no longer archives.
   */
  'url'?: (string);
}

export interface RelocateArchiveResponse__Output {
  /**
   * Empty if the broker group no longer archives.
   */
  'url': (string);
}
