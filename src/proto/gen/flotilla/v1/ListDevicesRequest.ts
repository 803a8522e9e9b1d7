// Original file: proto/flotilla/v1/admin.proto


export interface ListDevicesRequest {
  /**
   * If empty, the devices of all users are listed.
   */
  'user'?: (string);
  /**
   * 0, or `next` from the previous response.
   */
  'cursor'?: (number);
}

export interface ListDevicesRequest__Output {
  /**
   * If empty, the devices of all users are listed.
   */
  'user': (string);
  /**
   * 0, or `next` from the previous response.
   */
  'cursor': (number);
}
