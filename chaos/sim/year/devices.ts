import { assert } from '../../../src/errors/flotilla-error.ts';
import { openSessions, readSessionMessages, step } from '../../../src/gateway/operations/sessions.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { encodeSubscriptions } from '../../../src/model/mqtt/subscriptions.ts';
import type { OpenedSession } from '../../../src/model/sessions/requests.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import type { Stream } from '../choices.ts';
import { foreverMs } from '../sessions/calls.ts';
import type { YearClient } from './client.ts';
import { dayMs } from './plan.ts';
import type { YearWorld } from './world.ts';

const topic = 'mqtt';
const fleet = ['meter0', 'meter1', 'meter2', 'meter3'];
/** A device with a permanent session, which receives no message and returns only at the end of the year. */
const spare = 'spare';

const commandsOf = (device: string): string => `commands/${device}`;

/** MQTT devices that are offline for months while other clients publish telemetry, which none of them subscribes to. */
export class Devices {
  readonly #world: YearWorld;
  readonly #client: YearClient;
  readonly #random: Stream;
  /** The ids of the messages that wait for each device with a permanent session. */
  readonly #waiting = new Map<string, Set<string>>();
  #connections = 0;

  constructor(world: YearWorld, client: YearClient) {
    this.#world = world;
    this.#client = client;
    this.#random = world.cluster.choices.stream('devices');
  }

  async begin(): Promise<void> {
    await this.#world.done(createTopic, {
      name: topic,
      type: 'NORMAL',
      queues: 1,
      permission: 'READ_WRITE',
      index: 'levels',
    });
    for (const name of [spare, ...fleet]) {
      await this.#visit(name, foreverMs);
      this.#waiting.set(name, new Set());
    }
  }

  async work(): Promise<void> {
    const random = this.#random;
    await this.#client.send(topic, { key: 'telemetry/power', tag: 'telemetry', count: 2, bodyBytes: 6000 });
    if (random.chance(0.3)) await this.#command(random.pick(fleet));
    if (random.chance(0.05)) await this.#visit(random.pick(fleet), foreverMs);
    const guest = `guest${this.#connections}`;
    await this.#visit(guest, random.between(1, 20) * dayMs);
    if (random.chance(0.2)) await this.#command(guest);
  }

  async finish(): Promise<void> {
    for (const name of this.#waiting.keys()) await this.#visit(name, foreverMs);
  }

  async #command(name: string): Promise<void> {
    const ids = await this.#client.send(topic, { key: commandsOf(name), tag: 'commands' });
    for (const id of ids) this.#waiting.get(name)?.add(id);
  }

  /** Connects, receives the waiting messages and disconnects. It starts over if an outage has ended the connection. */
  #visit(name: string, expiryMs: number): Promise<void> {
    return this.#world.eventually(async () => {
      const holder = `front/${this.#connections++}`;
      const opens = [{ name, user: '', connection: 1, isClean: false, expiryMs, will: undefined }];
      const [opened] = await this.#world.done(openSessions, { topic, holder, opens });
      if (opened?.kind !== 'opened') return `${name} cannot connect: ${opened?.message} (I27)`;
      const position = await this.#catchUp(opened);
      const options = {
        qos: 1,
        noLocal: false,
        retainAsPublished: false,
        identifier: 0,
        retainedBelow: 0,
      } as const;
      const fields = [encodeSubscriptions([{ filter: commandsOf(name), from: position, ...options }])];
      const changes = [
        { name, epoch: opened.session.epoch, position, fields, close: 'discardWill' } as const,
      ];
      const key = Buffer.from(this.#random.uuid().replaceAll('-', ''), 'hex');
      const { stale } = await this.#world.done(step, {
        topic,
        holder,
        key,
        conditions: [],
        sends: [],
        changes,
        mark: undefined,
      });
      return stale.length === 0 ? undefined : `${name} cannot save its position (I27)`;
    });
  }

  /** Returns the session's new position. */
  async #catchUp({ session: { name, position }, isResumed }: OpenedSession): Promise<number> {
    const end = (await this.#world.leader()).store.state.topics.get(topic)?.maxOffset(0) ?? 0;
    const waiting = this.#waiting.get(name);
    if (waiting === undefined) return end;
    assert(isResumed && position !== undefined, `${name} has lost its session (C41)`);
    const filter = { kind: 'mqtt', expression: commandsOf(name) } as const;
    let from = position;
    await this.#world.eventually(async () => {
      const read = await this.#world.done(readSessionMessages, {
        topic,
        filter,
        from,
        maxBytes: 1 << 20,
        pollMs: 0,
      });
      for (const record of read.records)
        if (waiting.delete(decodeRecord(record).value))
          this.#world.cluster.effect('device received a waiting message');
      from = read.next;
      return from < end ? `${name} cannot read beyond offset ${from} (C41)` : undefined;
    });
    assert(waiting.size === 0, `${name} never received ${[...waiting].join(', ')} (C41)`);
    return from;
  }
}
