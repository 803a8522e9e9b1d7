import type { SessionRow } from '../../codecs/session-rows.ts';
import type { SessionNeeds } from '../../sessions/session-needs.ts';
import type { MatchIndex } from './match-index.ts';
import type { MatchList } from './match-list.ts';

/** The messages that wait for one session. The constructor registers its subscriptions, and the index's next scan fills them in. */
export class SessionBacklog {
  readonly row: SessionRow;
  readonly unacknowledged: readonly number[];
  readonly #parts: { readonly list: MatchList; readonly from: number }[] = [];

  constructor(index: MatchIndex, row: SessionRow, position: number, needs: SessionNeeds) {
    this.row = row;
    this.unacknowledged = needs.unacknowledged.filter((offset) => offset >= position);
    const includesQos0 = row.holder !== '';
    for (const { filter, qos, noLocal, from: start } of needs.subscriptions) {
      if (qos === 0 && !includesQos0) continue;
      const from = Math.max(position, needs.next, start);
      const interest = { filter, includesQos0, noLocal };
      this.#parts.push({ list: index.need(interest, from, row.name), from });
    }
  }

  /** An upper bound on the number of messages, which counts a message once for each subscription that it matches. */
  get sizeBound(): number {
    return this.#parts.reduce(
      (sum, { list, from }) => sum + list.count(from, Infinity),
      this.unacknowledged.length,
    );
  }

  /** Returns the distinct offsets below `to`, in ascending order. */
  offsetsBelow(to: number): readonly number[] {
    const runs = this.#parts.map(({ list, from }) => list.waitingFor(this.row.name, from, to));
    const all = this.unacknowledged.filter((offset) => offset < to).concat(...runs);
    return all.sort((a, b) => a - b).filter((offset, at) => offset !== all[at + 1]);
  }
}
