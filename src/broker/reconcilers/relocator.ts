import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import type { Outcome } from '../../errors/outcome.ts';
import type { Operation } from '../../gateway/operations/operation.ts';
import { offerTopics, transferTopics } from '../../gateway/operations/relocations.ts';
import type { RelocationPlan, RelocationStep } from '../../model/relocation.ts';
import type { DelayCopy } from '../../store/leader/relocation/delay-copy.ts';
import type { RelocationSource } from '../../store/leader/relocation/source.ts';
import { everyGroupHas } from '../../model/setting-checks.ts';
import { isMissing } from '../../gateway/forward/topic-places.ts';
import { redirectBarriers } from '../../gateway/operations/barriers.ts';
import { describeTopic } from '../../gateway/operations/topics.ts';
import { formatGap } from '../../model/cluster.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { aliasesOf } from '../../model/queue-aliases.ts';
import { isOrdered } from '../../model/topics.ts';
import { describeMoveSpace } from '../../gateway/operations/remains.ts';
import { noSpaceText } from '../../model/remains.ts';
import { callLimits, type ReconcilerContext } from './context.ts';
import { isFatal } from '../../runtime/tasks.ts';

const responseMs = 10_000;
/** The topics are frozen once a pass over their messages has copied no more than this. */
const caughtUpBytes = 8 * 1024 * 1024;
/** A pass may also have copied this many changes of delayed messages, unless that many passes have not caught up with them. */
const caughtUp = { changes: 2048, passes: 16 } as const;
/** State is sent in smaller steps than messages, because applying it takes longer. */
const stateStepBytes = 512 * 1024;

/** Runs one round of the leader's relocation work. Returns whether the next round is urgent, because clients are waiting. */
export async function relocate(context: ReconcilerContext): Promise<boolean> {
  const { leader } = context;
  const { relocationSource: source } = leader;
  await leader.relocationTarget.discardAbandoned();
  await source.endCooldowns(leader.deadLetterMigrator);
  const { target } = source;
  try {
    if (target !== undefined) {
      const attempt = new Attempt(context, source, target);
      await (leader.brokerGroups.known.isGone(target) ? attempt.resolveWithoutTarget() : attempt.run());
    }
    source.problem = '';
  } catch (error) {
    if (isFatal(error)) throw error;
    source.problem = `topics have not moved to broker group "${target ?? ''}" yet: ${toError(error).message}`;
  }
  return source.frozen.length > 0;
}

/** One attempt to relocate topics. It throws at the first failure, and the next attempt keeps the stored messages that it has copied. */
class Attempt {
  readonly #context: ReconcilerContext;
  readonly #source: RelocationSource;
  readonly #target: string;
  #steps = 0;
  /** The delayed messages that are copied before the freeze, and how many of their changes have been sent. */
  #delays: DelayCopy | undefined;
  #changes = 0;

  constructor(context: ReconcilerContext, source: RelocationSource, target: string) {
    this.#context = context;
    this.#source = source;
    this.#target = target;
  }

