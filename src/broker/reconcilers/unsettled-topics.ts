import { copyTopics, diffTopics, noTopics, type Topics } from '../../gateway/view/topic-table.ts';
import { hasLeader } from '../../model/cluster.ts';
import { Pacer } from '../../runtime/pacer.ts';
import type { Situation } from '../../store/leader/placements/dealing.ts';
import type { ReconcilerContext } from './context.ts';

/** As a safety net, all topics are examined at this interval. */
const resyncMs = 300_000;

/**
 * Tracks the topics whose placements need work. A settled topic is examined again only after it has changed in the local state or
 * in the cluster view, or after a broker group has changed.
 */
export class UnsettledTopics {
  readonly #context: ReconcilerContext;
  #candidates = new Set<string>();
  /** The topics that each broker group reported in the previous round. */
  #shown = new Map<string, Topics>();
  #synced = { brokerGroups: '', atMs: -Infinity };

  constructor(context: ReconcilerContext) {
    this.#context = context;
    context.leader.placements.watch((name) => void this.#candidates.add(name), context.tasks.signal);
  }

  /** Returns the topics that need work. The next call examines them again. */
  async find(situation: Situation, needsWork: (topic: string) => boolean): Promise<readonly string[]> {
    const pacer = new Pacer(this.#context.clock, this.#context.tasks.signal);
    this.#resyncIfDue(situation);
    await this.#addViewChanges(pacer);
    const candidates = this.#candidates;
    this.#candidates = new Set();
    const unsettled: string[] = [];
    for (const name of candidates) {
      if (pacer.isDue) await pacer.pause();
      if (!needsWork(name)) continue;
      unsettled.push(name);
      this.#candidates.add(name);
    }
    return unsettled;
  }

  #resyncIfDue(situation: Situation): void {
    const { backend, clock, leader, group } = this.#context;
    const { groups } = backend.view;
    const names = [group, ...leader.brokerGroups.known.names, ...groups.map(({ name }) => name)];
    const brokerGroups = JSON.stringify([
      names.map((name) => [name, situation.isClosed(name), situation.isGone(name), situation.isAway(name)]),
      groups.map(hasLeader),
      situation.steady,
    ]);
    const atMs = clock.monotonicMs();
    if (brokerGroups === this.#synced.brokerGroups && atMs - this.#synced.atMs < resyncMs) return;
    this.#synced = { brokerGroups, atMs };
    this.#shown = new Map();
    for (const name of leader.placements.topicNames()) this.#candidates.add(name);
  }

  async #addViewChanges(pacer: Pacer): Promise<void> {
    for (const group of this.#context.backend.view.groups) {
      if (pacer.isDue) await pacer.pause();
      const before = this.#shown.get(group.name) ?? noTopics;
      const now = copyTopics(group.topics, before);
      const { topics, removedTopics } = diffTopics(before, now);
      for (const { name } of topics) this.#candidates.add(name);
      for (const name of removedTopics) this.#candidates.add(name);
      this.#shown.set(group.name, now);
    }
  }
}
