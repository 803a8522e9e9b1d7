// A claim reserves a name in the whole cluster: a JMS client id, a temporary destination or a subscription. It is a row of the
// sessions table. Unlike an MQTT session, it cannot be taken from a holder that is alive.
import type { Reader, Writer } from '../../bytes/bytes.ts';

export const claimLimits = {
  /** A holder that has been silent for this long loses a claim that another connection wants. */
  silenceMs: 3000,
  /** The maximum number of consumers of one shared subscription. */
  members: 1024,
} as const;

/** The topic that holds the claims and the messages of temporary destinations. It is created when the first client connects. */
export const claimsTopic = 'amqp';

/** Starts the name of a row that lists the consumer group of an ended subscription, until a front has deleted that group. */
export const endedPrefix = 'ended/';

export interface StoredSubscription {
  readonly topic: string;
  readonly group: string;
  /** '' selects all messages. */
  readonly selector: string;
  readonly isDurable: boolean;
  readonly isShared: boolean;
  /** Set if an unshared subscription omits the messages of its own client id. It needs data format 7. */
  readonly noLocal?: true;
}

export interface Claim {
  /** Null if the claim is a client id or a temporary destination. */
  readonly subscription: StoredSubscription | null;
}

export const claimActions = ['hold', 'release', 'delete'] as const;

/** `hold` joins the stored subscription if only its group differs from `subscription`, and otherwise replaces it. */
export interface ClaimChange extends Claim {
  readonly action: (typeof claimActions)[number];
  readonly topic: string;
  readonly name: string;
  readonly user: string;
  readonly holder: string;
  /** Unique among the holder's claims. A release repeats the number of its hold. */
  readonly number: number;
  /** The group of the stored subscription for which the front has authorized a hold or deletion, or '' if it found none. */
  readonly expectedGroup: string;
}

export const claimStates = ['done', 'changed', 'locked'] as const;

export interface ClaimResult extends Claim {
  /** `changed` means that the stored subscription does not have the expected group. */
  readonly state: (typeof claimStates)[number];
  /** After a hold, the epoch by which the leader revokes it. */
  readonly epoch: number;
  /** If the claim is locked, how many requests this leader has received from its holders. An increase proves that one is alive. */
  readonly holderRequests: number;
  /** The consumer groups of ended subscriptions, which the front must delete. */
  readonly ended: readonly string[];
}

/** The last byte of a stored subscription has this value for `noLocal`, and is otherwise 1 if it is shared. */
const noLocalMode = 2;

export function writeSubscription(writer: Writer, subscription: StoredSubscription | null): Writer {
  if (subscription === null) return writer.string('');
  const { topic, group, selector, isDurable, isShared, noLocal } = subscription;
  return writer
    .string(topic)
    .string(group)
    .string(selector)
    .u8(Number(isDurable))
    .u8(noLocal === true ? noLocalMode : Number(isShared));
}

export function readSubscription(reader: Reader): StoredSubscription | null {
  const topic = reader.string();
  if (topic === '') return null;
  const [group, selector] = [reader.string(), reader.string()];
  const [isDurable, mode] = [reader.u8() === 1, reader.u8()];
  return {
    topic,
    group,
    selector,
    isDurable,
    isShared: mode === 1,
    ...(mode === noLocalMode && { noLocal: true }),
  };
}
