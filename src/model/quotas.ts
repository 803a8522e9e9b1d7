import { groupOfDeadLetters, groupOfRetries } from './resource-key.ts';
import type { TopicConfig } from './topics.ts';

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

/** Every entry about a quota in `BrokerStatus.problems` starts with this text. Clients select their advice by it. */
export const quotaProblem = 'a quota has been reached';
export const quotaAdvice =
  'reduce the use, or raise that key on all brokers of the group; see docs/runbooks/quota-full.md';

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
