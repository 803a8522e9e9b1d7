import type { Qos, StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { SessionChange } from '../../../model/sessions/requests.ts';
import type { Session } from '../../../model/sessions/session.ts';
import type { Link } from '../wire/link.ts';
import type { Acknowledgement, Problem, Subscribe, Unsubscribe } from '../wire/packets.ts';

export { sessionField } from '../../../model/mqtt/session-fields.ts';

/** `expiryMs` is set, to 0, only by `detach`, to end a session whose messages retention has deleted. */
export type Progress = Pick<SessionChange, 'position' | 'followsMark' | 'fields' | 'expiryMs'>;

/** A connected client, as the code that delivers its messages sees it. */
export interface Recipient {
  readonly link: Link;
  readonly clientId: string;
  /** The user against whose quotas the client counts. @default none */
  readonly quotaUser?: string;
  /** Whether the session outlives its connection. Otherwise its progress is never saved. */
  readonly isPersistent: boolean;
  readonly receiveMaximum: number;
  /** Whether deliveries must wait for the next connection, because this one's token or certificate has lapsed. */
  readonly hasLapsed?: boolean;
  maySubscribe(filter: string): boolean;
  mayReceive(name: string): boolean;
  /** The total length of the access rules that `mayReceive` checks. @default 0 */
  readonly ruleChars?: number;
  onSubscribeRefused(filter: string, problem: Problem): void;
  /**
   * Stores progress, in the order of the calls. Calls `then` once it is committed, or with `isStored` false if the session would
   * be too large. If the progress cannot be stored for another reason, the connection closes and `then` is never called.
   */
  save(progress: Progress, then?: (isStored: boolean) => void): void;
}

/** Delivers the messages of one connection's subscriptions. */
export interface Subscriber {
  readonly hasSubscriptions: boolean;
  /**
   * Subscribes, sends each SUBACK, and calls `then` in a later microtask or turn. The caller must hold back the client's packets until
   * then, so that they take effect in order and a PUBLISH that follows the SUBSCRIBE reaches the new subscription.
   */
  subscribe(packets: readonly Subscribe[], then?: () => void): void;
  unsubscribe(packets: readonly Unsubscribe[], then?: () => void): void;
  /** Handles PUBACK, PUBREC and PUBCOMP. */
  acknowledge(packet: Acknowledgement): void;
  drained(): void;
  /** Stops delivering, and returns the exact progress to store when the session is closed. No later mark may be stored first. */
  detach(): Progress;
}

/** All subscribers of one broker. */
export interface Subscribers {
  /** Resumes the session's deliveries. The CONNACK must have been sent. */
  attach(recipient: Recipient, session: Session): Subscriber;
  /**
   * Returns the offset below which all sessions that follow the mark are done, or undefined if there is nothing new to store. It
   * first calls `save` for the sessions that start or stop following. The mark must not be stored before those changes.
   */
  nextMark(): number | undefined;
  close(): void;
}

/** Why a matching message was not sent to a client. */
export type DropCause = 'expired' | 'tooLarge' | 'notAuthorized';

export interface SubscribersOptions {
  /** Returns the time by which messages expire. */
  readonly wallMs: () => number;
  /** @default the default of `mqtt.maxSubscriptions` */
  readonly maxSubscriptions?: number;
  /** The size of the `SubscriptionBudget`. @default a quarter of the heap limit */
  readonly subscriptionBytes?: number;
  /** Without it, shared subscriptions are refused. */
  readonly shared?: SharedSubscriptions;
  /** Called for each PUBLISH packet that is sent. */
  readonly onDelivered?: (qos: Qos) => void;
  /** `isDiscard` is false if the message stays in the retained table, or goes to another member of a shared subscription. */
  readonly onDropped?: (cause: DropCause, isDiscard: boolean) => void;
  /** Called when clients wait or are disconnected because reads keep failing, or because retention has deleted their messages. */
  readonly onWarning?: (text: string) => void;
  /** How much of the end of the topic stays in memory. As much again is cached for clients that are further behind. @default 16 MiB */
  readonly tailBytes?: number;
}

/** One connection's part in a shared subscription. */
export interface SharedMember {
  readonly user?: string | undefined;
  /** Whether `offer` would accept a message now. */
  readonly hasRoom: boolean;
  /**
   * Sends the message at QoS 1 at most. If this returns true, `settle` is called exactly once, possibly at once: with true when the
   * message is acknowledged, sent at QoS 0 or expired, and with false if the connection ended first or this client cannot receive it.
   */
  offer(message: StoredMqttMessage, settle: (isConsumed: boolean) => void): boolean;
}

export interface Membership {
  /** Tells the subscription that the member has room, for the first time or again. */
  ready(): void;
  /** Called when the client has unsubscribed, or its connection has ended. */
  leave(): void;
}

export interface SharedSubscriptions {
  /**
   * Called for a SUBSCRIBE, before the subscription is stored, and when a session resumes. The promise never rejects.
   * @param filter the whole valid filter, `$share/NAME/FILTER`, or a filter that matches client events
   */
  join(filter: string, member: SharedMember): Promise<Membership | Problem>;
}
