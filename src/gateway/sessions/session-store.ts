import type { Checked, Outcome } from '../../errors/outcome.ts';
import type { EncodedMessages } from '../../model/message/record-encoder.ts';
import type {
  OpenSessionsRequest,
  OpenSessionsResult,
  ReadRetainedRequest,
  ReadRetainedResult,
  SessionMessages,
  StepRequest,
  StepResult,
  WatchSessionsRequest,
  WatchSessionsResult,
} from '../../model/sessions/requests.ts';
import type { EventPage, MqttClientEvent, ReadEventsRequest } from '../../model/sessions/client-events.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { CallLimits } from '../call-limits.ts';
import type { PreparedMessages } from '../validate/prepare.ts';

export interface SessionRead {
  readonly from: number;
  /** MQTT topic filters. The leader may omit messages that match none of them. @default all messages */
  readonly filters?: readonly string[];
  readonly maxBytes: number;
  readonly pollMs: number;
}

export type { SessionMessages };

/** The part of `TrustedAccess` that serves the sessions, retained messages and messages of one topic. */
export interface SessionStore {
  readonly clock: Clock;
  readonly topic: string;
  /** Creates the topic if it is missing. Refuses if the topic or its broker group's data format cannot hold sessions. */
  ensureTopic(limits: CallLimits): Promise<Outcome<null>>;
  /** Returns why the topic's broker group cannot use this data format yet, or undefined if it can. */
  formatGap(format: number): string | undefined;
  /** Like `Sender.prepareEncoded`, for a pack that combines the messages of many clients. It allows empty bodies. */
  prepare(encoded: EncodedMessages): Checked<PreparedMessages>;
  open(request: Omit<OpenSessionsRequest, 'topic'>, limits: CallLimits): Promise<Outcome<OpenSessionsResult>>;
  step(request: Omit<StepRequest, 'topic'>, limits: CallLimits): Promise<Outcome<StepResult>>;
  watch(
    request: Omit<WatchSessionsRequest, 'topic'>,
    limits: CallLimits,
  ): Promise<Outcome<WatchSessionsResult>>;
  readRetained(
    queries: ReadRetainedRequest['queries'],
    limits: CallLimits,
  ): Promise<Outcome<ReadRetainedResult>>;
  readEvents(request: Omit<ReadEventsRequest, 'topic'>, limits: CallLimits): Promise<Outcome<EventPage>>;
  reportRefusals(refusals: readonly MqttClientEvent[], limits: CallLimits): Promise<Outcome<null>>;
  read(request: SessionRead, limits: CallLimits): Promise<Outcome<SessionMessages>>;
}
