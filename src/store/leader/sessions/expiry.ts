import { done, type Outcome } from '../../../errors/outcome.ts';
import { leaderCauses } from '../../../model/sessions/client-events.ts';
import type { Reply } from '../../api.ts';
import type { SessionRow } from '../../codecs/session-rows.ts';
import type { Holders } from './holders.ts';
import { disconnect, dueMs, endBytes, settle } from './lifecycle.ts';
import { forAll, transact } from '../commits/transact.ts';
import type { Transaction, TransactionDeps } from '../commits/transaction.ts';
import type { TopicState } from '../../topics/topics.ts';

/** How many sessions one round ends, so that a mass expiry does not block the event loop. */
const roundMax = 1000;
/** The minimum time between two scans of the table, unless the previous round was full. */
const scanIntervalMs = 200;

/** Disconnects the sessions of silent holders, publishes the wills that are due, and deletes expired sessions. */
export class SessionExpiry {
  readonly #deps: TransactionDeps;
  readonly #holders: Holders;
  /** No disconnected session is due before this time. */
  #nextDueMs = 0;
  #nextScanMs = 0;
  #isBusy = false;

  constructor(deps: TransactionDeps, holders: Holders) {
    this.#deps = deps;
    this.#holders = holders;
  }

  changed(row: SessionRow): void {
    this.#nextDueMs = Math.min(this.#nextDueMs, dueMs(row, this.#deps.electedMs));
  }

  adopt({ config: { name: topic } }: TopicState): void {
    this.#nextDueMs = 0;
    for (const holder of this.#deps.context.state.sessions.holdersOf(topic).keys())
      this.#holders.seen({ topic, holder });
  }

  tick(): void {
    const nowMs = this.#deps.context.clock();
    if (this.#isBusy || nowMs < this.#nextScanMs) return;
    const rows = [...this.#abandoned(), ...this.#due(nowMs)].slice(0, roundMax);
    this.#nextScanMs = nowMs + scanIntervalMs;
    this.#isBusy = true;
    forAll<SessionRow, boolean>(
      rows,
      (row, reply) => this.#end(row, reply),
      (outcomes) => {
        this.#isBusy = false;
        const ended = outcomes.filter((outcome) => outcome.kind === 'done' && outcome.value);
        if (ended.length === roundMax) this.#nextScanMs = 0;
      },
    );
  }

  /** Returns at most one round of the sessions whose holder is silent. */
  #abandoned(): readonly SessionRow[] {
    const { sessions } = this.#deps.context.state;
    const rows: SessionRow[] = [];
    for (const topic of sessions.topics())
      for (const [holder, names] of sessions.holdersOf(topic)) {
        if (!this.#holders.isSilent({ topic, holder })) continue;
        for (const name of names) {
          const row = sessions.get(topic, name);
          if (row !== undefined && rows.push(row) === roundMax) return rows;
        }
      }
    return rows;
  }

  #due(nowMs: number): readonly SessionRow[] {
    if (nowMs < this.#nextDueMs) return [];
    const { state, host } = this.#deps.context;
    const due: SessionRow[] = [];
    this.#nextDueMs = Infinity;
    for (const topic of state.sessions.topics())
      for (const row of state.sessions.of(topic).values()) {
        this.changed(row);
        // Wills that wait for disk space must not fill the rounds.
        const isBlocked =
          host.disk.copiesBelow < Infinity &&
          row.will !== undefined &&
          (row.position === undefined || row.closedMs + row.expiryMs > nowMs);
        if (dueMs(row, this.#deps.electedMs) <= nowMs && !isBlocked) due.push(row);
      }
    return due;
  }

  /** Replies whether the session has changed. */
  #end(row: SessionRow, reply: Reply<boolean>): void {
    const { topic, name, holder, epoch } = row;
    const run = (transaction: Transaction): Outcome<boolean> => {
      const current = transaction.session(name);
      if (current?.epoch !== epoch) return done(false);
      if (current.holder === '') settle(transaction, name);
      else if (this.#holders.isSilent(current)) {
        transaction.recordEvent(current, leaderCauses.brokerLost);
        disconnect(transaction, name);
      }
      return done(transaction.hasRecords);
    };
    transact(this.#deps, { topic, bytes: endBytes(row), run }, (outcome) => {
      // The holder may have returned while the entry was in flight.
      if (holder !== '' && outcome.kind === 'done' && outcome.value) this.#holders.resync(row);
      reply(outcome);
    });
  }
}
