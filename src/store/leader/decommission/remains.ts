import { subscriptionsOf } from '../group-queues.ts';
import { done } from '../../../errors/outcome.ts';
import { several } from '../../../model/figures.ts';
import { homeOf, shareOf } from '../../../model/placement.ts';
import { remainsLimits, type BrokerGroupRemains, type RemainingBacklog } from '../../../model/remains.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import type { Reply } from '../../api.ts';
import { unacknowledged } from '../../queues/backlog.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { SessionContext } from '../context.ts';
import type { ReceiveProcessor } from '../waiting-receives/receive-processor.ts';
import { groupOfRetries } from '../../../model/resource-key.ts';
import type { RelocationSource } from '../relocation/source.ts';
import type { MigrationProcessor } from './migrations.ts';
import { holdsDeadLetters, type DeadLetterMigrator } from './dead-letter-migrator.ts';

interface Processors {
  readonly migrations: MigrationProcessor;
  readonly letters: DeadLetterMigrator;
  readonly relocationSource: RelocationSource;
  readonly receives: ReceiveProcessor;
}

interface ToLeave {
  readonly topics: number;
  readonly messages: Readonly<Record<'delayed' | 'transactions' | 'letters' | 'unconsumed', number>>;
}

/** Reports the broker group's remains: the topics and messages that block its decommission. */
export class RemainsProcessor {
  readonly #context: SessionContext;
  readonly #processors: Processors;
  /** Why the most recent attempt to migrate messages to another broker group failed, or '' if it succeeded. */
  problem = '';

  constructor(context: SessionContext, processors: Processors) {
    this.#context = context;
    this.#processors = processors;
  }

  describe(reply: Reply<BrokerGroupRemains>): void {
    this.#context.reads.read(reply, () => done(this.#remains()));
  }

