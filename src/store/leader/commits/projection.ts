import { sessionLimits } from '../../../model/sessions/session.ts';
import type { RowTable } from '../../sessions/row-table.ts';
import type { RetainedRow, RowKey, SessionRow } from '../../codecs/session-rows.ts';
import type { SessionState } from '../../sessions/session-state.ts';
import type { TopicState } from '../../topics/topics.ts';
import { SweepFence } from './sweep-fence.ts';

/** An effect of a log entry in flight. Exactly one of the methods is called, unless leadership ends first. */
export interface Effect {
  applied(): void;
  undo(): void;
}

interface Bounds {
  readonly rows: number;
  readonly rowBytes: number;
  readonly bytes: number;
}

/** A table as it will be once the log entries in flight have been applied. */
class ProjectedTable<Row extends RowKey> {
  readonly #table: RowTable<Row>;
  readonly #bounds: Bounds;
  /** The versions of each row that are in flight, oldest first. Undefined stands for a deletion. */
  readonly #versions = new Map<string, (Row | undefined)[]>();
  #addedRows = 0;
  #addedBytes = 0;

  constructor(table: RowTable<Row>, bounds: Bounds) {
    this.#table = table;
    this.#bounds = bounds;
  }

  get(key: RowKey): Row | undefined {
    const versions = this.#versions.get(textOf(key));
    return versions === undefined ? this.#table.get(key.topic, key.name) : versions.at(-1);
  }

  /** Whether storing the row respects the bounds. A row that does not grow always fits. */
  fits(row: Row): boolean {
    const old = this.get(row);
    const bytes = this.#sizeOf(row);
    const growth = bytes - this.#sizeOf(old);
    if (growth <= 0) return true;
    const bounds = this.#bounds;
    if (old === undefined && this.#table.size + this.#addedRows >= bounds.rows) return false;
    return bytes <= bounds.rowBytes && this.#table.bytes + this.#addedBytes + growth <= bounds.bytes;
  }

  set(key: RowKey, row: Row | undefined): Effect {
    const old = this.get(key);
    const rows = Number(row !== undefined) - Number(old !== undefined);
    const bytes = this.#sizeOf(row) - this.#sizeOf(old);
    const text = textOf(key);
    const versions = this.#versions.get(text) ?? [];
    versions.push(row);
    this.#versions.set(text, versions);
    this.#addedRows += rows;
    this.#addedBytes += bytes;
    const remove = (at: number): void => {
      versions.splice(at, 1);
      if (versions.length === 0) this.#versions.delete(text);
      this.#addedRows -= rows;
      this.#addedBytes -= bytes;
    };
    return { applied: () => remove(0), undo: () => remove(-1) };
  }

  #sizeOf(row: Row | undefined): number {
    return row === undefined ? 0 : this.#table.format.sizeOf(row);
  }
}

/** The sessions, retained messages and keys as they will be once the log entries in flight have been applied. */
export class Projection {
  readonly sessions: ProjectedTable<SessionRow>;
  readonly retained: ProjectedTable<RetainedRow>;
  /** The keys of the steps and opens in flight. */
  readonly keys = new Set<string>();
  /** The newest epoch that this leader has assigned. The epochs of undone entries are skipped. */
  lastEpoch: number;
  readonly #fences = new WeakMap<TopicState, SweepFence>();

  constructor({ sessions, retained }: SessionState) {
    this.sessions = new ProjectedTable(sessions, {
      rows: sessionLimits.sessions,
      rowBytes: sessionLimits.sessionBytes,
      bytes: sessionLimits.sessionTableBytes,
    });
    this.retained = new ProjectedTable(retained, {
      rows: sessionLimits.retained,
      rowBytes: sessionLimits.retainedBytes,
      bytes: sessionLimits.retainedTableBytes,
    });
    this.lastEpoch = sessions.lastEpoch;
  }

  fenceOf(topic: TopicState): SweepFence {
    const fence = this.#fences.get(topic) ?? new SweepFence();
    this.#fences.set(topic, fence);
    return fence;
  }
}

/** Returns a row's key as one string. It is unambiguous, because topic names contain no spaces. */
export function textOf({ topic, name }: RowKey): string {
  return `${topic} ${name}`;
}
