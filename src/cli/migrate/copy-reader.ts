import { AdminClient } from '../../client/admin/admin-client.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { StoredMessage } from '../../model/message/stored-message.ts';
import { clusterAddresses, clusterDialer } from '../shared/cluster-client.ts';
import type { Migration } from './migration.ts';

/** A queue in Flotilla. */
export interface CopyQueue {
  readonly brokerGroup: string;
  readonly topic: string;
  readonly queueId: number;
}

/** Reads stored records from the leaders of Flotilla, whatever the topic's permission. */
export class CopyReader implements Disposable {
  readonly #leaders = new Map<string, AdminClient>();

  constructor({ view, options, signal }: Migration) {
    const shared = {
      relays: clusterAddresses(options),
      dialer: clusterDialer(options),
      timeoutMs: options.timeout,
      persistent: true,
      signal,
    };
    for (const { name, leader, brokers } of view.groups) {
      const address = brokers.find((broker) => broker.name === leader)?.clientAddress;
      if (address !== undefined)
        this.#leaders.set(name, new AdminClient({ addresses: [address], ...shared }));
    }
  }

  /** Reads from an offset, or from the first stored message after it, to the end of the queue. */
  async *read(
    { brokerGroup, topic, queueId }: CopyQueue,
    from: number,
  ): AsyncGenerator<StoredMessage, undefined> {
    const leader = this.#leaders.get(brokerGroup);
    if (leader === undefined)
      throw new FlotillaError('NO_LEADER', `broker group ${brokerGroup} has no leader`);
    for (let offset = from; ;) {
      const page = await leader.readQueue(topic, queueId, { offset, maxMessages: 1024 });
      const last = page.at(-1);
      if (last === undefined) return;
      yield* page;
      offset = last.queueOffset + 1;
    }
  }

  [Symbol.dispose](): void {
    for (const leader of this.#leaders.values()) leader[Symbol.dispose]();
  }
}
