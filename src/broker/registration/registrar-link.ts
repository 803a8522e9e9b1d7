import type { Client, ClientDuplexStream, Metadata, ServiceError } from '@grpc/grpc-js';

import { encodeKnownTopic, encodeTopic } from '../../gateway/view/topic-messages.ts';
import { diffTopics, noTopics, type Topics } from '../../gateway/view/topic-table.ts';
import type { Connection } from '../../net/connection-log.ts';
import { failureCause, openClient } from '../../net/channel.ts';
import { advertisedFormats } from '../../proto/format-headers.ts';
import type { Dialer } from '../../net/dialer.ts';
import {
  responseTimeoutMs,
  firstResponseTimeoutMs,
  heartbeatMs,
  placementChangesHeader,
  registeredTopicMs,
  registerMethod,
  type BrokerIdentityMessage,
  type RegisterRequest,
  type RegisterResponse,
  type ReplicaStateMessage,
} from '../../proto/namesrv.ts';

const firstPauseMs = 100;
const longestPauseMs = 2000;

/**
 * A snapshot of the Raft state and topics that the broker reports to NameServers. Each change creates a report with a higher
 * version.
 */
export interface BrokerReport {
  /** The report's sequence number, which starts at 1. */
  readonly version: number;
  readonly state: ReplicaStateMessage;
  readonly topics: Topics;
}

export interface LinkEvents {
  registered(address: string): void;
  lost(address: string, reason: string): void;
}

interface Stream {
  readonly client: Client;
  readonly call: ClientDuplexStream<RegisterRequest, RegisterResponse>;
  /** The last report written to this stream. The next report is encoded as a diff against it. */
  sent: BrokerReport | undefined;
  sentAtMs: number;
  receivedAtMs: number;
  /**
   * The version of the report that was sent in full (not as a diff) and still awaits the NameServer's acknowledgement. The value
   * is 0 if there is no such report.
   */
  unacknowledgedFull: number;
  /** True if the stream registers in the short form, which lists the broker's topics without their placements. */
  isShort: boolean;
  /** Whether the NameServer accepts a topic's placement as a diff against the topic's previous placement. */
  takesChanges: boolean;
  blocked: boolean;
}

/**
 * Builds a request with the differences between the last report sent on the stream and the report `now`. If nothing has been sent
 * yet, the request contains the whole report.
 */
function registerRequest(
  identity: BrokerIdentityMessage,
  { sent, takesChanges }: Stream,
  now: BrokerReport,
): RegisterRequest {
  const known = sent?.topics ?? noTopics;
  const { topics, removedTopics } = diffTopics(known, now.topics);
  return {
    baseVersion: sent?.version ?? 0,
    version: now.version,
    identity: sent === undefined ? identity : null,
    state: sent?.state === now.state ? null : now.state,
    topics: topics.map((topic) => encodeTopic(topic, takesChanges ? [known] : [])),
    removedTopics,
  };
}

/**
 * Builds a short registration, which lists the broker's topics without their placements. The NameServer usually has the
 * placements from other brokers already, and requests a full registration if any placement is missing. An older NameServer that
 * does not support short registrations also requests a full one, because it reads the message as a diff against an unknown
 * version.
 */
function shortRegistration(
  identity: BrokerIdentityMessage,
  { version, state, topics }: BrokerReport,
): RegisterRequest {
  const known = Array.from(topics.values(), encodeKnownTopic);
  return { baseVersion: version, version, identity, state, topics: known, removedTopics: [] };
}

/**
 * Keeps the broker registered with one NameServer over a gRPC stream, and reopens the stream whenever it breaks or times out.
 * While backpressure blocks the stream, the link keeps only the broker's newest state report. When the stream drains, the link
 * sends all accumulated changes as a single diff.
 */
export class RegistrarLink {
  readonly #address: string;
  readonly #identity: BrokerIdentityMessage;
  readonly #events: LinkEvents;
  readonly #dialer: Dialer;
  #latest: BrokerReport;
  #stream: Stream | undefined;
  #failures = 0;
  #retryAtMs = 0;
  #registered = false;
  #knownFormat: number | undefined;

  constructor(
    address: string,
    identity: BrokerIdentityMessage,
    init: { first: BrokerReport; events: LinkEvents; dialer: Dialer },
  ) {
    this.#address = address;
    this.#identity = identity;
    this.#latest = init.first;
    this.#events = init.events;
    this.#dialer = init.dialer;
  }

  /** Whether the NameServer has acknowledged a registration on the current stream. */
  get registered(): boolean {
    return this.#registered;
  }

  /** The newest data format that the NameServer supports, or undefined until it has responded. */
  get knownFormat(): number | undefined {
    return this.#knownFormat;
  }

