// Original file: proto/flotilla/v1/admin.proto


export interface RelocateArchiveRequest {
  'group'?: (string);
  /**
   * Whether to take over the histories of another cluster with the same name, which stops that cluster.
   */
  'takeOver'?: (boolean);
}

export interface RelocateArchiveRequest__Output {
  'group': (string);
  /**
   * Whether to take over the histories of another cluster with the same name, which stops that cluster.
   */
  'takeOver': (boolean);
}
