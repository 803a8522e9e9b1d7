import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import {
  clientEventLimits,
  type EventCursor,
  type EventPage,
  type MqttClientEvent,
} from '../../model/sessions/client-events.ts';
import type { ClientEventCommand } from '../commands/client-events.ts';

/** A page ends with the log entry in which it reaches this number of events. */
const pageEvents = 2000;
/** Old entries are dropped in batches of this size, because dropping one costs almost as much. */
const dropBatch = 1000;

/** The newest event of each client. */
export class LastEvents {
  readonly #events = new Map<string, MqttClientEvent>();

  get(topic: string, clientId: string): MqttClientEvent | undefined {
    return this.#events.get(`${topic}\0${clientId}`);
  }

  set(topic: string, event: MqttClientEvent): void {
    const key = `${topic}\0${event.clientId}`;
    this.#events.delete(key);
    this.#events.set(key, event);
    if (this.#events.size < clientEventLimits.clients + dropBatch) return;
    for (const oldest of this.#events.keys()) {
      if (this.#events.size === clientEventLimits.clients) return;
      this.#events.delete(oldest);
    }
  }
}

/**
 * The recent connects and disconnects of MQTT clients. Every replica keeps them, so they survive an election. Checkpoints omit them,
 * so no command may depend on them.
 */
export class EventJournal {
  readonly lastDisconnects = new LastEvents();
  readonly #entries: { readonly index: number; readonly topic: string; readonly event: MqttClientEvent }[] =
    [];
  /** The log index of the newest dropped event. */
  #droppedIndex = 0;

  get lastIndex(): number {
    return this.#entries.at(-1)?.index ?? 0;
  }

  apply(
    command: ClientEventCommand,
    { index, storeTimestampMs: atMs }: Pick<BatchInfo, 'index' | 'storeTimestampMs'>,
  ): void {
    const { topic, clientId, user, broker, address, reason, detail } = command;
    const event = { clientId, user, broker, address, reason, detail, atMs };
    if (reason !== '') this.lastDisconnects.set(topic, event);
    if (this.#entries.push({ index, topic, event }) === clientEventLimits.events + dropBatch)
      this.#droppedIndex = this.#entries.splice(0, dropBatch).at(-1)?.index ?? 0;
  }

  /** Returns the topic's events in the log entries after the cursor. */
  read(topic: string, { brokerGroup, index: after }: EventCursor): EventPage {
    const events: MqttClientEvent[] = [];
    let last = after;
    const start = this.#entries.findLastIndex(({ index }) => index <= after) + 1;
    for (const entry of this.#entries.slice(start)) {
      if (events.length >= pageEvents && entry.index > last) break;
      last = entry.index;
      if (entry.topic === topic) events.push(entry.event);
    }
    return { events, cursor: { brokerGroup, index: last }, hasGap: after < this.#droppedIndex };
  }
}
