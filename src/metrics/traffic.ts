import { Tallies } from './tallies.ts';

interface StoredRequest {
  readonly topic: string;
  /** The number of messages in the send request. */
  readonly count: number;
  readonly records: Buffer;
}

/** The number and total size of the messages that one receive request delivered to a consumer. */
interface Delivered {
  readonly messages: number;
  readonly bytes: number;
  /** The number of redeliveries among `messages`. */
  readonly redelivered: number;
}

/** The reasons for which a leader redirects a send to another broker group, each with an initial count of zero. */
const elsewhere = { slow: 0, disk: 0, overloaded: 0, repeated: 0 };
export type ElsewhereReason = keyof typeof elsewhere;

/** Counts the messages that this broker has stored and delivered as leader. The counters are updated once per request. */
export class Traffic {
  readonly topics: Tallies<'messages' | 'bytes'> = new Tallies({
    labels: ['topic'],
    zero: { messages: 0, bytes: 0 },
    busy: 'messages',
  });
  readonly consumers: Tallies<'messages' | 'bytes' | 'redelivered' | 'deadLettered' | 'sentBack'> =
    new Tallies({
      labels: ['topic', 'group'],
      zero: { messages: 0, bytes: 0, redelivered: 0, deadLettered: 0, sentBack: 0 },
      busy: 'messages',
    });

  /** The sums over all topics, including deleted ones. */
  readonly total = { stored: 0, storedBytes: 0, delivered: 0 };

  /** The number of sends that this leader redirected to other broker groups, for each reason. */
  readonly elsewhere: Record<ElsewhereReason, number> = { ...elsewhere };

  /**
   * Adds a stored send request to its topic's message and byte counters.
   * @param part the fraction (0 to 1) of the request's messages that were not duplicates. Only that fraction is counted.
   */
  stored({ topic, count, records }: StoredRequest, part: number): void {
    const counts = this.topics.of(topic);
    counts.messages += count * part;
    counts.bytes += records.length * part;
    this.total.stored += count * part;
    this.total.storedBytes += records.length * part;
  }

  delivered(topic: string, group: string, { messages, bytes, redelivered }: Delivered): void {
    const counts = this.consumers.of(topic, group);
    counts.messages += messages;
    counts.bytes += bytes;
    counts.redelivered += redelivered;
    this.total.delivered += messages;
  }

  /** Counts a message that was moved to the consumer group's dead-letter topic. */
  deadLettered(topic: string, group: string): void {
    this.consumers.of(topic, group).deadLettered += 1;
  }

  /** Counts a message that a classic consumer failed to process and returned to the broker. */
  sentBack(topic: string, group: string): void {
    this.consumers.of(topic, group).sentBack += 1;
  }

  /** Drops the counters of a deleted topic if `group` is '', or those of a consumer group on a topic, or on all topics for ''. */
  forget(topic: string, group: string): void {
    if (group === '') {
      this.topics.delete(topic);
      this.consumers.keep((labels) => labels['topic'] !== topic);
    } else if (topic === '') this.consumers.keep((labels) => labels['group'] !== group);
    else this.consumers.delete(topic, group);
  }

  /** Drops all counters except those of existing topics and consumer groups. */
  keep(topics: {
    get(name: string): { readonly groups: { has(group: string): boolean } } | undefined;
  }): void {
    this.topics.keep(({ topic = '' }) => topics.get(topic) !== undefined);
    this.consumers.keep(({ topic = '', group = '' }) => topics.get(topic)?.groups.has(group) === true);
  }
}
