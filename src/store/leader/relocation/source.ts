import type { Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { moveCooldownMs } from '../../../model/placement.ts';
import {
  freezeProblem,
  type OfferedTopic,
  type RelocationOffer,
  type RelocationPlan,
} from '../../../model/relocation.ts';
import { several } from '../../../model/util/figures.ts';
import { QueueReader } from '../../queues/queue-reader.ts';
import type { Relocation } from '../../relocation/relocation-table.ts';
import { encodeItems, encodeSelection } from '../../relocation/state-items.ts';
import { holdersOf } from '../../retention/holders.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { ReadScan } from '../readers/read-scan.ts';
import type { SendProcessor } from '../send/sends.ts';
import { writeCommands } from './write-commands.ts';
import { isPart } from '../../relocation/parts.ts';
import { DueParts } from './due-parts.ts';
import type { ReceiveProcessor } from '../receive/receive-processor.ts';
import type { Command } from '../../commands/commands.ts';
import { DelayCopy } from './delay-copy.ts';
import { nextBatch } from './batches.ts';
import { pendingCopies, unreadable } from './pending-copies.ts';
import type { DelayProcessor } from '../delays-and-transactions/delays.ts';
import type { PendingRecords } from '../delays-and-transactions/pending-records.ts';

/** One read of the copy. It is limited only by size, because a pack that was cut would lose its deduplication key. */
const scan = {
  filter: { kind: 'tag', expression: '*' },
  positions: [],
  pollMs: 0,
  maxMessages: 2 ** 30,
  maxBytes: 1024 * 1024,
} as const;

/** A freeze that lasts this long is a health problem. */
const longFreezeMs = 10_000;

/** The steps of a relocation at the broker group that gives up the topics. `src/broker/reconcilers/relocator.ts` drives them. */
export class RelocationSource {
  /** Why the relocation is not making progress, or ''. */
  problem = '';
  readonly parts: DueParts;
  readonly #context: LeaderContext;
  readonly #sends: SendProcessor;
  readonly #kinds: readonly PendingRecords[];
  readonly #delays: DelayProcessor;
  /** The next offset to copy, by topic and queue id. */
  #copied = new Map<string, Map<number, number>>();
  /** When the latest freeze began, or when this leader took over. */
  #frozenAtMs: number;

  constructor(
    context: LeaderContext,
    { sends, receives }: { readonly sends: SendProcessor; readonly receives: ReceiveProcessor },
    kinds: readonly PendingRecords[],
    delays: DelayProcessor,
  ) {
    this.parts = new DueParts(context, receives);
    this.#context = context;
    this.#sends = sends;
    this.#kinds = kinds;
    this.#delays = delays;
    this.#frozenAtMs = context.elapsedMs();
  }

  get frozen(): readonly Relocation[] {
    return this.#context.state.relocations.inPhase('frozen');
  }

  /** Describes a long freeze, for the health check. */
  problems(): string[] {
    const [first, ...others] = this.frozen;
    if (first === undefined || this.#context.elapsedMs() - this.#frozenAtMs < longFreezeMs) return [];
    const topics = `topic ${first.name}${others.length > 0 ? ` and ${several(others.length, 'other topic')}` : ''}`;
    const cause = this.problem === '' ? `the target is broker group "${first.target}"` : this.problem;
    return [
      `${freezeProblem} ${topics} for more than ${longFreezeMs / 1000} s, so sends and receives wait; ${cause}`,
    ];
  }

  /** The broker group with which to continue, or undefined if there is nothing to relocate. */
  get target(): string | undefined {
    const [frozen] = this.frozen;
    if (frozen !== undefined) return frozen.target;
    return this.#whole().length > 0 ? this.#context.relocation.target : this.parts.list()[0]?.target;
  }

  get format(): number {
    return this.#context.format();
  }

  get frozenParts(): readonly TopicState[] {
    return this.#topics(this.frozen.map(({ name }) => name)).filter(isPart);
  }

  /** Whether whole topics move in batches, and their delayed messages are copied before the freeze. */
  get movesInBatches(): boolean {
    return this.format >= dataFormats.shortFreezes && this.#whole().length > 0;
  }

  /** Whether the offer moves only bound topics, which data format 7 can already relocate. */
  isPlain({ topics }: RelocationOffer): boolean {
    const { state, relocation } = this.#context;
    return topics.every(
      ({ config: { name, placement } }) =>
        placement === undefined && (state.relocations.rowOf(name)?.isBound ?? relocation.isBound(name)),
    );
  }

  /** @param batchAttempt the attempt that continues, if it moves a batch. The offer then also lists the topics of later batches. */
  offer(target: string, continues: boolean, batchAttempt?: string): RelocationOffer {
    const { groupName, state } = this.#context;
    const { frozen } = this;
    // The copies of parts outlast an offer that omits them, so the offer that ends a freeze needs only whole topics.
    const due = frozen.length > 0 || continues ? this.#whole() : this.#due(target);
    const kept = new Set([...frozen.map(({ name }) => name), ...(batchAttempt === undefined ? [] : due)]);
    const names = continues ? [...kept] : due;
    return {
      source: groupName,
      history: state.topics.history?.id ?? 0,
      attempt: batchAttempt ?? frozen[0]?.attempt ?? '',
      continues,
      topics: this.#topics(names).map((topic) => this.#describe(topic)),
    };
  }

  /** Adopts the target's plan. Returns the offered topics that the target has declined, but that cannot move by placement. */
  follow(target: string, offer: RelocationOffer, plan: RelocationPlan): readonly string[] {
    const { state, relocation } = this.#context;
    this.#copied = new Map(
      plan.topics.map(({ name, ends }) => {
        const firstQueue = state.topics.get(name)?.firstQueue ?? 0;
        return [name, new Map(ends.map((end, at) => [firstQueue + at, end]))];
      }),
    );
    const declined = offer.topics.map(({ config }) => config.name).filter((name) => !this.#copied.has(name));
    const pinned = declined.filter((name) => relocation.isPinned(name));
    if (pinned.length > 0) relocation.avoided.add(target);
    else
      for (const topic of this.#topics(declined))
        if (isPart(topic)) this.parts.decline(topic);
        else relocation.declined.add(topic.config.name);
    return pinned;
  }

  /** Measures the stored messages that the target does not have yet. By default, it covers the topics of the current plan. */
  uncopied(topics = this.#topics([...this.#copied.keys()])): { messages: number; bytes: number } {
    const total = { messages: 0, bytes: 0 };
    for (const topic of topics)
      for (const queueId of topic.queueIds) {
        const copied = this.#copied.get(topic.config.name)?.get(queueId) ?? 0;
        const from = Math.max(copied, minOffset(topic, this.#context.queues, queueId));
        total.messages += topic.maxOffset(queueId) - from;
        total.bytes += topic.bytes.from(queueId, from);
      }
    return total;
  }

  /** Whether the copies must fit into the target's spare space. */
  get checksSpace(): boolean {
    const { relocation } = this.#context;
    return relocation.isLeaving && relocation.policy === 'move';
  }

  /** Whether the plan has a topic that moves only because of the default retention. Release 0.5.0 did not copy those. */
  get copiesOrdinaryTopics(): boolean {
    const { relocation } = this.#context;
    return this.#topics([...this.#copied.keys()]).some(
      ({ config }) => config.retentionMs === undefined && !relocation.isBound(config.name),
    );
  }

  /** Yields the records that the target lacks, at least up to the present end of each queue. During a freeze, it omits other topics. */
  async *messages(): AsyncIterable<readonly Buffer[]> {
    const sources = { queues: this.#context.queues, reader: new QueueReader(this.#context) };
    const frozen = new Set(this.frozen.map(({ name }) => name));
    for (const [name, next] of this.#copied) {
      const topic = this.#context.state.topics.get(name);
      if (topic === undefined || (frozen.size > 0 && !frozen.has(name))) continue;
      const ends = [...topic.ends];
      while ([...next].some(([queueId, offset]) => offset < (ends[queueId - topic.firstQueue] ?? 0))) {
        const read = new ReadScan(sources, {
          request: { topic: name, ...scan },
          topic,
          filter: undefined,
          next,
          isCopy: true,
        });
        await read.run();
        if (read.records.length === 0) throw unreadable(name);
        yield read.records;
      }
    }
  }

  /** Chooses the next batch among the topics of the current plan, and returns the copy of its delayed messages. */
  beginBatch(): DelayCopy {
    const planned = this.#topics(this.#whole().filter((name) => this.#copied.has(name)));
    return new DelayCopy(this.#delays, nextBatch(this.#context, planned));
  }

  /** Yields the frozen topics' open transactions, and the delayed messages that `copy` omits. Those of parts are migrated instead. */
  async *pendingMessages(copy: DelayCopy | undefined): AsyncIterable<readonly Buffer[]> {
    if (this.frozenParts.length > 0) return;
    const names = this.frozen.map(({ name }) => name);
    for (const pending of this.#kinds) {
      const copied = pending === this.#delays.pending ? copy?.topics : undefined;
      yield* pendingCopies(
        this.#delays,
        pending,
        new Set(names.filter((name) => copied?.has(name) !== true)),
      );
    }
  }

  /** Stops serving the topics of the batch, or all if there is none. Once it has succeeded, no message or row of theirs is in flight. */
  async freeze(target: string, attempt: string, batch?: ReadonlySet<string>): Promise<Outcome<null>> {
    const { relocation } = this.#context;
    relocation.isSealed = false;
    this.#frozenAtMs = this.#context.elapsedMs();
    const copied = this.#topics([...this.#copied.keys()]);
    const movesParts = copied.some(isPart);
    // A topic may have become bound since the batch was chosen.
    const isBound = [...(batch ?? [])].some((name) => relocation.isBound(name));
    const isChosen = (name: string): boolean =>
      relocation.relocates(name) && (batch?.has(name) !== false || (isBound && relocation.isBound(name)));
    relocation.closing = movesParts ? undefined : isChosen;
    // Topics whose creation is in flight must be frozen too.
    let outcome = await writeCommands(this.#context, []);
    // A part that has only just become due waits for the next attempt, so that its messages are not copied during the freeze.
    const names = movesParts
      ? this.#due(target).filter((name) => this.#copied.has(name))
      : this.#whole().filter(isChosen);
    const commands = [
      ...this.#unbindings(names),
      ...names.map((topic) => ({ kind: 'freezeTopic', topic, target, attempt }) as const),
    ];
    if (outcome.kind === 'done') outcome = await writeCommands(this.#context, commands);
    relocation.closing = undefined;
    return outcome.kind === 'done' ? writeCommands(this.#context, []) : outcome;
  }

  /** Captures the state of the frozen topics. `isCurrent` returns false once one of their consumer groups has been deleted. */
  seal(
    { clockOffsetMs }: RelocationPlan,
    isBatch: boolean,
  ): { readonly items: Iterable<Buffer>; isCurrent(): boolean } {
    const { state, relocation } = this.#context;
    const topics = this.#topics(this.frozen.map(({ name }) => name));
    const groups = topics.flatMap((topic) => [...topic.groups.keys()].map((group) => ({ topic, group })));
    relocation.isSealed = true;
    const items = encodeItems(state, topics, clockOffsetMs - state.timeline.offsetMs);
    return {
      items: {
        *[Symbol.iterator]() {
          if (isBatch) yield* encodeSelection(topics);
          yield* items;
        },
      },
      isCurrent: () => groups.every(({ topic, group }) => topic.groups.has(group)),
    };
  }

  /** Serves the frozen topics again. The caller must know that the target has not activated them and never will. */
  thaw(): Promise<Outcome<null>> {
    return this.#end(this.frozen);
  }

  /** Deletes the frozen topics, which the target has activated, and redirects their requests. */
  async leave(): Promise<Outcome<null>> {
    const { frozen } = this;
    const parts = new Set(
      this.format >= dataFormats.storedMoves ? this.frozenParts.map(({ config }) => config.name) : [],
    );
    const outcome = await writeCommands(
      this.#context,
      frozen.map(({ name }) => ({ kind: parts.has(name) ? 'leavePart' : 'leaveTopic', topic: name })),
    );
    for (const { name } of frozen) if (!this.#context.state.topics.live.has(name)) this.#sends.forget(name);
    for (const { name } of frozen) this.#copied.delete(name);
    return outcome;
  }

  /** Ends the redirects whose cooldown is over. Dead letters follow the redirects, so they must be migrated first. */
  async endCooldowns(letters: { readonly remaining: number }): Promise<void> {
    const { state, clock, relocation } = this.#context;
    if (!relocation.isLeaving)
      for (const names of [relocation.declined, relocation.avoided, this.#copied]) names.clear();
    const over = state.relocations
      .inPhase('moved')
      .filter(({ movedMs }) => movedMs + moveCooldownMs <= clock());
    if (over.length > 0 && !(relocation.isLeaving && letters.remaining > 0)) await this.#end(over);
  }

  #end(rows: readonly Relocation[]): Promise<Outcome<null>> {
    return writeCommands(
      this.#context,
      rows.map(({ name }) => ({ kind: 'endRelocation', topic: name })),
    );
  }

  /** A freeze creates a topic's row, which counts as bound unless `unbindTopic` has created it first. */
  #unbindings(names: readonly string[]): readonly Command[] {
    const { state, relocation } = this.#context;
    return names
      .filter((name) => state.relocations.rowOf(name) === undefined && !relocation.isBound(name))
      .map((topic) => ({ kind: 'unbindTopic', topic }));
  }

  /** Whole topics move first, because their clients still depend on this broker group. */
  #due(target: string): readonly string[] {
    const whole = this.#whole();
    if (whole.length > 0) return whole;
    return this.parts.list().flatMap((part) => (part.target === target ? part.name : []));
  }

  #whole(): readonly string[] {
    const { state, relocation } = this.#context;
    return relocation.isLeaving
      ? [...state.topics.live.keys()].filter((name) => relocation.relocates(name))
      : [];
  }

  #topics(names: readonly string[]): readonly TopicState[] {
    return names.flatMap((name) => this.#context.state.topics.get(name) ?? []);
  }

  #describe(topic: TopicState): OfferedTopic {
    const { placement: _placement, ...config } = topic.config;
    const queues = topic.queueIds.map((queueId) => ({
      first: minOffset(topic, this.#context.queues, queueId),
      needed: holdersOf(this.#context, topic, queueId).reduce(
        (lowest, { offset }) => Math.min(lowest, offset),
        topic.maxOffset(queueId),
      ),
    }));
    return { config: isPart(topic) ? topic.config : config, queues };
  }
}
