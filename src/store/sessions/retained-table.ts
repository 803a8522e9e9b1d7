import type { RetainedCommand } from '../commands/sessions.ts';
import { RowTable } from '../row-table.ts';
import { retainedFormat, type RetainedRow } from '../codecs/session-rows.ts';
import { SortedNames } from './sorted-names.ts';
import { Usage } from '../../model/quotas.ts';

/** The retained message of each name. */
export class RetainedTable extends RowTable<RetainedRow> {
  readonly usage = new Usage();
  readonly #names = new Map<string, SortedNames>();

  constructor() {
    super(retainedFormat);
  }

  namesOf(topic: string): Pick<SortedNames, 'ceiling'> {
    return this.#names.get(topic) ?? new SortedNames();
  }

  apply(command: RetainedCommand): void {
    const { topic, name, offset } = command;
    if (command.kind === 'retain') this.set(command);
    else if (this.get(topic, name)?.offset === offset) this.delete(topic, name);
  }

  #count(row: RetainedRow | undefined, sign: 1 | -1): void {
    if (row !== undefined) this.usage.add(row.user ?? '', sign, sign * this.format.sizeOf(row));
  }

  protected override replaced(old: RetainedRow | undefined, row: RetainedRow | undefined): void {
    this.#count(old, -1);
    this.#count(row, 1);
    if (old === undefined && row !== undefined) {
      const names = this.#names.get(row.topic) ?? new SortedNames();
      names.add(row.name);
      this.#names.set(row.topic, names);
    } else if (old !== undefined && row === undefined) {
      if (this.of(old.topic).size === 0) this.#names.delete(old.topic);
      else this.#names.get(old.topic)?.delete(old.name);
    }
  }
}
