import { refused, type Outcome } from '../../errors/outcome.ts';
import { classicContent, type ClassicContent } from '../../model/classic/content.ts';
import { classicRecord } from '../../model/classic/record.ts';
import { messageView } from '../../model/message/message-record.ts';
import { retryKey } from '../../model/resource-key.ts';
import { acceptedTypes } from '../../model/topics.ts';
import { deadLetterReason } from '../../store/messages/dead-letter.ts';
import { deadLetterOfRetry } from '../../store/messages/retry-copy.ts';
import { authorize, type Rights } from '../access/rights.ts';
import type { CallLimits } from '../call-limits.ts';
import type { GatewayState } from '../gateway-state.ts';
import { readAt, storeRetry } from '../operations/classic-queues.ts';
import { validated } from '../validate/rejected.ts';
import { topicInView } from '../view/topics.ts';
import { authorizeReadingAt } from './access.ts';
import { checkSend, uniqueKey } from './prepare.ts';
import { byUser } from '../../model/quotas.ts';

/** What happens to a message that a consumer failed to process: another delivery after a delay, or the dead-letter topic. */
export type RetryFate = { readonly delayMs: number } | keyof typeof deadLetterReason;

export interface SendBack {
  readonly group: string;
  readonly physicalOffset: number;
  /** The id under which the consumer knows the stored message. */
  readonly offsetMessageId: string;
  /** The message id that the consumer has sent, or '' if it has sent none. */
  readonly messageId: string;
  /** Decides the message's fate, given how often it has been retried so far. */
  readonly fateOf: (reconsumeTimes: number) => RetryFate;
}

/** The properties that controlled the first delivery, and that must not affect a retry. */
export const spentProperties = [
  'TRAN_MSG',
  'PGROUP',
  'DELAY',
  'TIMER_DELIVER_MS',
  'TIMER_DELAY_MS',
  'TIMER_DELAY_SEC',
];

/** Stores the retries and dead letters of classic consumers in one broker group. */
export class ClassicRetries {
  readonly #state: GatewayState;
  readonly #rights: Rights;
  readonly #brokerGroup: string;

  constructor(state: GatewayState, rights: Rights, brokerGroup: string) {
    this.#state = state;
    this.#rights = rights;
    this.#brokerGroup = brokerGroup;
  }

  /** Stores a copy of the message at a physical offset for another attempt, or as a dead letter. */
  async sendBack(
    { group, physicalOffset, offsetMessageId, messageId, fateOf }: SendBack,
    limits: CallLimits,
  ): Promise<Outcome<null>> {
    const found =
      authorize(this.#rights, 'sub', 'group', group) ??
      (await this.#state.backend.call(readAt, { brokerGroup: this.#brokerGroup, physicalOffset }, limits));
    if (found.kind !== 'done') return found;
    const record = found.value;
    if (record === null || !messageView.isMessage(record, 0))
      return refused('INVALID_ARGUMENT', `no message is stored at offset ${physicalOffset}`);
    const failed = classicContent(record);
    const refusal = authorizeReadingAt(this.#rights, failed.topic, physicalOffset);
    if (refusal !== undefined) return refusal;
    // After a restore, another message may have this offset. The refusal makes the consumer send its own copy.
    if (!mayIdentify(messageId, record, physicalOffset))
      return refused('INVALID_ARGUMENT', `the message at offset ${physicalOffset} has another id`);
    const isRetry = failed.topic === retryKey(group);
    const properties = new Map(failed.properties);
    if (!isRetry) properties.set('RETRY_TOPIC', failed.topic).set('ORIGIN_MESSAGE_ID', offsetMessageId);
    const origin = isRetry
      ? failed.origin
      : { queueId: messageView.queueId(record, 0), queueOffset: messageView.queueOffset(record, 0) };
    const retry = { ...failed, properties, origin, reconsumeTimes: failed.reconsumeTimes + 1 };
    return this.#store(group, retry, fateOf(failed.reconsumeTimes), limits);
  }

  /** Stores a copy that the consumer built itself. Consumers do so if `sendBack` fails, and orderly consumers always do. */
  async sendCopy(
    group: string,
    content: ClassicContent,
    fate: RetryFate,
    limits: CallLimits,
  ): Promise<Outcome<null>> {
    const { wallMs, delayMsMax } = this.#state;
    const checked =
      authorize(this.#rights, 'sub', 'group', group) ??
      validated(() =>
        checkSend({ content, handling: { type: 'NORMAL' } }, { nowMs: wallMs(), delayMsMax }, true),
      );
    return checked.kind === 'done'
      ? this.#store(group, { ...content, origin: undefined }, fate, limits)
      : checked;
  }

  #store(
    group: string,
    content: ClassicContent,
    fate: RetryFate,
    limits: CallLimits,
  ): Promise<Outcome<null>> {
    const { backend, wallMs } = this.#state;
    const properties = new Map(content.properties);
    for (const name of spentProperties) properties.delete(name);
    const retry = { ...content, topic: retryKey(group), properties };
    const named = properties.get('RETRY_TOPIC') ?? '';
    // A redrive publishes the dead letter to its original topic. A consumer must not use that to publish without the right to.
    const origin =
      retry.origin !== undefined || this.#rights.may('pub', 'topic', named)
        ? topicInView(backend.view, named)
        : undefined;
    const [type = 'NORMAL'] = acceptedTypes(origin?.type ?? 'NORMAL');
    const topic = origin?.name ?? retry.topic;
    const record =
      typeof fate === 'string'
        ? deadLetterOfRetry(
            retry,
            { topic, type },
            { group, attempts: retry.reconsumeTimes, reason: deadLetterReason[fate] },
            uniqueKey(),
          )
        : classicRecord(retry, { type: 'DELAY', timeMs: wallMs() + fate.delayMs }, uniqueKey());
    return backend.call(
      storeRetry,
      byUser(this.#rights, {
        brokerGroup: this.#brokerGroup,
        group,
        topic,
        isDeadLetter: typeof fate === 'string',
        record,
      }),
      limits,
    );
  }
}

/** Clients send either no id, the message's own id, or an offset message id, which ends with the physical offset. */
function mayIdentify(id: string, record: Buffer, physicalOffset: number): boolean {
  return (
    id === '' ||
    id === messageView.messageId(record, 0) ||
    Number.parseInt(id.slice(-16), 16) === physicalOffset
  );
}
