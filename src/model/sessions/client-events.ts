/** Client events are kept in memory only. Beyond each count, the oldest entry is dropped. */
export const clientEventLimits = {
  /** The recent events that a replica keeps, and the events that may wait for one subscription. */
  events: 20_000,
  /** The clients whose last disconnect is kept. As many refusals are kept separately. */
  clients: 20_000,
  /** Longer text is truncated. */
  textChars: 256,
} as const;

/** Why a broker ended a client's connection, or refused its request. */
export interface ClientCause {
  /** The client's `host:port`, or '' if the leader ended the connection without its broker. */
  readonly address: string;
  /** A stable identifier, such as `keepalive_timeout`. */
  readonly reason: string;
  /** An explanation for people, whose wording may change. */
  readonly detail: string;
}

/** A connect, disconnect or refusal of an MQTT client. A connect has an empty `reason` and `detail`. */
export interface MqttClientEvent extends ClientCause {
  readonly clientId: string;
  readonly user: string;
  readonly broker: string;
  /** When the event occurred, in ms since 1970. */
  readonly atMs: number;
}

export interface MqttLastEvents {
  readonly lastDisconnect?: MqttClientEvent | undefined;
  /** The last refused CONNECT, subscription or publish that used this client id, even if its sender was not authenticated. */
  readonly lastRefusal?: MqttClientEvent | undefined;
}

/** The reason of a disconnect that the client requested. */
export const normalReason = 'normal';

/** The causes for which the leader itself ends a connection. */
export const leaderCauses = {
  takeover: { address: '', reason: 'takeover', detail: 'another connection has taken over this client id' },
  brokerLost: {
    address: '',
    reason: 'broker_lost',
    detail: "the client's broker crashed or lost contact with the leader",
  },
  deleted: { address: '', reason: 'administrative_action', detail: 'the session was deleted' },
  deviceDeleted: { address: '', reason: 'not_authorized', detail: "the session's device was deleted" },
  userDeleted: { address: '', reason: 'not_authorized', detail: "the session's user was deleted" },
} as const satisfies Record<string, ClientCause>;

/** Names a log entry, so it stays valid at a new leader. */
export interface EventCursor {
  readonly brokerGroup: string;
  readonly index: number;
}

/** A long poll for the connects and disconnects of a topic's clients. */
export interface ReadEventsRequest {
  readonly topic: string;
  /** The `cursor` of the previous response. If undefined, the response contains only the current cursor. */
  readonly after: EventCursor | undefined;
  /** The filter of a shared subscription, or ''. Readers with the same filter share one cursor, so only one gets each event. */
  readonly share: string;
  readonly pollMs: number;
}

export interface EventPage {
  readonly events: readonly MqttClientEvent[];
  readonly cursor: EventCursor;
  /** Whether the leader has dropped events that the reader had not received. */
  readonly hasGap: boolean;
}

export interface ReportRefusalsRequest {
  readonly topic: string;
  readonly refusals: readonly MqttClientEvent[];
}
