import { done, mapDone, refused, type Checked, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { clientKey } from '../../model/identity/client-key.ts';
import type { EncodedMessages } from '../../model/message/record-encoder.ts';
import type { Resolution, SendResult } from '../../store/api.ts';
import { authorize, type Rights } from '../access/rights.ts';
import { sendHoldMs, sendTimeoutMs, type CallLimits } from '../call-limits.ts';
import type { ClientStream } from '../clients/sessions.ts';
import type { GatewayState } from '../gateway-state.ts';
import { unassigned } from '../operations/records.ts';
import { recall, send } from '../operations/send.ts';
import { endTransaction } from '../operations/transactions.ts';
import { prepareEncoded } from '../validate/prepare-encoded.ts';
import { prepareRequest, type Prepared, type PreparedMessages } from '../validate/prepare.ts';
import { Rejected, validated } from '../validate/rejected.ts';
import { parseMessageHandle } from '../../model/message/message-handle.ts';
import { sendNonAtomic } from './send-non-atomic.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { hasJmsGroup } from '../../model/message/jms-group.ts';
import { formatGap } from '../../model/cluster.ts';
import { groupsWith } from '../view/topics.ts';
import { messageType } from '../../model/message/fields.ts';

interface SendOptions {
  /**
   * If true, the leader reports which messages are duplicates. It also refuses a message that reuses the id of a recalled or
   * rolled-back message. See `checkIdsHeader`. @default false
   */
  readonly checksIds?: boolean;
  /** Whether the messages may be stored non-atomically, which lets a FIFO request span several broker groups. @default false */
  readonly isNonAtomic?: boolean;
}

interface TransactionEnd {
  readonly topic: string;
  readonly transactionId: string;
  /** The id of the transaction's message. Unless it is empty, it must equal the message id that is encoded in `transactionId`. */
  readonly messageId: string;
  /** Whether to commit or roll back, or undefined if the producer does not know the outcome yet. */
  readonly resolution: Resolution | undefined;
}

/** A response can return recall handles and transaction ids only for all messages of a request, or for none. */
const severalTypes = refused('TOPIC_TYPE_MISMATCH', 'all messages of a batch must have the same type');
/** The exception is a batch in which only some messages have a priority. */
const optionalPriority = (1 << messageType.NORMAL) | (1 << messageType.PRIORITY);

/** Returns a copy of messages that were already passed to `Sender.send`, so that the send can be retried. */
export function forRetry(messages: PreparedMessages): PreparedMessages {
  return { ...messages, records: unassigned(messages.records) };
}

/** Serves a producer's requests. Each request requires the right `pub` on its topic. */
export class Sender {
  readonly #state: GatewayState;
  readonly #rights: Rights;

  constructor(state: GatewayState, rights: Rights) {
    this.#state = state;
    this.#rights = rights;
  }

  /**
   * Validates a serialized SendMessageRequest without decoding it, and converts its messages to records for `send`. `namespace`
   * is the default for topic names that do not include a namespace. A refusal includes the message count, because RocketMQ's
   * response has an entry for each message.
   */
  prepare(request: Buffer, namespace: string): Prepared {
    const { delayMsMax, wallMs } = this.#state;
    return prepareRequest(request, { namespace, nowMs: wallMs(), delayMsMax });
  }

  /** Validates a pack or one encoded message, and converts it to records for `send`. */
  prepareEncoded(
    encoded: EncodedMessages,
    { allowsEmptyBody }: { readonly allowsEmptyBody: boolean },
  ): Checked<PreparedMessages> {
    const { delayMsMax, wallMs } = this.#state;
    const prepared = validated(() => prepareEncoded(encoded, wallMs(), { delayMsMax, allowsEmptyBody }));
    if (prepared.kind !== 'done' || !hasJmsGroup(prepared.value.records, 0)) return prepared;
    const { view } = this.#state.backend;
    const hosts = groupsWith(prepared.value.topic, view.groups).map(({ name }) => name);
    const gap = formatGap(view, hosts, dataFormats.messageGroups);
    return gap === undefined
      ? prepared
      : refused('UNSUPPORTED', `a JMSXGroupID needs a FIFO topic, because ${gap}`);
  }

  /**
   * Stores the messages on a majority of the replicas. Takes ownership of `records`, so the caller must not read them afterwards.
   * The caller may unpin their slab only if the outcome is `done`, because a leader may still hold a send that timed out.
   */
  send(
    { topic, records, count, types }: PreparedMessages,
    limits: CallLimits,
    options: SendOptions = {},
  ): Promise<Outcome<SendResult>> {
    const { backend, clients } = this.#state;
    const refusal = clients.closedRefusal() ?? this.#authorize(topic);
    if (refusal !== undefined) return Promise.resolve(refusal);
    if ((types & (types - 1)) !== 0 && types !== optionalPriority) return Promise.resolve(severalTypes);
    const timeoutMs = sendTimeoutMs(backend.clock, limits);
    const holdMs = sendHoldMs(backend.clock, limits);
    const request =
      options.checksIds === true
        ? { topic, records, count, timeoutMs, holdMs, checksIds: true }
        : { topic, records, count, timeoutMs, holdMs };
    return options.isNonAtomic === true
      ? sendNonAtomic(backend, request, limits)
      : backend.call(send, request, limits);
  }

  /** Cancels a delayed message that is still pending, and returns its id. It is idempotent. */
  async recall(topic: string, recallHandle: string, limits: CallLimits): Promise<Outcome<string>> {
    const refusal = this.#authorize(topic);
    if (refusal !== undefined) return refusal;
    const handle = parseMessageHandle(recallHandle);
    if (handle === undefined) return new Rejected('badRequest', 'the recall handle is malformed');
    if (handle.topic !== topic)
      return new Rejected('badRequest', `the recall handle does not belong to topic ${topic}`);
    const outcome = await this.#state.backend.call(recall, { topic, idHash: handle.idHash }, limits);
    return mapDone(outcome, () => handle.messageId);
  }

  /**
   * Commits or rolls back a transaction. Repeating the same decision succeeds, but a commit after a rollback, or the reverse, is
   * refused.
   */
  async endTransaction(
    { topic, transactionId, messageId, resolution }: TransactionEnd,
    limits: CallLimits,
  ): Promise<Outcome<null>> {
    const refusal = this.#authorize(topic);
    if (refusal !== undefined) return refusal;
    const handle = parseMessageHandle(transactionId);
    if (handle === undefined)
      return new Rejected('transactionId', 'the transaction id is blank or malformed');
    if (handle.topic !== topic)
      return new Rejected('transactionId', `the transaction does not belong to topic ${topic}`);
    if (messageId !== '' && messageId !== handle.messageId)
      return new Rejected('transactionId', 'the transaction belongs to another message');
    if (resolution === undefined) return done(null);
    return this.#state.backend.call(endTransaction, { topic, idHash: handle.idHash, resolution }, limits);
  }

  /**
   * Registers a producer's stream to receive the transaction checks for these topics, replacing the stream's earlier topics. The
   * front must have attached the stream with `Clients.attach`.
   */
  acceptChecks(clientId: string, stream: ClientStream, topics: readonly string[]): Outcome<null> {
    for (const topic of topics) {
      const refusal = this.#authorize(topic);
      if (refusal !== undefined) return refusal;
    }
    this.#state.clients.routeChecks(clientKey(this.#rights.user, clientId), stream, topics);
    return done(null);
  }

  #authorize(topic: string): Refusal | undefined {
    return authorize(this.#rights, 'pub', 'topic', topic);
  }
}
