import { groupBy } from '../history/get-or-insert.ts';
import type { HistoryEvent } from '../history/events.ts';
import { positions, type Position } from './replica-log.ts';

/** A value that a consumer group received. Times in ns. */
export interface Receipt {
  readonly group: string;
  readonly value: string;
  readonly at: Position;
  /** When the receive began: nothing was handed out before. */
  readonly askedAt: number;
  readonly time: number;
  /** Length of its lease; undefined if the history does not say. */
  readonly hidden: number | undefined;
  /** What the handler was told; undefined if the history does not say. */
  readonly attempt: number | undefined;
  readonly event: number;
}

/** What a consumer did with one value that it had received: acknowledged it, or gave it back. Times in ns. */
export interface ConsumerAnswer {
  readonly kind: 'ack' | 'return';
  readonly group: string;
  readonly value: string;
  readonly invokedAt: number;
  /** Infinity while the outcome is unknown. */
  readonly endedAt: number;
  /** `none`: it had no effect. */
  readonly effect: 'sure' | 'possible' | 'none';
  readonly event: number;
}

/** What consumer groups wanted, received and answered. */
export class Consumption {
  /** Kinds of values by group; a group that is not named wants all. */
  readonly wanted = new Map<string, ReadonlySet<string>>();
  readonly receipts: Receipt[] = [];
  readonly answers: ConsumerAnswer[] = [];

  addGroup({ g = '', v = [] }: HistoryEvent): void {
    this.wanted.set(g, new Set(v));
  }

  addPoll(begin: HistoryEvent, end: HistoryEvent): void {
    const values = end.r?.v ?? [];
    const at = positions(end, values.length);
    values.forEach((value, index) => {
      const position = at[index];
      if (position === undefined) return;
      const { t: time, i: event, g: group = '' } = end;
      this.receipts.push({
        group,
        value,
        at: position,
        askedAt: begin.t,
        time,
        hidden: begin.hidden,
        attempt: end.r?.attempts,
        event,
      });
    });
  }

  /** `end` undefined: the answer is still under way. */
  addAnswer(begin: HistoryEvent, end: HistoryEvent | undefined): void {
    const confirmed = new Set(end?.r?.v);
    for (const value of begin.v ?? []) {
      const isSure = confirmed.has(value);
      // Field by field: objects that are spread together take several times the memory.
      this.answers.push({
        kind: begin.f === 'ack' ? 'ack' : 'return',
        group: begin.g ?? '',
        value,
        invokedAt: begin.t,
        endedAt: isSure && end !== undefined ? end.t : Infinity,
        effect: isSure ? 'sure' : isOpen(end) ? 'possible' : 'none',
        event: (end ?? begin).i,
      });
    }
  }

  /** Answers by group and value, in the order in which they began. */
  answersByDelivery(): Map<string, ConsumerAnswer[]> {
    const inOrder = this.answers.toSorted((a, b) => a.invokedAt - b.invokedAt);
    return groupBy(inOrder, deliveryKey);
  }
}

/** Its outcome is unknown. */
function isOpen(end: HistoryEvent | undefined): boolean {
  return end === undefined || end.ph === 'info';
}

export function deliveryKey({ group, value }: { readonly group: string; readonly value: string }): string {
  return `${group} ${value}`;
}
