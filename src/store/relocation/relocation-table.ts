import { pick } from '../../bytes/bytes.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { readNumbers, writeNumbers } from '../codecs/numbers.ts';
import type { RowFormat, RowKey } from '../codecs/session-rows.ts';
import { RowTable } from '../row-table.ts';

const phases = ['bound', 'arriving', 'frozen', 'moved'] as const;

/** Marks a row without `isBound` in the byte of its phase (data format 8). */
const unboundFlag = 0x80;
/** Marks a row that ends with `movedEnds` (data format 9). */
const movedEndsFlag = 0x40;

/** The `attempt` of a hidden copy that the source has selected for the next activation (data format 9). */
const selected = 'selected';

/** A topic that is or would be relocated. The row's name is the topic, and its `topic` is '', so that it outlives the topic. */
export interface Relocation extends RowKey {
  /**
   * - `bound`: this broker group serves the topic.
   * - `arriving`: the topic is a hidden copy, and `source` still serves it.
   * - `frozen`: this broker group must not serve the topic, because `target` may have activated it.
   * - `moved`: `target` serves the topic.
   */
  readonly phase: (typeof phases)[number];
  /** Whether the topic must stay in one broker group, because atomic commits use it. */
  readonly isBound: boolean;
  /** The broker group from which the topic came, or '', and the id of that broker group's history. */
  readonly source: string;
  readonly history: number;
  readonly target: string;
  readonly attempt: string;
  /** When the topic moved away, on the leader's clock. */
  readonly movedMs: number;
  /** For each queue of a part that has moved, the offset below which another broker group has its messages. */
  readonly movedEnds: readonly number[];
}

/** What a target remembers about the source `name`. */
interface Transfer extends RowKey {
  /** The newest attempt whose topics were activated. */
  readonly activated: string;
  /** The start of a state item that continues in the next log entry. */
  readonly partial: Buffer;
}

const relocationFormat: RowFormat<Relocation> = {
  write(writer, row) {
    const flags = (row.isBound ? 0 : unboundFlag) + (row.movedEnds.length > 0 ? movedEndsFlag : 0);
    writer.string(row.name).u8(phases.indexOf(row.phase) + flags);
    writer.string(row.source).varint(row.history);
    writer.string(row.target).string(row.attempt).varint(row.movedMs);
    if (row.movedEnds.length > 0) writeNumbers(writer, row.movedEnds);
  },
  read(reader) {
    const [name, byte] = [reader.string(), reader.u8()];
    return {
      topic: '',
      name,
      phase: pick(phases, byte % movedEndsFlag),
      isBound: byte < unboundFlag,
      source: reader.string(),
      history: reader.varint(),
      target: reader.string(),
      attempt: reader.string(),
      movedMs: reader.varint(),
      movedEnds: (byte & movedEndsFlag) === 0 ? [] : readNumbers(reader),
    };
  },
  sizeOf: ({ name }) => name.length,
};

const transferFormat: RowFormat<Transfer> = {
  write: (writer, row) => void writer.string(row.name).string(row.activated).bytes(row.partial),
  read: (reader) => ({
    topic: '',
    name: reader.string(),
    activated: reader.string(),
    partial: reader.bytes(),
  }),
  sizeOf: ({ partial }) => partial.length,
};

const bound = {
  topic: '',
  phase: 'bound',
  isBound: true,
  source: '',
  history: 0,
  target: '',
  attempt: '',
  movedMs: 0,
  movedEnds: [],
} as const;

/** The replicated state of relocations: at most one row per topic, and one per source. */
export class RelocationTable extends RowTable<Relocation> {
  readonly transfers = new RowTable(transferFormat);
  /** The rows in any phase but `bound`, by topic. */
  readonly active = new Map<string, Relocation>();

  constructor() {
    super(relocationFormat);
  }

  rowOf(topic: string): Relocation | undefined {
    return this.get('', topic);
  }

  isBound(topic: string): boolean {
    return this.rowOf(topic)?.isBound === true;
  }

  update(topic: string, change: Partial<Relocation>): void {
    this.set({ name: topic, ...bound, ...this.rowOf(topic), ...change });
  }

  remove(topic: string): void {
    this.delete('', topic);
  }

  transferOf(source: string): Transfer {
    return (
      this.transfers.get('', source) ?? { topic: '', name: source, activated: '', partial: Buffer.alloc(0) }
    );
  }

  /** Whether only the relocation may change the topic. */
  isFenced(topic: string): boolean {
    return this.active.size > 0 && (this.active.get(topic)?.phase ?? 'moved') !== 'moved';
  }

  inPhase(phase: Exclude<Relocation['phase'], 'bound'>): Relocation[] {
    return [...this.active.values()].filter((row) => row.phase === phase);
  }

  arrivingFrom(source: string): string[] {
    return this.inPhase('arriving').flatMap((row) => (row.source === source ? row.name : []));
  }

  select(topic: string): void {
    if (this.isHidden(topic)) this.update(topic, { attempt: selected });
  }

  deselect(topic: string): void {
    if (this.rowOf(topic)?.attempt === selected) this.update(topic, { attempt: '' });
  }

  /** Returns the copies that an activation makes visible. Before data format 9, a source selects none, and moves all at once. */
  dueFrom(source: string): string[] {
    const all = this.arrivingFrom(source);
    const chosen = all.filter((name) => this.rowOf(name)?.attempt === selected);
    return chosen.length > 0 ? chosen : all;
  }

  /** Returns the topics without the hidden copies. */
  visible(live: ReadonlyMap<string, TopicConfig>): ReadonlyMap<string, TopicConfig> {
    if (this.active.size === 0) return live;
    return new Map([...live].filter(([name]) => !this.isHidden(name)));
  }

  isHidden(name: string): boolean {
    return this.active.get(name)?.phase === 'arriving';
  }

  protected override replaced(old: Relocation | undefined, row: Relocation | undefined): void {
    if (old !== undefined) this.active.delete(old.name);
    if (row !== undefined && row.phase !== 'bound') this.active.set(row.name, row);
  }
}
