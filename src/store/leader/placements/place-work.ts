import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import { isOrdered, type TopicConfig } from '../../../model/topics.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { addRecord } from '../command-work.ts';
import { noTopic, pinnedTopic } from '../refusals.ts';
import type { SendProcessor } from '../send/sends.ts';
import type { Tail } from '../send/tail.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';

const workBytes = 1024;

/**
 * Commits a new placement for an existing topic. Slices change owners at the command's position in the log. From that position on,
 * new messages that were routed by an older placement are refused.
 */
export class PlaceWork implements Work {
  readonly bytes = workBytes;
  readonly #sends: SendProcessor;
  readonly #config: TopicConfig;
  /**
   * The placement version on which this change is based. The change is refused if that version is no longer current. If this
   * field is undefined, the new placement may replace any older placement.
   */
  readonly #replaces: number | undefined;
  readonly #reply: Reply<TopicConfig>;
  #before: Pick<Tail, 'placement' | 'queues'> | undefined;

  constructor(
    sends: SendProcessor,
    { config, replaces }: { readonly config: TopicConfig; readonly replaces?: number },
    reply: Reply<TopicConfig>,
  ) {
    this.#sends = sends;
    this.#config = config;
    this.#replaces = replaces;
    this.#reply = reply;
  }

  emit(draft: DraftBuilder): boolean {
    const { name, type, placement } = this.#config;
    const topic = this.#sends.topic(name);
    if (topic === undefined || placement === undefined) {
      this.#reply(noTopic(name));
      return false;
    }
    const tail = this.#sends.tail(topic);
    const problem = this.#replaces === undefined ? undefined : this.#conflict(tail);
    if (problem !== undefined) {
      this.#reply(problem);
      return false;
    }
    // This placement or a newer one is already applied or in flight. Write nothing, and reply once the entries in flight are
    // applied.
    if (placement.version <= tail.placement) return true;
    this.#before = { placement: tail.placement, queues: tail.queues };
    tail.placement = placement.version;
    // In a FIFO topic each queue is a slice, so a placement with more slices also adds queues.
    if (isOrdered(type)) tail.queues = Math.max(tail.queues, this.#config.queues);
    const part = placement.groups.indexOf(this.#sends.context.groupName);
    addRecord(draft, encodeCommand({ kind: 'placeTopic', config: this.#config, part }));
    return true;
  }

  /** Returns a refusal if the topic has changed since the home computed this placement. */
  #conflict(tail: Tail): Outcome<never> | undefined {
    const { name, type, queues } = this.#config;
    if (tail.isPinned) return pinnedTopic(name, 'be spread or moved');
    const isOutgrown = isOrdered(type) && queues < tail.queues;
    return this.#replaces !== tail.placement || isOutgrown
      ? refused('CHANGE_PENDING', `another change to topic ${name} is in progress; retry later`)
      : undefined;
  }

  undo(): void {
    const topic = this.#sends.topic(this.#config.name);
    if (topic !== undefined && this.#before !== undefined)
      Object.assign(this.#sends.tail(topic), this.#before);
  }

  applied(): void {
    const topic = this.#sends.context.state.topics.get(this.#config.name);
    // If the topic was deleted right after this command, the change still took effect.
    this.#reply(done(topic?.config ?? this.#config));
  }

  failed(outcome: Outcome<never>): void {
    this.#reply(outcome);
  }
}
