import { groupOfDeadLetters, groupOfRetries } from './resource-key.ts';
import type { TopicConfig } from './topics.ts';

/** The tables of a broker group that clients can grow (docs/operations/quotas.md). */
export const quotaTables = ['topics', 'consumerGroups', 'sessions', 'claims', 'retained', 'locks'] as const;
export type QuotaTable = (typeof quotaTables)[number];

/** The maximum number of rows in each table, and the part of it that one user may own. */
export type QuotaLimits = Readonly<
  Record<QuotaTable, number> & { [Table in QuotaTable as `${Table}PerUser`]?: number | undefined }
>;

export const defaultQuotas: QuotaLimits = {
  topics: 100_000,
  consumerGroups: 50_000,
  sessions: 100_000,
  claims: 100_000,
  retained: 100_000,
  locks: 100_000,
};
/** The part of a table that one user may fill by default. It is large, because a whole fleet often shares one user. */
export const userShare = 0.8;

export const quotaNouns: Readonly<Record<QuotaTable, string>> = {
  topics: 'topics',
  consumerGroups: 'consumer groups',
  sessions: 'MQTT sessions',
  claims: 'AMQP and STOMP client ids, subscriptions and temporary destinations',
  retained: 'retained messages',
  locks: 'queue locks',
};

export function perTable<T>(create: () => T): Record<QuotaTable, T> {
  return {
    topics: create(),
    consumerGroups: create(),
    sessions: create(),
    claims: create(),
    retained: create(),
    locks: create(),
  };
}

/** A request that may create something, which then counts against the user's quota. */
export type ByUser<Request> = Request & { readonly user?: string };

export function byUser<Request extends object>(
  { user }: { readonly user: string },
  request: Request,
): ByUser<Request> {
  return user === '' ? request : { user, ...request };
}

/** Returns the consumer group to which a retry or dead-letter topic belongs. */
export function groupOwning(topic: string): string | undefined {
  return groupOfRetries(topic) ?? groupOfDeadLetters(topic);
}

/** Returns the number of rows that a consumer group takes on a topic. Its memory grows with the number of queues. */
export function groupRows({ name, queues }: TopicConfig, group: string): number {
  return groupOwning(name) === group ? 0 : Math.ceil(queues / 16);
}

export interface Amount {
  readonly rows: number;
  readonly bytes: number;
}

const nothing: Amount = { rows: 0, bytes: 0 };

/** The size of a table, in total and by user. The rows of the user '' have no owner. */
export class Usage {
  total = nothing;
  readonly users = new Map<string, Amount>();

  of(user: string): Amount {
    return this.users.get(user) ?? nothing;
  }

  add(user: string, rows: number, bytes = 0): void {
    this.total = { rows: this.total.rows + rows, bytes: this.total.bytes + bytes };
    if (user === '') return;
    const old = this.of(user);
    if (old.rows + rows === 0 && old.bytes + bytes === 0) this.users.delete(user);
    else this.users.set(user, { rows: old.rows + rows, bytes: old.bytes + bytes });
  }
}
