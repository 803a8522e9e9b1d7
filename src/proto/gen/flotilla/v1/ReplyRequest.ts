// Original file: proto/flotilla/v1/request.proto


export interface ReplyRequest {
  /**
   * An encoded apache.rocketmq.v2.Message of type NORMAL. Its topic must be a valid name, and is otherwise ignored.
   */
  'message'?: (Buffer | Uint8Array | string);
  /**
   * The request's classic properties REPLY_TO_CLIENT and CORRELATION_ID; see "Classic messages" in docs/internals/file-formats.md.
   */
  'replyTo'?: (string);
  'correlationId'?: (string);
}

export interface ReplyRequest__Output {
  /**
   * An encoded apache.rocketmq.v2.Message of type NORMAL. Its topic must be a valid name, and is otherwise ignored.
   */
  'message': (Buffer);
  /**
   * The request's classic properties REPLY_TO_CLIENT and CORRELATION_ID; see "Classic messages" in docs/internals/file-formats.md.
   */
  'replyTo': (string);
  'correlationId': (string);
}