  async run(): Promise<void> {
    const source = this.#source;
    if (source.frozen.length > 0) return this.#resolve();
    const { movesInBatches } = source;
    let plan = await this.#offer();
    if (plan.topics.length === 0) return;
    await this.#catchUp(plan);
    using delays = movesInBatches ? source.beginBatch() : undefined;
    this.#delays = delays;
    if (delays !== undefined) plan = await this.#copyDelays(plan, delays);
    // An empty step finds a target that cannot store anything, before clients have to wait.
    await this.#step(plan, {});
    valueOf(await source.freeze(this.#target, plan.attempt, delays?.topics));
    if (source.frozen.length > 0) await this.#handOver(await this.#offer(plan));
  }

  /** Returns a new plan if it has copied any messages, because retention may have overtaken the copies of the queues meanwhile. */
  async #copyDelays(plan: RelocationPlan, delays: DelayCopy): Promise<RelocationPlan> {
    await this.#checkSpace(delays.bytes);
    if ((await this.#sendRecords(plan, delays.start())) === 0) return plan;
    const next = await this.#offer(plan);
    await this.#catchUp(next);
    return next;
  }

  async #catchUp(plan: RelocationPlan): Promise<void> {
    for (let pass = 1, isBehind = true; isBehind; pass++) {
      const changes = this.#changes;
      await this.#checkSpace(this.#source.uncopied().bytes);
      const bytes = await this.#sendMessages(plan);
      isBehind =
        bytes > caughtUpBytes || (this.#changes - changes > caughtUp.changes && pass < caughtUp.passes);
    }
  }

  /**
   * Returns the size of the stored messages. A delivered message follows the removal of its delayed copy, so that the target's
   * deduplication window ends with its place in the queue.
   */
  async #sendMessages(plan: RelocationPlan): Promise<number> {
    const bytes = await this.#sendRecords(plan, this.#source.messages(), () => this.#sendChanges(plan));
    await this.#sendChanges(plan);
    return bytes;
  }

  async #sendChanges(plan: RelocationPlan): Promise<void> {
    for (const { count, dropped, added } of this.#delays?.changes() ?? []) {
      if (dropped.length > 0) await this.#step(plan, { dropped });
      await this.#sendRecords(plan, added);
      this.#changes += count;
    }
  }

  /** Ends a freeze whose target has left the cluster. That target may have activated the topics and relocated them again. */
  async resolveWithoutTarget(): Promise<void> {
    const { backend, group } = this.#context;
    // No other broker group shows whether a part has moved, and keeping it loses nothing.
    if (this.#source.frozenParts.length > 0) return void valueOf(await this.#source.thaw());
    const others = backend.view.groups.filter(({ name }) => name !== group && name !== this.#target);
    if (others.some(({ hasUnknownTopics }) => hasUnknownTopics === true))
      throw interrupted('a broker group has no leader');
    const hasMoved = this.#source.frozen.some(({ name }) => others.some(({ topics }) => topics.has(name)));
    valueOf(await (hasMoved ? this.#source.leave() : this.#source.thaw()));
  }

  /** Ends the freeze of an interrupted attempt. After the offer, the target can no longer activate that attempt (S68). */
  async #resolve(): Promise<void> {
    const { isActivated } = await this.#call(offerTopics, {
      brokerGroup: this.#target,
      ...this.#source.offer(this.#target, false),
    });
    valueOf(await (isActivated ? this.#leave() : this.#source.thaw()));
  }

  async #handOver(plan: RelocationPlan): Promise<void> {
    const source = this.#source;
    const planned = new Set(plan.topics.map(({ name }) => name));
    if (!source.frozen.every(({ name }) => planned.has(name)))
      throw interrupted('it has declined a new topic');
    await this.#sendMessages(plan);
    await this.#sendRecords(plan, source.pendingMessages(this.#delays));
    // The source's upgrade may have been finalized since the offer.
    this.#checkFormat();
    const snapshot = source.seal(plan, this.#delays !== undefined);
    for (const state of chunks(snapshot.items, Math.min(plan.stepBytes, stateStepBytes)))
      await this.#step(plan, { state });
    if (!snapshot.isCurrent()) throw interrupted('a consumer group was deleted during the transfer');
    await this.#step(plan, { isLast: true });
    valueOf(await this.#leave());
  }

  /** An emptied part would open the ordering barriers that wait for it, so they are first redirected to its new queues. */
  async #leave(): Promise<Outcome<null>> {
    const route = { to: 'broker group', brokerGroup: () => this.#target } as const;
    for (const part of this.#source.frozenParts) {
      const { name: topic, type } = part.config;
      if (!isOrdered(type)) continue;
      const described = await this.#request({ ...describeTopic, route }, topic);
      if (isMissing(described)) continue;
      const { config, queues } = valueOf(described);
      const aliases = aliasesOf(queues).filter(({ from }) => part.has(from));
      for (const brokerGroup of this.#context.leader.placements.othersOf(config))
        await this.#call(redirectBarriers, { brokerGroup, topic, aliases });
    }
    return this.#source.leave();
  }

  /** The state is transferred in the source's encoding, which a replica with an older release cannot apply. */
  #checkFormat(): void {
    const gap = formatGap(this.#context.backend.view, [this.#target], this.#source.format);
    if (gap !== undefined) throw interrupted(gap);
  }

  /** The target's own traffic also uses its space, and the sizes are estimates, so the check is repeated before each full step. */
  async #checkSpace(bytes: number): Promise<void> {
    if (!this.#source.checksSpace || this.#source.frozen.length > 0 || bytes === 0) return;
    const outcome = await this.#request(describeMoveSpace, { brokerGroup: this.#target, isSource: false });
    if (outcome.kind === 'refused' && outcome.code === 'UNSUPPORTED') {
      if (!this.#source.copiesOrdinaryTopics) return;
      throw interrupted(
        'its leader runs an older release, which cannot report its spare space; upgrade its brokers',
      );
    }
    const { spareBytes } = valueOf(outcome);
    if (bytes > spareBytes) throw interrupted(noSpaceText(bytes, spareBytes));
  }

  /** Starts an attempt, or continues that of an earlier plan. */
  async #offer(earlier?: RelocationPlan): Promise<RelocationPlan> {
    this.#checkFormat();
    const offer = this.#source.offer(this.#target, earlier !== undefined, this.#delays && earlier?.attempt);
    if (!this.#source.isPlain(offer))
      valueOf(everyGroupHas(dataFormats.inheritedQueues, this.#context.backend.view));
    const steps = this.#delays === undefined ? undefined : this.#steps;
    const plan = await this.#call(offerTopics, { brokerGroup: this.#target, ...offer, steps });
    this.#delays?.follow(plan);
    const [stuck] = this.#source.follow(this.#target, offer, plan);
    if (stuck === undefined) return plan;
    throw interrupted(
      `it has already used the offsets of topic ${stuck}; let the topic's consumers catch up, or add a new broker group`,
    );
  }

  /** Returns the size of the records. */
  async #sendRecords(
    plan: RelocationPlan,
    batches: AsyncIterable<readonly Buffer[]>,
    beforeStep?: () => Promise<void>,
  ): Promise<number> {
    const waiting: Buffer[] = [];
    const flush = async (): Promise<void> => {
      await beforeStep?.();
      await this.#step(plan, { records: waiting.splice(0) });
    };
    let [read, sent] = [0, 0];
    for await (const batch of batches)
      for (const record of batch) {
        if (read > sent && read - sent + record.length > plan.stepBytes) {
          await this.#checkSpace(read - sent + record.length);
          await flush();
          sent = read;
          this.#source.problem = '';
        }
        waiting.push(record);
        read += record.length;
      }
    if (read > sent) await flush();
    return read;
  }

  #step({ attempt }: RelocationPlan, content: Partial<RelocationStep>): Promise<null> {
    const step = { source: this.#context.group, attempt, number: this.#steps++, records: [], isLast: false };
    return this.#call(transferTopics, {
      brokerGroup: this.#target,
      state: Buffer.alloc(0),
      ...step,
      ...content,
    });
  }

  async #call<Req, Res>(operation: Operation<Req, Res>, request: Req): Promise<Res> {
    return valueOf(await this.#request(operation, request));
  }

  #request<Req, Res>(operation: Operation<Req, Res>, request: Req): Promise<Outcome<Res>> {
    const { backend, tasks } = this.#context;
    if (tasks.signal.aborted) throw interrupted('this broker no longer leads its group');
    const limits = callLimits(this.#context, responseMs);
    return backend.call(operation, request, limits);
  }
}

/** Concatenates the items, and cuts the result into buffers of at most `bytes`. */
function* chunks(items: Iterable<Buffer>, bytes: number): Iterable<Buffer> {
  let chunk = Buffer.alloc(bytes);
  let filled = 0;
  for (const item of items)
    for (let at = 0; at < item.length;) {
      const copied = item.copy(chunk, filled, at);
      at += copied;
      filled += copied;
      if (filled < bytes) continue;
      yield chunk;
      [chunk, filled] = [Buffer.alloc(bytes), 0];
    }
  yield chunk.subarray(0, filled);
}

function valueOf<T>(outcome: Outcome<T>): T {
  if (outcome.kind !== 'done') throw interrupted(outcome.message);
  return outcome.value;
}

function interrupted(reason: string): FlotillaError {
  return new FlotillaError('CHANGE_PENDING', reason);
}
