import { createHash } from 'node:crypto';
import { encodeUser, type AccessChange, type User } from './access-codec.ts';
import { SyncedRecords } from './synced-records.ts';
import { changedUser, decodeUserRecord, userForm, userOf, type UserRecord } from './user-record.ts';

/** The table of users and their access rules, which is part of the replicated state (docs/security.md). */
export class AccessTable {
  readonly records = new SyncedRecords(userForm);
  /** Called when a user is created, changed or deleted. */
  onChange: ((name: string) => void) | undefined;
  readonly #users = new Map<string, User>();
  #digest: string | undefined;

  get users(): ReadonlyMap<string, User> {
    return this.#users;
  }

  /** A hash of all users. Replicas with the same users have the same digest. */
  get digest(): string {
    this.#digest ??= digestOf(this.#users.values());
    return this.#digest;
  }

  /** Applies a change and returns the names of the users whose records changed. A change to an unknown user has no effect. */
  apply(change: AccessChange): readonly string[] {
    if (change.kind === 'adoptUser') return this.#merge(decodeUserRecord(change.record));
    const record = changedUser(this.records.get(change.user), change);
    if (record === undefined) return [];
    if (change.stamp !== undefined) return this.#merge(record);
    if (record.deleted) this.records.remove(record.name);
    else this.records.put({ ...record, rules: record.rules.filter(({ deleted }) => !deleted) });
    this.#updateView(record.name);
    return [record.name];
  }

  restore(record: UserRecord): void {
    this.records.put(record);
    this.#updateView(record.name);
  }

  #merge(record: UserRecord): readonly string[] {
    const names = this.records.merge(record);
    for (const name of names) this.#updateView(name);
    return names;
  }

  #updateView(name: string): void {
    const record = this.records.get(name);
    const user = record && userOf(record);
    if (user === undefined) this.#users.delete(name);
    else this.#users.set(name, user);
    this.#digest = undefined;
    this.onChange?.(name);
  }
}

function digestOf(users: Iterable<User>): string {
  const hash = createHash('sha256');
  for (const user of sortedUsers(users)) hash.update(encodeUser(user));
  return hash.digest('hex');
}

/** Sorts users by name. Names are compared by UTF-16 code units, so that every replica produces the same order. */
export function sortedUsers(users: Iterable<User>): readonly User[] {
  return [...users].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
