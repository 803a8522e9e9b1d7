import { Metadata, type ServerDuplexStream } from '@grpc/grpc-js';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { decodeTopic } from '../gateway/view/topic-messages.ts';
import { applyTopicChanges, noTopics, sameTopics } from '../gateway/view/topic-table.ts';
import { modeFrom, type ClusterView } from '../model/cluster.ts';
import { dataFormats } from '../model/data-formats.ts';
import { advertiseFormats } from '../proto/format-headers.ts';
import { isUndecodable, type Undecodable } from '../proto/decoding.ts';
import { placementChangesHeader, type RegisterRequest, type RegisterResponse } from '../proto/namesrv.ts';
import type { ReplicaReport } from './group-route.ts';
import { defaultMaxBrokers, type Registration, type Registry } from './registry.ts';
import { failStream, onGone } from './streams.ts';

interface Held {
  readonly registration: Registration;
  report: ReplicaReport;
  version: number;
}

/**
 * Applies a registration request to the broker's previous report, and returns the updated report. To save memory, the result
 * shares identical topic data with other brokers' reports. Returns undefined if the request refers to a placement that this
 * NameServer has not received.
 */
function reportAfter(
  request: RegisterRequest,
  before: ReplicaReport,
  { group, view }: { readonly group: string; readonly view: ClusterView },
): ReplicaReport | undefined {
  const { state, removedTopics } = request;
  const tables = [before.topics, ...view.groups.map(({ topics }) => topics)];
  const changed = request.topics.map((topic) => decodeTopic(topic, tables));
  if (changed.some(({ placement }) => placement?.groups.length === 0)) return undefined;
  const changedTopics = applyTopicChanges(before.topics, { topics: changed, removedTopics });
  const known = view.groups.find(({ name }) => name === group)?.topics;
  const topics = known !== undefined && sameTopics(known, changedTopics) ? known : changedTopics;
  if (state === null) return { ...before, topics };
  const { term, role, leader, format, members, brokerGroups, drained, standby, mode } = state;
  if (Math.max(members.length, brokerGroups.length) > defaultMaxBrokers)
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      `a registration may list at most ${defaultMaxBrokers} members or broker groups`,
    );
  return {
    term,
    role,
    leader: leader === '' ? undefined : leader,
    topics,
    format: Math.max(format, dataFormats.first),
    members,
    brokerGroups,
    drained,
    standby,
    mode: modeFrom(mode),
  };
}

const nothing: ReplicaReport = {
  term: 0,
  role: 'FOLLOWER',
  leader: undefined,
  topics: noTopics,
  format: dataFormats.first,
  brokerGroups: [],
  drained: false,
  mode: 'open',
};

/** The server's end of one broker's registration stream. The broker stays registered while the stream is open. */
export class RegisterStream {
  readonly #call: ServerDuplexStream<RegisterRequest, RegisterResponse>;
  readonly #registry: Registry;
  #held: Held | undefined;

  constructor(
    call: ServerDuplexStream<RegisterRequest, RegisterResponse>,
    registry: Registry,
    onClosed: (stream: RegisterStream) => void,
  ) {
    this.#call = call;
    this.#registry = registry;
    const headers = new Metadata();
    advertiseFormats(headers);
    headers.set(placementChangesHeader, '1');
    call.sendMetadata(headers);
    call.on('data', (request: RegisterRequest | Undecodable) => {
      this.#receive(request);
    });
    onGone(call, () => {
      this.#leave();
      onClosed(this);
      call.end();
    });
  }

  /** Deregisters the broker and ends its stream at shutdown. The broker registers again once this NameServer has restarted. */
  close(): void {
    this.#leave();
    this.#call.end();
  }

  #receive(request: RegisterRequest | Undecodable): void {
    try {
      if (isUndecodable(request))
        throw new FlotillaError('INVALID_ARGUMENT', 'the request is not a valid registration');
      const isChange = request.baseVersion !== 0 && request.identity === null;
      const fits = isChange ? this.#change(request) : this.#register(request);
      this.#respond({ version: fits ? request.version : 0, sendFull: !fits });
    } catch (error) {
      this.#leave();
      failStream(this.#call, error);
    }
  }

  /**
   * Handles a full registration request, as opposed to an incremental update. To save bandwidth, the broker may omit the
   * placements of its topics and rely on the copies that other brokers have reported. Returns false if the NameServer has no copy
   * of an omitted placement.
   */
  #register(request: RegisterRequest): boolean {
    const { identity, version } = request;
    if (identity === null || version === 0)
      throw new FlotillaError(
        'INVALID_ARGUMENT',
        'a full registration must include an identity and a version',
      );
    const { view } = this.#registry;
    const report = reportAfter(request, nothing, { group: identity.group, view });
    if (report === undefined) return false;
    const before = this.#held?.registration;
    const registration = this.#registry.join(identity, report);
    // A stream registers one broker, so a new registration replaces the previous one.
    if (before !== undefined) this.#registry.leave(before);
    this.#held = { registration, report, version };
    return true;
  }

  #change(request: RegisterRequest): boolean {
    const held = this.#held;
    if (held?.version !== request.baseVersion) return false;
    if (request.version === request.baseVersion) return this.#registry.seen(held.registration);
    const { group } = held.registration.identity;
    const report = reportAfter(request, held.report, { group, view: this.#registry.view });
    if (report === undefined || !this.#registry.seen(held.registration, report)) return false;
    held.report = report;
    held.version = request.version;
    return true;
  }

  /**
   * Sends a response to the broker, ignoring backpressure. The write buffer cannot grow large, because each request gets only one
   * small response. If a broker stops reading responses, it soon times out and stops sending requests.
   */
  #respond(response: RegisterResponse): void {
    if (this.#call.writable) this.#call.write(response);
  }

  #leave(): void {
    if (this.#held !== undefined) this.#registry.leave(this.#held.registration);
    this.#held = undefined;
  }
}
