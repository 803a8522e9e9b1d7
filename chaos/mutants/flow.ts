import type { Mutant } from './mutant.ts';

/**
 * Message groups keep their order when a FIFO topic gets more queues, and no client takes more than its fair share of a
 * shared limit. These mutants do not correspond to any bug in docs/rules.md.
 */
const bug = '-';

export const flowMutants: readonly Mutant[] = [
  {
    bug,
    name: 'a duplicate of a stored message is refused for its backlog',
    rule: 'S38',
    file: 'src/store/leader/send/sends.ts',
    old: 'isKnown(this, request) ||',
    new: '(isKnown(this, request) && request.count < 0) ||',
  },
  {
    bug,
    name: 'a full follower uses its reserve for new messages',
    rule: 'S39',
    file: 'src/raft/core/state.ts',
    old: 'this.freeingTerm === this.term && ',
    new: '',
  },
  {
    bug,
    name: 'added queues do not wait for earlier messages',
    rule: 'C11',
    file: 'src/store/leader/waiting-receives/growth-ahead.ts',
    old: 'Math.min(end, ahead.ends[queueId] ?? 0)',
    new: 'Math.min(end, ahead.ends[queueId] ?? end)',
  },
  {
    bug,
    name: 'delivered counts as acknowledged when queues are added',
    rule: 'C11',
    file: 'src/store/leader/waiting-receives/growth-ahead.ts',
    old: 'byQueue?.[queueId]?.committed',
    new: 'byQueue?.[queueId]?.next',
  },
  {
    bug,
    name: 'only the newest growth is remembered',
    rule: 'C11',
    file: 'src/store/topics/topics.ts',
    old: 'this.growths.push({ position, ends: this.#max.slice(0, queues) })',
    new: 'this.growths = [{ position, ends: this.#max.slice(0, queues) }]',
  },
  {
    bug,
    name: 'message groups go to the old queue until the change is applied',
    rule: 'C11',
    file: 'src/store/leader/send/send-work.ts',
    old: 'queueOf(type, tail.queues,',
    new: 'queueOf(type, topic.config.queues,',
  },
  {
    bug,
    name: 'refused change moves message groups',
    rule: 'C11',
    file: 'src/store/leader/topic-updates.ts',
    old: 'tail(this.#topic).queues = this.#queuesBefore;',
    new: 'tail(this.#topic).queues += 0 * this.#queuesBefore;',
  },
  {
    bug,
    name: 'growth is forgotten while messages from before it are stored',
    rule: 'C11',
    file: 'src/store/topics/topics.ts',
    old: 'growth.position > position)',
    new: 'growth.position > position + 1)',
  },
  {
    bug,
    name: 'one topic may fill the write queue',
    rule: 'flow-control.md',
    file: 'src/store/share.ts',
    old: '(held === 0 || held + more <= left)',
    new: '(held === 0 || held > 0)',
  },
  {
    bug,
    name: 'messages may use the capacity reserved for acknowledgements',
    rule: 'flow-control.md',
    file: 'src/store/leader/work-queue.ts',
    old: 'const reservedPart = 1 / 8;',
    new: 'const reservedPart = 0;',
  },
  {
    bug,
    name: 'unused quota accumulates',
    rule: 'flow-control.md',
    file: 'src/store/leader/send/send-quota.ts',
    old: 'Math.min(this.perSecond, this.#level + gained)',
    new: 'this.#level + gained',
  },
  {
    bug,
    name: 'changed quota waits for the next leader',
    rule: 'flow-control.md',
    file: 'src/store/leader/send/sends.ts',
    old: 'tail.quota?.config !== config',
    new: 'tail.quota === undefined',
  },
  {
    bug,
    name: 'messages pile up for a gateway that does not read',
    rule: 'flow-control.md',
    file: 'src/gateway/forward/session.ts',
    old: 'operation.giveBack !== undefined && this.#isFull',
    new: 'operation.giveBack !== undefined && this.#isFull && this.#ended',
  },
];