  /**
   * Counts what still blocks a drain or a decommission. A drain waits for topics to move to other broker groups. A decommission
   * also waits for messages to be migrated or consumed.
   */
  get toLeave(): ToLeave {
    const { state, groupName } = this.#context;
    const mode = state.brokerGroups.modeOf(groupName);
    const [isDrained, isLeaving] = [mode !== 'open' && mode !== 'retired', mode === 'leaving'];
    const topics = isDrained ? [...this.#topics()] : [];
    const backlogs = isLeaving ? topics.flatMap((topic) => this.#backlogsOf(topic)) : [];
    return {
      topics: topics.filter(({ config }) => this.#reasonToStay(config) !== undefined).length,
      messages: {
        delayed: isLeaving ? state.delays.size : 0,
        transactions: isLeaving ? state.transactions.messages.size : 0,
        letters: isLeaving ? this.#processors.letters.remaining : 0,
        unconsumed: backlogs.reduce((sum, { messages }) => sum + messages, 0),
      },
    };
  }

  /** Whether the broker group is being decommissioned and nothing blocks the decommission any longer. */
  get isOver(): boolean {
    const { state, groupName, closed } = this.#context;
    return !closed && state.brokerGroups.modeOf(groupName) === 'leaving' && this.#isEmpty();
  }

  #isEmpty(): boolean {
    const { migrations, letters } = this.#processors;
    if (migrations.remaining > 0 || this.#context.state.relocations.active.size > 0) return false;
    for (const topic of this.#topics())
      if (this.#reasonToStay(topic.config) !== undefined || this.#backlogsOf(topic).length > 0) return false;
    return letters.remaining === 0;
  }

  #remains(): BrokerGroupRemains {
    const { state, groupName, relocation } = this.#context;
    const topics = [...this.#topics()].toSorted((a, b) => (a.config.name < b.config.name ? -1 : 1));
    const held = topics.flatMap(({ config }) => {
      const reason = this.#reasonToStay(config);
      return reason === undefined ? [] : [{ topic: config.name, reason }];
    });
    const backlogs = topics.flatMap((topic) => this.#backlogsOf(topic));
    const { problem } = this.#processors.relocationSource;
    const moved = state.relocations.inPhase('moved');
    for (const { name, target } of moved)
      held.push({ topic: name, reason: `it is in the 60-second cooldown after its move to ${target}` });
    const stored = topics
      .filter(({ config }) => !relocation.relocates(config.name))
      .reduce((sum, topic) => sum + this.#storedIn(topic), 0);
    return {
      mode: state.brokerGroups.modeOf(groupName),
      topics: topics.length + moved.length,
      heldTopics: held.length,
      held: held.slice(0, remainsLimits.held),
      delayed: state.delays.size,
      transactions: state.transactions.messages.size,
      letters: this.#processors.letters.remaining,
      backlogs: backlogs.toSorted((a, b) => b.messages - a.messages).slice(0, remainsLimits.backlogs),
      backlogCount: backlogs.length,
      stored,
      problem: problem === '' ? this.problem : problem,
    };
  }

  /**
   * Yields the topics to check for remains. Topics for dead letters and expired transactions are omitted, because
   * `DeadLetterMigrator` moves and counts their messages.
   */
  *#topics(): Generator<TopicState> {
    for (const topic of this.#context.state.topics.all())
      if (!topic.deleted && !holdsDeadLetters(topic.config.name)) yield topic;
  }

  /** Returns why the topic still depends on this broker group, or undefined if it has moved away completely. */
  #reasonToStay({ name, placement }: TopicConfig): string | undefined {
    const { groupName, state } = this.#context;
    const relocating = this.#relocationReason(name);
    if (relocating !== undefined) return relocating;
    // A retry topic never moves. Only its pending and unconsumed messages block a decommission.
    if (groupOfRetries(name) !== undefined) return undefined;
    if (placement === undefined) return 'no other broker group hosts it yet';
    if (shareOf(placement, placement.groups.indexOf(groupName)) > 0)
      return 'this broker group still receives its new messages';
    if (homeOf(placement) === groupName) return 'this broker group is still its home';
    if (placement.formerOwners.length > 0) return 'it is in the 60-second cooldown after a move';
    return state.brokerGroups.modeOf(groupName) === 'leaving' ? this.#retentionReason(name) : undefined;
  }

  #relocationReason(name: string): string | undefined {
    const { state, relocation, groupName } = this.#context;
    const topic = state.topics.get(name);
    const isDrained = !relocation.isLeaving && state.brokerGroups.modeOf(groupName) !== 'open';
    if (topic !== undefined && !isDrained && relocation.relocates(name)) {
      const { relocationSource: source } = this.#processors;
      const left = several(source.uncopied(topic), 'message');
      return `it moves whole to ${relocation.target ?? 'an open broker group'}, with ${left} left to copy`;
    }
    if (!relocation.isPinned(name)) return undefined;
    return isDrained
      ? 'it holds sessions or client ids, which only a decommission moves'
      : 'its sessions or client ids can move only in data format 7; finish the upgrade';
  }

  /** Stored messages are not migrated, so a decommission must wait until a topic's own retention has released them. */
  #retentionReason(name: string): string | undefined {
    const topic = this.#context.state.topics.get(name);
    const stored = topic?.config.retentionMs === undefined ? 0 : this.#storedIn(topic);
    if (stored === 0) return undefined;
    return `its retention still keeps ${several(stored, 'message')} here; wait, or shorten it with \`flotilla topic update ${name} --retention DURATION\``;
  }

  #storedIn(topic: TopicState): number {
    const { queues } = this.#context;
    return topic.queueIds.reduce(
      (sum, queueId) => sum + topic.maxOffset(queueId) - minOffset(topic, queues, queueId),
      0,
    );
  }

  /**
   * Returns the consumer group backlogs on this topic that block a decommission. If the topic is configured to drop unconsumed
   * messages, only consumer groups with active clients count.
   */
  #backlogsOf(topic: TopicState): readonly RemainingBacklog[] {
    const { name, unconsumed } = topic.config;
    if (this.#context.relocation.relocates(name)) return [];
    return [...topic.groups.keys()].flatMap((group) => {
      let messages = 0;
      for (const queueId of topic.queueIds)
        messages += unacknowledged(this.#context.queues, topic, { group, queueId });
      if (messages === 0) return [];
      const isConsumed = subscriptionsOf(this.#context, this.#processors.receives, group).some(
        (side) => side.topic === name,
      );
      if (unconsumed === 'drop' && !isConsumed) return [];
      return [{ topic: name, group, messages, isConsumed }];
    });
  }
}
