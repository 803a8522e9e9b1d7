import { hash } from 'node:crypto';
import { hasChecksum, withChecksum } from '../generated-groups.ts';
import { parseShared } from './names.ts';

export const sharedLimits = {
  /** How often a broker that has members of a shared subscription repeats its `join`. */
  heartbeatMs: 3000,
  /** The leader ends the leases of a broker that has not repeated its `join` for this long. */
  silenceMs: 10_000,
} as const;

/** Starts, continues or ends one broker's part in a shared subscription. */
export interface ShareChange {
  readonly topic: string;
  /** The whole filter, `$share/NAME/FILTER`. */
  readonly filter: string;
  /** The client key with which the broker receives the messages. A new subscription counts against the quota of its user. */
  readonly consumer: string;
  readonly action: 'join' | 'leave';
}

/** Returns the name of a shared subscription's consumer group, `share-NAME-HASH`. */
export function sharedGroupName(topic: string, filter: string): string {
  const name = (parseShared(filter)?.name ?? '').replaceAll(/[^\w-]/g, '_').slice(0, 64);
  return withChecksum(topic, `share-${name}-${hash('sha256', `${topic}\0${filter}`).slice(0, 24)}`);
}

export function isSharedGroup(topic: string, group: string): boolean {
  return group.startsWith('share-') && hasChecksum(topic, group);
}
