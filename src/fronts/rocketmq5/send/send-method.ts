import { DecodeError, Reader } from '../../../bytes/bytes.ts';
import type { SendMethod } from '../../grpc/stream-upload.ts';
import { failureStatus, sendFailures } from '../outcomes.ts';
import { emptyMessageIds, encodeSendResponse } from './send-response.ts';

/** The protobuf tag of both `SendMessageRequest.messages` and `Message.topic`, which clients encode first. */
const firstFieldTag = 0x0a;

const pathOf = (method: string): string => `/apache.rocketmq.v2.MessagingService/${method}`;

/** Handles SendMessage requests that have only partly arrived. */
export const sendMethod: SendMethod = {
  path: pathOf('SendMessage'),
  producerPaths: new Set(['QueryRoute', 'Heartbeat', 'Telemetry'].map(pathOf)),
  topicOf(head) {
    const reader = new Reader(head);
    try {
      if (reader.u8() !== firstFieldTag) return undefined;
      reader.varint();
      return reader.u8() === firstFieldTag ? reader.string() : undefined;
    } catch (error) {
      if (error instanceof DecodeError) return undefined;
      throw error;
    }
  },
  encodeRefusal: (refusal) =>
    encodeSendResponse(failureStatus(refusal, sendFailures), emptyMessageIds(0), undefined),
};
