import { encodeCommand, type Command } from '../../commands/commands.ts';
import { addRecord } from '../command-work.ts';
import type { PendingRecords, Waiting } from '../delays-and-transactions/pending-records.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';

/** A delayed or uncommitted message that is being migrated to another broker group. */
export interface MigratingMessage {
  readonly pending: PendingRecords;
  readonly waiting: Waiting;
  readonly idHash: Buffer;
  /** The destination broker group, as an index into the topic's `placement.groups`. */
  readonly part: number;
}

const commandBytes = 32;

/**
 * Writes one migration command per message to the log. A `carry` command records the message's destination broker group, and a
 * `carried` command records that the destination has stored the message. Until the log entry is applied, no other request may
 * deliver, recall, commit or roll back these messages.
 */
export class MigrationWork implements Work {
  readonly bytes: number;
  readonly #messages: readonly MigratingMessage[];
  readonly #kind: 'carry' | 'carried';
  readonly #over: () => void;
  #logged: MigratingMessage[] = [];

  constructor(kind: 'carry' | 'carried', messages: readonly MigratingMessage[], over: () => void) {
    this.bytes = messages.length * commandBytes;
    this.#kind = kind;
    this.#messages = messages;
    this.#over = over;
  }

  emit(draft: DraftBuilder): boolean {
    for (const message of this.#messages) {
      const { pending, waiting } = message;
      if (!pending.isIdle(waiting)) continue;
      addRecord(draft, encodeCommand(this.#commandOf(message)));
      pending.ending.add(waiting.number);
      this.#logged.push(message);
    }
    if (this.#logged.length === 0) this.#over();
    return this.#logged.length > 0;
  }

  #commandOf({ idHash, part }: MigratingMessage): Command {
    return this.#kind === 'carry' ? { kind: 'carry', idHash, part } : { kind: 'carried', idHash };
  }

  undo(): void {
    this.#release();
  }

  applied(): void {
    this.#release();
    this.#over();
  }

  failed(): void {
    this.#release();
    this.#over();
  }

  #release(): void {
    for (const { pending, waiting } of this.#logged) pending.ending.delete(waiting.number);
    this.#logged = [];
  }
}
