import { hash } from 'node:crypto';
import { Reader, Writer } from '../../../bytes/bytes.ts';
import {
  endedPrefix,
  readSubscription,
  writeSubscription,
  type ClaimChange,
  type StoredSubscription,
} from '../../../model/sessions/claims.ts';
import type { SessionRow } from '../../codecs/session-rows.ts';
import type { Projection } from '../commits/projection.ts';
import type { Transaction } from '../commits/transaction.ts';

/** The expiry of a row that lasts until it is deleted. */
const thousandYearsMs = 1000 * 365 * 24 * 3_600_000;
/** Matches the name of a subscription that has no client id. */
const globalName = /^(durable|shared)\/\//;
const noHolder = { user: '', holder: '', number: 0 };

/** Field 0 stays empty, because it is read as a list of MQTT subscriptions. */
export function subscriptionOf(row: SessionRow | undefined): StoredSubscription | null {
  const field = row?.fields[1];
  return field === undefined ? null : readSubscription(new Reader(field));
}

/** Returns the names of the rows that may hold a claim. */
export function holdNames(row: SessionRow): readonly string[] {
  return row.fields[2]?.toString().split(' ') ?? [row.name];
}

/**
 * Reads and writes the rows of one claim within a transaction. An exclusive claim is held through its own row. A shared
 * subscription's row instead lists one member row for each consumer, so that each consumer ends with its own holder.
 */
export class ClaimRows {
  readonly ended: string[] = [];
  readonly #transaction: Transaction;
  readonly #projection: Projection;
  readonly #name: string;

  constructor(transaction: Transaction, projection: Projection, name: string) {
    this.#transaction = transaction;
    this.#projection = projection;
    this.#name = name;
  }

  get subscription(): StoredSubscription | null {
    return subscriptionOf(this.#transaction.session(this.#name));
  }

  /** The user who last held the claim. It is '' if the name is global or authentication was disabled. */
  get owner(): string {
    return globalName.test(this.#name) ? '' : (this.#transaction.session(this.#name)?.user ?? '');
  }

  holds(): SessionRow[] {
    const row = this.#transaction.session(this.#name);
    return (row === undefined ? [] : holdNames(row))
      .flatMap((name) => this.#transaction.session(name) ?? [])
      .filter(({ holder }) => holder !== '');
  }

  holdOf({ holder, number }: ClaimChange): SessionRow | undefined {
    return this.holds().find((row) => row.holder === holder && row.connection === number);
  }

  /** Returns false if the rows exceed a bound of the table. */
  hold(change: ClaimChange, subscription: StoredSubscription | null): boolean {
    if (subscription === null) return this.#open(this.#name, change, 0);
    const definition = writeSubscription(new Writer(), subscription).finish();
    if (!subscription.isShared)
      return this.#open(this.#name, change, thousandYearsMs) && this.#setFields(definition);
    const member = `member/${hash('md5', `${change.holder} ${change.number}`, 'base64url')}`;
    const members = Buffer.from([...this.holds().map(({ name }) => name), member].join(' '));
    return (
      this.#open(member, change, 0) &&
      this.#open(this.#name, { ...noHolder, user: change.user }, thousandYearsMs) &&
      this.#setFields(definition, members)
    );
  }

  delete(): void {
    if (this.#transaction.session(this.#name) === undefined) return;
    const { subscription } = this;
    this.#transaction.write({ kind: 'deleteSession', ...this.#transaction.keyOf(this.#name) });
    if (subscription === null) return;
    this.#open(endedPrefix + subscription.group, noHolder, thousandYearsMs);
    this.ended.push(subscription.group);
  }

  /** Deletes a non-durable subscription that has no consumers. */
  deleteIfAbandoned(): void {
    if (this.subscription?.isDurable === false && this.holds().length === 0) this.delete();
  }

  #open(name: string, { user, holder, number }: typeof noHolder, expiryMs: number): boolean {
    const epoch = this.#projection.nextEpoch();
    const row = { ...this.#transaction.keyOf(name), user, holder, connection: number, epoch, expiryMs };
    // The row of an ended subscription replaces a larger one, so it is stored even if the table exceeds a lowered quota.
    const isBounded = !name.startsWith(endedPrefix);
    return this.#transaction.write(
      { kind: 'openSession', isResumed: false, will: undefined, ...row },
      isBounded,
    );
  }

  #setFields(...values: readonly Buffer[]): boolean {
    const key = this.#transaction.keyOf(this.#name);
    return this.#transaction.write({ kind: 'changeSession', fields: [undefined, ...values], ...key });
  }
}