  /** Sends the broker's report to the NameServer. If backpressure blocks the stream, the report is sent when the stream drains. */
  offer(report: BrokerReport): void {
    this.#latest = report;
    if (this.#stream !== undefined) this.#catchUp(this.#stream);
  }

  /**
   * Does the link's periodic work: reconnects to the NameServer, sends a heartbeat, or closes a stream that has timed out.
   * @param stalledMs how long this process was stalled since the last call. That time does not count toward the timeout.
   */
  tick(now: number, stalledMs: number): void {
    const stream = this.#stream;
    if (stream === undefined) {
      if (now >= this.#retryAtMs) this.#open(now);
      return;
    }
    stream.receivedAtMs += stalledMs;
    const fullTimeoutMs = firstResponseTimeoutMs + registeredTopicMs * this.#latest.topics.size;
    const limitMs = stream.unacknowledgedFull === 0 ? responseTimeoutMs : fullTimeoutMs;
    if (now - stream.receivedAtMs > limitMs) this.#failed(stream, 'the NameServer did not respond in time');
    else if (now - stream.sentAtMs >= heartbeatMs) this.#send(stream);
  }

  /** Deregisters the broker from the NameServer. Resolves when the NameServer confirms, or after `limitMs` at the latest. */
  async close(limitMs: number): Promise<void> {
    const stream = this.#stream;
    this.#stream = undefined;
    this.#registered = false;
    this.#dialer.connections?.cleared(this.#connection);
    if (stream === undefined) return;
    await new Promise<void>((resolve) => {
      const limit = setTimeout(resolve, limitMs);
      const ended = (): void => {
        clearTimeout(limit);
        resolve();
      };
      stream.call.on('end', ended).on('error', ended);
      stream.call.end();
    });
    stream.call.cancel();
    stream.client.close();
  }

  #open(now: number): void {
    // Use a new gRPC channel for each attempt, because a shared channel would apply its own reconnect backoff.
    const client = openClient(this.#address, this.#dialer.credentials);
    const { path, requestSerialize, responseDeserialize } = registerMethod;
    const call = client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      this.#dialer.metadata(),
    );
    const stream: Stream = {
      client,
      call,
      sent: undefined,
      sentAtMs: now,
      receivedAtMs: now,
      unacknowledgedFull: 0,
      isShort: hasPlacements(this.#latest.topics),
      takesChanges: false,
      blocked: false,
    };
    this.#stream = stream;
    call.on('metadata', (headers: Metadata) => {
      this.#knownFormat = advertisedFormats(headers).known;
      stream.takesChanges = headers.get(placementChangesHeader).length > 0;
    });
    call.on('data', (response: RegisterResponse) => {
      this.#receive(stream, response);
    });
    call.on('error', (error: ServiceError) => {
      this.#failed(stream, failureCause(client, error.details));
    });
    call.on('end', () => {
      this.#failed(stream, 'the NameServer ended the stream');
    });
    call.on('drain', () => {
      stream.blocked = false;
      this.#catchUp(stream);
    });
    this.#send(stream);
  }

  #catchUp(stream: Stream): void {
    if (this.#stream === stream && stream.sent !== this.#latest) this.#send(stream);
  }

  /** Sends the broker's latest state to the NameServer. If nothing has changed, the empty diff serves as a heartbeat. */
  #send(stream: Stream): void {
    if (stream.blocked) return;
    const report = this.#latest;
    const isFirst = stream.sent === undefined;
    if (isFirst) stream.unacknowledgedFull = report.version;
    const request =
      isFirst && stream.isShort
        ? shortRegistration(this.#identity, report)
        : registerRequest(this.#identity, stream, report);
    stream.blocked = !stream.call.write(request);
    stream.sent = report;
    stream.sentAtMs = performance.now();
  }

  #receive(stream: Stream, response: RegisterResponse): void {
    if (this.#stream !== stream) return;
    stream.receivedAtMs = performance.now();
    if (response.sendFull) {
      const isRefused = stream.unacknowledgedFull !== 0;
      // Ignore the NameServer's request for a full registration if one is already in flight.
      if (isRefused && !stream.isShort) return;
      stream.isShort = !isRefused && hasPlacements(this.#latest.topics);
      stream.sent = undefined;
      this.#send(stream);
      return;
    }
    if (response.version >= stream.unacknowledgedFull) stream.unacknowledgedFull = 0;
    this.#failures = 0;
    if (this.#registered) return;
    this.#registered = true;
    this.#dialer.connections?.cleared(this.#connection);
    this.#events.registered(this.#address);
  }

  get #connection(): Connection {
    return { kind: 'registration', address: this.#address };
  }

  #failed(stream: Stream, reason: string): void {
    if (this.#stream !== stream) return;
    this.#stream = undefined;
    this.#retryAtMs = performance.now() + Math.min(longestPauseMs, firstPauseMs * 2 ** this.#failures);
    this.#failures += 1;
    stream.call.cancel();
    stream.client.close();
    this.#dialer.connections?.failed(this.#connection, reason);
    if (this.#registered || this.#failures === 1) this.#events.lost(this.#address, reason);
    this.#registered = false;
  }
}

function hasPlacements(topics: Topics): boolean {
  for (const { placement } of topics.values()) if (placement !== undefined) return true;
  return false;
}
