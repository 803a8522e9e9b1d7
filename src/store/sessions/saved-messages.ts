import { savedFormat, sweepFormat, type SavedRow, type SweepRow } from '../codecs/session-rows.ts';
import type { SweepCommand } from '../commands/sweeps.ts';
import { RowTable } from '../row-table.ts';
import { Counts } from '../quota.ts';

/** Copies of the messages that sessions still need below their topic's sweep offset (S40). */
export class SavedMessages extends RowTable<SavedRow> {
  /** One offset serves all sessions of a topic, so advancing it takes the same time for any number of sessions. */
  readonly sweeps = new RowTable(sweepFormat);
  readonly byTopic = { rows: new Counts(), bytes: new Counts() };
  readonly #sorted = new Map<string, Float64Array>();

  constructor() {
    super(savedFormat);
  }

  sweepOf(topic: string): Pick<SweepRow, 'offset' | 'blockedBy'> {
    return this.sweeps.get(topic, '') ?? { offset: 0, blockedBy: '' };
  }

  recordAt(topic: string, offset: number): Buffer | undefined {
    return this.get(topic, String(offset))?.record;
  }

  /** Returns the offsets of the saved messages in the range [from, to), in ascending order. */
  offsetsOf(topic: string, from = 0, to = Infinity): Float64Array {
    const sorted =
      this.#sorted.get(topic) ?? Float64Array.from(this.of(topic).values(), ({ offset }) => offset).sort();
    if (sorted.length > 0) this.#sorted.set(topic, sorted);
    return sorted.subarray(countBelow(sorted, from), countBelow(sorted, to));
  }

  apply(command: SweepCommand): void {
    const { topic } = command;
    if (command.kind === 'dropSaved')
      for (const offset of command.offsets) this.delete(topic, String(offset));
    else if (command.kind === 'saveMessage') this.set({ name: String(command.offset), ...command });
    else if (command.kind === 'sweepSessions') this.sweeps.set({ name: '', ...command });
    else if (command.offset < this.sweepOf(topic).offset)
      this.sweeps.set({ name: '', blockedBy: '', ...command });
  }

  override removeTopic(topic: string): void {
    super.removeTopic(topic);
    this.sweeps.removeTopic(topic);
  }

  protected override replaced(old: SavedRow | undefined, row: SavedRow | undefined): void {
    if (old !== undefined) this.#count(old, -1);
    if (row !== undefined) this.#count(row, 1);
  }

  #count(row: SavedRow, sign: 1 | -1): void {
    this.#sorted.delete(row.topic);
    this.byTopic.rows.add(row.topic, sign);
    this.byTopic.bytes.add(row.topic, sign * savedFormat.sizeOf(row));
  }
}

/** Returns how many of the ascending offsets are below `limit`. */
export function countBelow(offsets: ArrayLike<number>, limit: number): number {
  let low = 0;
  let high = offsets.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((offsets[middle] ?? Infinity) < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
