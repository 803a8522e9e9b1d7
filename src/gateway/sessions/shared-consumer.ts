import { randomUUID } from 'node:crypto';
import type { Outcome } from '../../errors/outcome.ts';
import { messageView } from '../../model/message/message-record.ts';
import type { StoredMqttMessage } from '../../model/mqtt/message.ts';
import { parseShared } from '../../model/mqtt/names.ts';
import { readMqttMessages } from '../../model/mqtt/records.ts';
import { sharedGroupName, type ShareChange } from '../../model/mqtt/shared-groups.ts';
import type { GiveBackCause } from '../../proto/consume/requests.ts';
import type { Delivery } from '../../store/api.ts';
import { formatHandle, parseHandle } from '../../store/consumers/handle.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { giveBackRun } from '../operations/give-back-run.ts';
import { ack } from '../operations/receive.ts';
import { changeShare } from '../operations/shared-groups.ts';
import { Feed, type FeedHost } from '../receive/feed.ts';

export interface LeasedMessage {
  readonly message: StoredMqttMessage;
  readonly handle: string;
  /** The first delivery is attempt 1. */
  readonly attempt: number;
}

export interface SharedFeedHost extends Omit<FeedHost, 'deliver'> {
  readonly deliver: (messages: readonly LeasedMessage[]) => void;
}

/**
 * One broker's consumer in the consumer group of a shared subscription. It serves many clients, so its requests have no user: the
 * front must authorize each client's subscription and deliveries.
 */
export class SharedConsumer {
  readonly #backend: ClusterBackend;
  readonly #keys: { readonly topic: string; readonly group: string };
  readonly #filter: string;
  readonly #id = `mqtt-${randomUUID()}`;

  /** @param filter a valid filter of the form `$share/NAME/FILTER` */
  constructor(backend: ClusterBackend, topic: string, filter: string) {
    this.#backend = backend;
    this.#keys = { topic, group: sharedGroupName(topic, filter) };
    this.#filter = filter;
  }

  /**
   * A join creates the consumer group at the end of the topic if it is missing, and must be repeated every
   * `sharedLimits.heartbeatMs`. A leave ends the consumer's leases, and deletes the group if it has no other subscribers.
   */
  change(action: ShareChange['action'], limits: CallLimits): Promise<Outcome<null>> {
    const change = { topic: this.#keys.topic, filter: this.#filter, consumer: this.#id, action };
    return this.#backend.call(changeShare, change, limits);
  }

  /** Returns a feed whose leases last while the consumer is joined. It charges no bytes against its credit. */
  feed(host: SharedFeedHost): Feed {
    const filter = { kind: 'mqtt', expression: parseShared(this.#filter)?.filter ?? '' } as const;
    return new Feed(
      this.#backend,
      { ...this.#keys, clientId: this.#id, filter, leaseMs: 0 },
      {
        ...host,
        authorize: () => undefined,
        deliver: ({ deliveries }) => {
          host.deliver(deliveries.flatMap(messagesOf));
          return 0;
        },
      },
    );
  }

  ack(handles: readonly string[], limits: CallLimits): Promise<Outcome<unknown>> {
    const entries = handles.map((handle) => ({ handle, messageId: '' }));
    return this.#backend.call(ack, { ...this.#keys, entries }, limits);
  }

  giveBack(handle: string, cause: GiveBackCause, limits: CallLimits): Promise<Outcome<unknown>> {
    return giveBackRun(this.#backend, { ...this.#keys, ...cause, handle, count: 1, invisibleMs: 0 }, limits);
  }
}

function messagesOf({ record, handle, attempt }: Delivery): LeasedMessage[] {
  const first = parseHandle(handle);
  if (first === undefined) return [];
  const leased: LeasedMessage[] = [];
  for (let at = 0; at < record.length; at += messageView.bytes(record, at))
    for (const message of readMqttMessages(record.subarray(at, at + messageView.bytes(record, at))))
      leased.push({ message, attempt, handle: formatHandle({ ...first, offset: message.offset }) });
  return leased;
}
