import type { Outcome } from '../../errors/outcome.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { deadLetterTopicConfig } from '../../store/messages/dead-letter.ts';
import { authorize, type Rights } from '../access/rights.ts';
import { sentTo } from '../admin/parts.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { findTopic } from '../gateway-state.ts';
import { beginGroup } from '../operations/shared-groups.ts';
import { createTopic } from '../operations/topics.ts';
import { groupsWith } from '../view/topics.ts';

/** The part of a `Caller` that creates what a JMS destination needs on first use. */
export class JmsCaller {
  readonly #backend: ClusterBackend;
  readonly #rights: Rights;

  constructor(backend: ClusterBackend, rights: Rights) {
    this.#backend = backend;
    this.#rights = rights;
  }

  /**
   * Creates a dead-letter topic before its first dead letter, if the topic `origin` exists. Requires the right `pub` or `sub` on the
   * dead-letter topic.
   */
  async createDeadLetterTopic(
    name: string,
    origin: string,
    limits: CallLimits,
  ): Promise<Outcome<TopicConfig>> {
    const found =
      authorize(this.#rights, ['pub', 'sub'], 'topic', name) ??
      (await findTopic(this.#backend, origin, limits));
    if (found.kind !== 'done') return found;
    const [host] = groupsWith(origin, this.#backend.view.groups);
    return this.#backend.call(sentTo(createTopic, host?.name), deadLetterTopicConfig(name), limits);
  }

  /**
   * Starts a consumer group on a topic before its first receive. Requires the right `sub` on both, or `admin` on the topic, because
   * the user that creates a queue need not be its consumer.
   */
  async beginGroup(topic: string, group: string, limits: CallLimits): Promise<Outcome<null>> {
    const refusal = this.#rights.may('admin', 'topic', topic)
      ? undefined
      : (authorize(this.#rights, 'sub', 'topic', topic) ?? authorize(this.#rights, 'sub', 'group', group));
    return refusal ?? this.#backend.call(beginGroup, { topic, group }, limits);
  }
}
