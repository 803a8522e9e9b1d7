import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { SessionRow } from '../../codecs/session-rows.ts';
import { QueueReader } from '../../queues/queue-reader.ts';
import { ScanCache } from '../../queues/scan-cache.ts';
import type { DiscardReason } from '../../../model/discards.ts';
import type { SavedMessages } from '../../sessions/saved-messages.ts';
import { needsOf } from '../../sessions/session-needs.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { TransactionDeps } from '../commits/transaction.ts';
import { ReadScan } from '../readers/read-scan.ts';
import type { MatchIndex } from './match-index.ts';
import { SessionBacklog } from './session-backlog.ts';
import { SweepWriter, type Overflow } from './sweep-writer.ts';
import { nextTurn } from '../../../runtime/clock.ts';

/** An offline session that ended when its topic's queue ended at the offset `end`. */
export interface EndedSession {
  readonly row: SessionRow;
  readonly end: number;
  readonly reason: DiscardReason;
}

export interface BacklogScanInput {
  readonly topic: TopicState;
  readonly index: MatchIndex;
  readonly ended: readonly EndedSession[];
  /** A connected session below this offset is swept too. Any other will soon advance by itself. */
  readonly stalledBelow: number;
  readonly roomBytes: number;
}

/** An offset that the sweep cannot pass, and the session that needs it. */
interface SweepLimit {
  readonly offset: number;
  readonly name: string;
}

/** A sweep yields to the event loop after about this many sessions or messages. */
const workPerTurn = 2000;
const matchStepsPerWork = 16;
/** The most pages of the queue that one sweep scans. */
const pagesMax = 256;
const page = { maxMessages: workPerTurn, maxBytes: 1024 * 1024 };
/** Messages are saved only if that releases this many times as many. A denser backlog is cheaper to keep in queue files. */
const gainMin = 4;

/** One pass over a topic's sessions. It finds the messages that wait for them, and releases all others (S40, S41). */
export class BacklogScan {
  readonly #deps: TransactionDeps;
  readonly #input: BacklogScanInput;
  readonly #writer: SweepWriter;
  readonly #saved: SavedMessages;
  readonly #name: string;
  /** The sweep offset and the queue's end at the start of the pass. */
  readonly #swept: number;
  readonly #end: number;
  readonly #backlogs: SessionBacklog[] = [];
  #limit: SweepLimit;
  #work = 0;

  constructor(deps: TransactionDeps, input: BacklogScanInput) {
    const { topic } = input;
    this.#deps = deps;
    this.#input = input;
    this.#writer = new SweepWriter(deps, topic, input.roomBytes);
    this.#saved = deps.context.state.sessions.saved;
    this.#name = topic.config.name;
    this.#swept = this.#saved.sweepOf(this.#name).offset;
    this.#end = topic.maxOffset(topic.firstQueue);
    this.#limit = { offset: this.#end, name: '' };
  }

  /** Resolves to whether another pass would scan further. Rejects if a read or a write fails. */
  async run(): Promise<boolean> {
    const { index } = this.#input;
    await this.#readSessions();
    const ended = await this.#readEnded();
    const scanned = await this.#scan(Math.min(index.rebase(), this.#end));
    index.scannedTo(scanned);
    this.#stopAt(scanned, '');
    await this.#expire();
    for (const [{ row, end, reason }, backlog] of ended) {
      this.#count(row.name, reason, backlog.offsetsBelow(end).length);
      await this.#spend(1 + backlog.sizeBound);
    }
    const first = this.#first;
    await this.#countLost(first);
    const overflows = await this.#overflows();
    await this.#writer.drop(overflows);
    await this.#release(first);
    if (this.#backlogs.length > 0) await this.#advance(Math.max(first, this.#swept));
    return scanned < this.#end && !index.isFull;
  }

  get #first(): number {
    const { topic } = this.#input;
    return minOffset(topic, this.#deps.context.queues, topic.firstQueue);
  }

  get #dropsUnconsumed(): boolean {
    return this.#input.topic.config.unconsumed === 'drop';
  }

