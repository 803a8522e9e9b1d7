import { setImmediate as nextTurn } from 'node:timers/promises';
import { done, unknown } from '../../../../src/errors/outcome.ts';
import type { DeliveryStore } from '../../../../src/fronts/mqtt/delivery/source.ts';
import { prepareEncoded } from '../../../../src/gateway/validate/prepare-encoded.ts';
import { messageRecord } from '../../../../src/model/message/message-record.ts';
import type { PublishedMessage } from '../../../../src/model/mqtt/message.ts';
import { matchesFilter } from '../../../../src/model/mqtt/names.ts';
import { MqttRecords } from '../../../../src/model/mqtt/records.ts';
import { systemClock } from '../../../../src/runtime/clock.ts';

export interface Logged extends PublishedMessage {
  readonly offset: number;
  readonly record: Buffer;
}

export async function turns(count = 30): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await nextTurn();
}

/** A topic in memory, with small pages and responses that take a few turns of the event loop. */
export class FakeStore implements DeliveryStore {
  readonly clock = systemClock;
  readonly log: Logged[] = [];
  readonly retained = new Map<string, Logged>();
  readonly calls = { tail: 0, catchUp: 0, retained: 0, polling: 0 };
  first = 0;
  pageSize = 20;
  failures = 0;
  formatGap: DeliveryStore['formatGap'] = () => undefined;
  latency = (): number => 1;
  readonly #records = new MqttRecords('mqtt');
  readonly #polls = new Set<() => void>();

  publish(name: string, fields: Partial<PublishedMessage> = {}, storedMs = Date.now()): void {
    const offset = this.log.length;
    const empty = Buffer.alloc(0);
    const defaults = { payload: empty, qos: 1, retain: false, properties: empty, sender: '' } as const;
    const message = { ...defaults, expirySeconds: undefined, name, ...fields };
    this.#records.add(message);
    for (const encoded of this.#records.take()) {
      const record = Buffer.from(prepareEncoded(encoded, storedMs).records);
      record.writeBigUInt64LE(BigInt(offset), messageRecord.queueOffset);
      record.writeBigUInt64LE(BigInt(storedMs), messageRecord.storeTimestamp);
      this.log.push({ ...message, offset, record });
      if (message.retain) this.retained.set(name, { ...message, offset, record });
    }
    for (const wake of this.#polls) wake();
  }

  read: DeliveryStore['read'] = async ({ from, filters, pollMs }, { signal }) => {
    this.calls[pollMs > 0 ? 'tail' : 'catchUp'] += 1;
    await turns(this.latency());
    if (pollMs > 0 && from >= this.log.length && !signal.aborted) {
      this.calls.polling += 1;
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          this.#polls.delete(wake);
          signal.removeEventListener('abort', wake);
          resolve();
        };
        this.#polls.add(wake);
        signal.addEventListener('abort', wake);
      });
      this.calls.polling -= 1;
    }
    if (this.#fails()) return unknown('no leader');
    const start = Math.max(from, this.first);
    const page = this.log.slice(start, start + this.pageSize);
    const wanted = page.filter(({ name }) => filters?.some((filter) => matchesFilter(filter, name)) ?? true);
    const result = {
      records: wanted.map(({ record }) => record),
      next: start + page.length,
      first: this.first,
    };
    await turns(this.latency());
    return done(result);
  };

  readRetained: DeliveryStore['readRetained'] = async (queries) => {
    this.calls.retained += 1;
    await turns(this.latency());
    if (this.#fails()) return unknown('no leader');
    const sorted = [...this.retained.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const pages = queries.map(({ filter, after }) => {
      const rest = sorted.filter(({ name }) => name > after && matchesFilter(filter, name));
      return {
        records: rest.slice(0, 2).map(({ record }) => record),
        next: rest.length > 2 ? rest[1]?.name : undefined,
      };
    });
    const end = this.log.length;
    await turns(this.latency());
    return done({ end, pages });
  };

  #fails(): boolean {
    if (this.failures === 0) return false;
    this.failures -= 1;
    return true;
  }
}
