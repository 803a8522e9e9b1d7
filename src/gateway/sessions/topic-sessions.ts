import { done, refused, type Outcome } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { filterLimits } from '../../model/filter/limits.ts';
import type { FilterExpression } from '../../model/filter/message-filter.ts';
import { literalPrefix } from '../../model/mqtt/names.ts';
import type { TopicConfig } from '../../model/topics.ts';
import type { Clock } from '../../runtime/clock.ts';
import { sessionTopicProblem } from '../../store/leader/sessions/topic-check.ts';
import { onceReady } from '../view/once-ready.ts';
import type { CallLimits } from '../call-limits.ts';
import type { GatewayState } from '../gateway-state.ts';
import { readClientEvents, reportRefusals } from '../operations/client-events.ts';
import { openSessions, readSessionMessages, step, watchSessions } from '../operations/sessions.ts';
import { readRetained } from '../operations/session-rows.ts';
import { createTopic, describeTopic } from '../operations/topics.ts';
import { prepareEncoded } from '../validate/prepare-encoded.ts';
import { validated } from '../validate/rejected.ts';
import { formatGap } from '../../model/cluster.ts';
import { groupsWith } from '../view/topics.ts';
import type { SessionStore } from './session-store.ts';

const mqttSettings: Pick<TopicConfig, 'type' | 'index'> = { type: 'NORMAL', index: 'levels' };

/** The index cannot serve a filter that starts with a wildcard. The leader then sends whole packs, which costs it less than filtering. */
function filterOf(filters: readonly string[]): FilterExpression {
  const expression = filters.join('\n');
  const isIndexed = filters.length > 0 && filters.every((filter) => literalPrefix(filter) !== '');
  return isIndexed && expression.length <= filterLimits.chars
    ? { kind: 'mqtt', expression }
    : { kind: 'tag', expression: '*' };
}

/** Forwards the requests of a `SessionStore` to the leader of the topic's broker group. */
export class TopicSessions implements SessionStore {
  readonly clock: Clock;
  readonly topic: string;
  readonly #state: Pick<GatewayState, 'backend' | 'wallMs'>;

  constructor(state: Pick<GatewayState, 'backend' | 'wallMs'>, topic: string) {
    this.#state = state;
    this.clock = state.backend.clock;
    this.topic = topic;
  }

  async ensureTopic(limits: CallLimits, settings = mqttSettings): Promise<Outcome<null>> {
    const { backend } = this.#state;
    // Ask the leader, because any other broker's view may still show a topic whose deletion was acknowledged.
    const found = await backend.call(describeTopic, this.topic, limits);
    if (found.kind === 'unknown') return refused('NO_LEADER', found.message);
    if (found.kind === 'refused' && found.code !== 'TOPIC_NOT_FOUND') return found;
    const ready = await onceReady(this.clock, () => this.#checkFormat(), limits);
    if (ready.kind !== 'done') return ready;
    const wanted: TopicConfig = {
      name: this.topic,
      queues: 1,
      permission: 'READ_WRITE',
      ...settings,
    };
    const topic =
      found.kind === 'done' ? done(found.value.config) : await backend.call(createTopic, wanted, limits);
    return topic.kind === 'done' ? (sessionTopicProblem(topic.value) ?? done(null)) : topic;
  }

  readonly prepare: SessionStore['prepare'] = (encoded) =>
    validated(() => prepareEncoded(encoded, this.#state.wallMs()));

  readonly open: SessionStore['open'] = (request, limits) =>
    this.#state.backend.call(openSessions, { ...request, topic: this.topic }, limits);

  readonly step: SessionStore['step'] = (request, limits) =>
    this.#state.backend.call(step, { ...request, topic: this.topic }, limits);

  readonly watch: SessionStore['watch'] = (request, limits) =>
    this.#state.backend.call(watchSessions, { ...request, topic: this.topic }, limits);

  readonly readRetained: SessionStore['readRetained'] = (queries, limits) =>
    this.#state.backend.call(readRetained, { topic: this.topic, queries }, limits);

  readonly readEvents: SessionStore['readEvents'] = (request, limits) =>
    this.#state.backend.call(readClientEvents, { ...request, topic: this.topic }, limits);

  readonly reportRefusals: SessionStore['reportRefusals'] = (refusals, limits) =>
    this.#state.backend.call(reportRefusals, { topic: this.topic, refusals }, limits);

  readonly read: SessionStore['read'] = ({ from, filters = [], maxBytes, pollMs }, limits) =>
    this.#state.backend.call(
      readSessionMessages,
      { topic: this.topic, filter: filterOf(filters), from, maxBytes, pollMs },
      limits,
    );

  /** Checks the topic's broker group. While the topic is missing, it checks all of them, because any may receive the topic. */
  formatGap(format: number): string | undefined {
    const { view } = this.#state.backend;
    const hosts = groupsWith(this.topic, view.groups);
    const names = (hosts.length > 0 ? hosts : view.groups).map(({ name }) => name);
    return formatGap(view, names, format);
  }

  #checkFormat(): Outcome<null> {
    const gap = this.formatGap(dataFormats.sessions);
    return gap === undefined ? done(null) : refused('CHANGE_PENDING', `sessions are not available: ${gap}`);
  }
}
