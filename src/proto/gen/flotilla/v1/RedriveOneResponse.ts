// Original file: proto/flotilla/v1/admin.proto


export interface RedriveOneResponse {
  /**
   * See RedriveResponse.is_group_only.
   */
  'isGroupOnly'?: (boolean);
}

export interface RedriveOneResponse__Output {
  /**
   * See RedriveResponse.is_group_only.
   */
  'isGroupOnly': (boolean);
}
