import { done, mapDone, refused, type Outcome, type Refusal } from '../../errors/outcome.ts';
import {
  previewBytes,
  sessionStates,
  type MqttSession,
  type MqttSessionDetails,
  type MqttSessions,
  type RetainedMessage,
  type RetainedMessages,
} from '../../model/mqtt/inspection.ts';
import { nameProblem, plainFilterProblem } from '../../model/mqtt/names.ts';
import { readMqttMessages } from '../../model/mqtt/records.ts';
import { subscriptionsOf } from '../../model/mqtt/subscriptions.ts';
import type {
  DeleteResult,
  ListRetainedRequest,
  ListSessionsRequest,
  RetainedSummary,
  RowName,
  SessionDescription,
  SessionSummary,
  SkipMissingRequest,
} from '../../model/sessions/listing.ts';
import type { MqttLastEvents } from '../../model/sessions/client-events.ts';
import { authorize, type Rights } from '../access/rights.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { lastClientEvents } from '../operations/client-events.ts';
import * as rows from '../operations/session-rows.ts';

/** The methods that only read. `Caller.change` provides the others, so that every deletion is audited. */
export type MqttQueries = Pick<MqttAdmin, 'sessions' | 'session' | 'lastEvents' | 'retained'>;

/** Lists and deletes the MQTT sessions and retained messages of a topic. */
export class MqttAdmin {
  readonly #backend: ClusterBackend;
  readonly #rights: Rights;

  constructor(backend: ClusterBackend, rights: Rights) {
    this.#backend = backend;
    this.#rights = rights;
  }

  /** Requires the right `admin` on the topic. An empty `state` selects all sessions. */
  async sessions(
    request: Omit<ListSessionsRequest, 'state'> & { readonly state: string },
    limits: CallLimits,
  ): Promise<Outcome<MqttSessions>> {
    const state = request.state === '' ? 'any' : sessionStates.find((known) => known === request.state);
    if (state === undefined) return refused('INVALID_ARGUMENT', 'state must be connected or disconnected');
    const outcome =
      authorize(this.#rights, 'admin', 'topic', request.topic) ??
      (await this.#backend.call(rows.listSessions, { ...request, state }, limits));
    return mapDone(outcome, ({ sessions, next, totals }) => ({
      sessions: sessions.map(sessionOf),
      next,
      total: totals.sessions,
      connected: totals.connected,
    }));
  }

  /** Requires the right `admin` on the topic. The result is null if the session does not exist. */
  async session(request: RowName, limits: CallLimits): Promise<Outcome<MqttSessionDetails | null>> {
    const outcome =
      authorize(this.#rights, 'admin', 'topic', request.topic) ??
      (await this.#backend.call(rows.describeSession, request, limits));
    return mapDone(outcome, (session) => session && detailsOf(session));
  }

  /** Requires the right `admin` on the topic. A leader of an older release has no events. */
  async lastEvents(request: RowName, limits: CallLimits): Promise<Outcome<MqttLastEvents>> {
    const outcome =
      authorize(this.#rights, 'admin', 'topic', request.topic) ??
      (await this.#backend.call(lastClientEvents, request, limits));
    return outcome.kind === 'refused' && outcome.code === 'UNSUPPORTED' ? done({}) : outcome;
  }

  /** Requires the right `sub` on the topic, because the result contains payloads. */
  async retained(request: ListRetainedRequest, limits: CallLimits): Promise<Outcome<RetainedMessages>> {
    const outcome =
      authorize(this.#rights, 'sub', 'topic', request.topic) ??
      invalid(request.filter === '' ? undefined : plainFilterProblem(request.filter)) ??
      (await this.#backend.call(rows.listRetained, request, limits));
    return mapDone(outcome, ({ retained, next, total }) => ({
      messages: retained.flatMap(retainedOf),
      next,
      total,
    }));
  }

  deleteSession(request: RowName, limits: CallLimits): Promise<Outcome<DeleteResult>> {
    return this.#backend.call(rows.deleteSession, request, limits);
  }

  async skipMissing(request: SkipMissingRequest, limits: CallLimits): Promise<Outcome<null>> {
    if (Number.isSafeInteger(request.below)) return this.#backend.call(rows.skipMissing, request, limits);
    return refused('INVALID_ARGUMENT', `the offset ${request.below} is too large`);
  }

  async deleteRetained(request: RowName, limits: CallLimits): Promise<Outcome<DeleteResult>> {
    return invalid(nameProblem(request.name)) ?? this.#backend.call(rows.deleteRetained, request, limits);
  }
}

function invalid(problem: string | undefined): Refusal | undefined {
  return problem === undefined ? undefined : refused('INVALID_ARGUMENT', problem);
}

function sessionOf({ name, user, broker, expiryMs, expiresAtMs, lag }: SessionSummary): MqttSession {
  return { clientId: name, user, broker, expiryMs, expiresAtMs, lag };
}

function detailsOf(session: SessionDescription): MqttSessionDetails {
  const { fields, will } = session;
  return {
    ...sessionOf(session),
    subscriptions: subscriptionsOf(fields).map(({ filter, qos }) => ({ filter, qos })),
    will: will && { name: readMqttMessages(will.record)[0]?.name ?? '', delayMs: will.delayMs },
  };
}

function retainedOf({ name, record, expiresAtMs }: RetainedSummary): readonly RetainedMessage[] {
  return readMqttMessages(record).map(({ qos, payload, storedMs }) => ({
    name,
    qos,
    bytes: payload.length,
    preview: previewOf(payload),
    storedMs,
    expiresAtMs,
  }));
}

function previewOf(payload: Buffer): string {
  const start = payload.subarray(0, previewBytes);
  try {
    // In streaming mode, the decoder tolerates a character that the cut has split.
    return new TextDecoder('utf-8', { fatal: true }).decode(start, { stream: payload.length > previewBytes });
  } catch {
    return `0x${start.toString('hex')}`;
  }
}