  async #readSessions(): Promise<void> {
    const { topic, index, stalledBelow } = this.#input;
    const { sessions } = this.#deps.context.state;
    const behind = Math.max(stalledBelow, this.#swept, this.#first);
    // Read the rows and their positions in one turn, because a later mark may not apply to a row that has been replaced.
    const rows = [...sessions.of(this.#name).values()];
    const positions = rows.map((row) => sessions.positionOf(row));
    this.#deps.projection.fenceOf(topic).reset();
    index.reset();
    for (const [at, row] of rows.entries()) {
      const position = positions[at];
      if (position === undefined || position >= this.#end) continue;
      const needs = row.holder === '' || position < behind ? needsOf(row) : undefined;
      if (needs === undefined) this.#stopAt(position, row.name);
      else {
        this.#backlogs.push(new SessionBacklog(index, row, position, needs));
        await this.#spend(1 + needs.subscriptions.length);
      }
    }
  }

  async #readEnded(): Promise<ReadonlyMap<EndedSession, SessionBacklog>> {
    const backlogs = new Map<EndedSession, SessionBacklog>();
    for (const ended of this.#input.ended) {
      const { row, end } = ended;
      const needs = needsOf(row);
      if (needs !== undefined)
        backlogs.set(ended, new SessionBacklog(this.#input.index, row, row.position ?? end, needs));
      await this.#spend(1);
    }
    return backlogs;
  }

  /** Adds the messages from an offset on to the index, and returns the offset that the scan reached. */
  async #scan(from: number): Promise<number> {
    const { topic, index } = this.#input;
    const { log, queues } = this.#deps.context;
    const sources = { queues, reader: new QueueReader({ log: new ScanCache(log), queues }) };
    const filter = { kind: 'tag', expression: '*' } as const;
    const request = { topic: this.#name, positions: [], filter, pollMs: 0, ...page };
    let offset = await this.#scanSaved(from);
    for (let pages = 0; offset < this.#end && pages < pagesMax && !index.isFull; pages += 1) {
      const next = new Map([[topic.firstQueue, offset]]);
      const scan = new ReadScan(sources, { request, topic, filter: undefined, next });
      await scan.run();
      // If a trim has overtaken the read, the page may have a gap.
      if (this.#first <= offset) {
        for (const record of scan.records) await this.#spend(index.add(record) / matchStepsPerWork);
        offset = next.get(topic.firstQueue) ?? offset;
      }
      await this.#spend(page.maxMessages);
      offset = await this.#scanSaved(offset);
    }
    return offset;
  }

  /** Scans the saved messages from an offset on, and returns the offset at which the queue takes over. */
  async #scanSaved(from: number): Promise<number> {
    const unswept = Math.max(from, this.#swept);
    const to = Math.max(unswept, Math.min(this.#first, this.#end));
    // These messages were deleted before any sweep saw them, so each may have matched a subscription.
    this.#count('', 'retention', to - unswept);
    for (const offset of this.#saved.offsetsOf(this.#name, from, to)) {
      const record = this.#saved.recordAt(this.#name, offset);
      const steps = record === undefined ? 0 : this.#input.index.add(record);
      await this.#spend(1 + steps / matchStepsPerWork);
    }
    return to;
  }

  async #expire(): Promise<void> {
    const nowMs = this.#deps.context.time.storeMs();
    for (const list of this.#input.index.lists) {
      if (list.nextExpiryMs >= nowMs) continue;
      this.#count(
        list.neededBy,
        'expired',
        list.remove((_, expiresMs) => expiresMs < nowMs),
      );
      await this.#spend(1 + list.offsets.length);
    }
  }

  /** Counts and forgets the waiting messages that a trim has deleted since the previous sweep. */
  async #countLost(first: number): Promise<void> {
    const losesSaved = this.#dropsUnconsumed && this.#saved.offsetsOf(this.#name, 0, first).length > 0;
    if (first <= this.#swept && !losesSaved) return;
    const isLost = (offset: number): boolean =>
      offset < first &&
      (this.#saved.recordAt(this.#name, offset) === undefined ? offset >= this.#swept : losesSaved);
    const reason = this.#dropsUnconsumed ? 'retention' : 'backlog-limit';
    for (const backlog of this.#backlogs) {
      const offsets = backlog.offsetsBelow(first);
      this.#count(backlog.row.name, reason, offsets.filter(isLost).length);
      await this.#spend(1 + offsets.length);
    }
    for (const list of this.#input.index.lists) {
      if (list.ceiling(0) >= first) continue;
      list.remove(isLost);
      await this.#spend(1 + list.offsets.length);
    }
  }

  async #overflows(): Promise<readonly Overflow[]> {
    const { maxOfflineMessages } = this.#deps.context.limits;
    const overflows: Overflow[] = [];
    if (maxOfflineMessages === 0) return overflows;
    for (const backlog of this.#backlogs) {
      const { row } = backlog;
      const offsets =
        row.holder === '' && backlog.sizeBound > maxOfflineMessages ? backlog.offsetsBelow(Infinity) : [];
      const position = offsets.at(-maxOfflineMessages);
      const count = offsets.length - maxOfflineMessages;
      if (position !== undefined && count > 0) overflows.push({ row, position, count });
      await this.#spend(1 + offsets.length);
    }
    return overflows;
  }

  /** Deletes the saved messages that no session needs any more. */
  async #release(first: number): Promise<void> {
    const saved = this.#saved.offsetsOf(
      this.#name,
      0,
      this.#backlogs.length > 0 ? Math.max(first, this.#swept) : Infinity,
    );
    const last = saved.at(-1);
    if (last === undefined) return;
    const needed = await this.#needed(this.#dropsUnconsumed ? first : 0, last + 1);
    await this.#writer.release([...saved].filter((offset) => !needed.has(offset)));
  }

  async #advance(from: number): Promise<void> {
    const to = this.#limit.offset;
    let unsaved = from;
    if (this.#isWorthSaving(from, to)) {
      const needed = [...(await this.#needed(from, to))].sort((a, b) => a - b);
      unsaved = Math.min(to, await this.#writer.save(needed));
    }
    for (const list of this.#input.index.lists) this.#stopAt(list.ceiling(unsaved), list.neededBy);
    for (const { row, unacknowledged } of this.#backlogs)
      for (const offset of unacknowledged) if (offset >= unsaved) this.#stopAt(offset, row.name);
    const offset = Math.max(from, this.#limit.offset);
    const current = this.#saved.sweepOf(this.#name);
    if (offset !== current.offset || this.#limit.name !== current.blockedBy)
      await this.#writer.advance(offset, this.#limit.name);
  }

  #isWorthSaving(from: number, to: number): boolean {
    if (this.#dropsUnconsumed || this.#deps.context.host.disk.copiesBelow < Infinity) return false;
    let count = 0;
    for (const list of this.#input.index.lists) count += list.count(from, to);
    return (
      Math.max(1, count) * gainMin <= to - from &&
      count <= this.#deps.context.quotas.saved.rows.room(this.#name)
    );
  }

  /** Returns the offsets in the range [from, to) that any session needs. */
  async #needed(from: number, to: number): Promise<ReadonlySet<number>> {
    const needed = new Set<number>();
    for (const { unacknowledged } of this.#backlogs)
      for (const offset of unacknowledged) if (offset >= from && offset < to) needed.add(offset);
    for (const list of this.#input.index.lists) {
      const offsets = list.between(from, to);
      for (const offset of offsets) needed.add(offset);
      await this.#spend(1 + offsets.length);
    }
    return needed;
  }

  #stopAt(offset: number, name: string): void {
    if (offset < this.#limit.offset) this.#limit = { offset, name };
  }

  #count(reader: string, reason: DiscardReason, count: number): void {
    this.#deps.context.discards.record({ topic: this.#name, reader, reason, count });
  }

  async #spend(work: number): Promise<void> {
    this.#work += work;
    if (this.#work < workPerTurn) return;
    this.#work = 0;
    await nextTurn(this.#deps.context.slicing);
    if (this.#deps.context.closed || this.#input.topic.deleted)
      throw new FlotillaError('CLOSED', 'the sweep was interrupted');
  }
}
