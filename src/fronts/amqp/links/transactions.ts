import type { ProtocolMetrics } from '../../../metrics/protocols.ts';
import type { Client, Transaction } from '../../destinations/contracts.ts';
import { AmqpError, errorOf, valueOf } from '../errors.ts';
import { limits } from '../limits.ts';
import { accepted, inTransaction } from './outcomes.ts';

export interface OpenTransaction {
  readonly id: Buffer;
  readonly work: Transaction;
  /** The coordinator link that declared the transaction. */
  readonly owner: object;
  /** The encoded state of an accepted send. Sharing it lets consecutive sends share a disposition. */
  readonly accepted: Buffer;
  /** The deliveries that it accepts, each as one number made from the delivery id and the channel. */
  readonly deliveries: Set<number>;
  /** The number of its messages whose last frame has not arrived. */
  partialMessages: number;
  /** Why the transaction can no longer commit. */
  failure: string | undefined;
}

export function unknownTransaction(): AmqpError {
  return new AmqpError('amqp:transaction:unknown-id', 'the transaction does not exist or has ended');
}

/** A connection's open transactions. Any of its sessions may use them. */
export class Transactions {
  readonly #client: Client;
  readonly #counts: ProtocolMetrics['transactions'];
  readonly #open = new Map<string, OpenTransaction>();
  readonly #library: string;
  #rollbacks = 0;
  #discharging = 0;
  #nextId = 1;

  constructor(client: Client, metrics: ProtocolMetrics, library: string) {
    this.#client = client;
    this.#counts = metrics.transactions;
    this.#library = library;
  }

  /** The number of transactions that have been rolled back, including refused commits. */
  get rollbacks(): number {
    return this.#rollbacks;
  }

  /** Returns the id of a new transaction. */
  declare(owner: object): Buffer {
    if (this.#open.size + this.#discharging >= limits.transactions)
      throw new AmqpError(
        'amqp:resource-limit-exceeded',
        `a connection may have at most ${limits.transactions} open transactions`,
      );
    const work = valueOf(this.#client.begin());
    const key = String(this.#nextId++);
    const id = Buffer.from(key);
    this.#open.set(key, {
      id,
      work,
      owner,
      accepted: inTransaction(id, accepted),
      deliveries: new Set(),
      partialMessages: 0,
      failure: undefined,
    });
    return id;
  }

  find(id: Buffer | undefined): OpenTransaction | undefined {
    return id === undefined ? undefined : this.#open.get(id.toString());
  }

  /** @throws AmqpError if a commit had no effect, or a fatal one if its outcome is unknown */
  async discharge(id: Buffer, action: 'commit' | 'rollBack'): Promise<void> {
    const transaction = this.find(id);
    if (transaction === undefined) throw unknownTransaction();
    this.#open.delete(id.toString());
    if (transaction.partialMessages > 0) transaction.failure ??= 'one of its messages was incomplete';
    this.#discharging += 1;
    try {
      await (action === 'commit' ? this.#commit(transaction) : this.#rollBack(transaction));
    } finally {
      this.#discharging -= 1;
    }
  }

  async rollBackAll(owner: object): Promise<void> {
    const owned = [...this.#open.values()].filter((transaction) => transaction.owner === owner);
    await Promise.all(owned.map(({ id }) => this.discharge(id, 'rollBack')));
  }

  async #commit(transaction: OpenTransaction): Promise<void> {
    if (transaction.failure !== undefined) {
      await this.#rollBack(transaction);
      throw this.#rollbackError(`the transaction was rolled back: ${transaction.failure}`);
    }
    const outcome = await transaction.work.commit();
    if (outcome.kind === 'done') {
      this.#counts.committed += 1;
      return;
    }
    this.#counts[outcome.kind === 'refused' ? 'rolledBack' : 'unknown'] += 1;
    if (outcome.kind === 'unknown') throw errorOf(outcome);
    this.#rollbacks += 1;
    throw this.#rollbackError(errorOf(outcome).message);
  }

  /** Qpid JMS 2.10 reports the standard condition as a commit in doubt, and any other condition as a rollback. */
  #rollbackError(reason: string): AmqpError {
    const condition = 'amqp:transaction:rollback';
    return this.#library === 'QpidJMS'
      ? new AmqpError('amqp:precondition-failed', `${condition}: ${reason}`)
      : new AmqpError(condition, reason);
  }

  async #rollBack({ work }: OpenTransaction): Promise<void> {
    this.#counts.rolledBack += 1;
    this.#rollbacks += 1;
    const outcome = await work.rollBack();
    // A rollback must not be rejected. Closing the connection frees the messages that could not be returned.
    if (outcome.kind !== 'done') throw errorOf(outcome, 'amqp:connection:forced');
  }
}
