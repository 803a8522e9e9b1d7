import { assert } from '../../../src/errors/flotilla-error.ts';
import { lockQueues } from '../../../src/gateway/operations/classic-queues.ts';
import { changeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { defaultGroupSettings } from '../../../src/model/groups.ts';
import type { Stream } from '../choices.ts';
import type { YearClient } from './client.ts';
import { Devices } from './devices.ts';
import { dayMs, diskBytes, type YearPlan } from './plan.ts';
import type { YearWorld } from './world.ts';

const bulk = { count: 2, bodyBytes: 20_000 } as const;
const bulksPerDisk = Math.ceil(diskBytes / (bulk.count * bulk.bodyBytes));
/** At this pace, a burst writes as much as the disk holds in about ten seconds. */
const bulkPauseMs = 80;
/** How long the operator takes to notice a flood. */
const floodDays = 25;
const temporaryTopicsMax = 3;
/** One day, a test suite creates and deletes more topics than the broker keeps tombstones for. */
const testSuite = { workday: 60, topics: 260 } as const;

/** The applications and the careless operator of a simulated year. */
export class Workload {
  readonly #plan: YearPlan;
  readonly #world: YearWorld;
  readonly #client: YearClient;
  readonly #devices: Devices;
  readonly #random: Stream;
  readonly #temporary: string[] = [];
  /** The ids of the delayed messages that have not been received. */
  readonly #reminders = new Set<string>();
  #flood: 'ahead' | { readonly untilDay: number; hasBurst: boolean } | 'over' = 'ahead';
  #workdays = 0;

  constructor(plan: YearPlan, world: YearWorld, client: YearClient) {
    this.#plan = plan;
    this.#world = world;
    this.#client = client;
    this.#devices = new Devices(world, client);
    this.#random = world.cluster.choices.stream('workload');
  }

  async begin(): Promise<void> {
    const client = this.#client;
    await client.create({ name: 'orders', queues: 2 }, ['billing']);
    await client.create({ name: 'signups', queues: 2 }, ['test', 'quarterly']);
    await client.create({ name: 'invoices', retentionMs: this.#random.pick([10, 90]) * dayMs }, ['tax']);
    await client.create({ name: 'contracts', retentionMs: Infinity }, []);
    await client.create({ name: 'metrics', unconsumed: 'drop' }, ['graphs']);
    await client.create({ name: 'prices', maxBacklogMessages: 5, backlogPolicy: 'drop-oldest' }, ['ticker']);
    await client.create({ name: 'unread' }, []);
    await client.create({ name: 'offers' }, ['queue-offers']);
    await client.create({ name: 'reminders', type: 'DELAY' }, ['mailer']);
    await client.create({ name: 'payments', type: 'TRANSACTION' }, []);
    await client.create({ name: 'clicks' }, ['analytics']);
    await client.create({ name: 'news' }, []);
    await this.#devices.begin();
  }

  async workday(): Promise<void> {
    this.#workdays++;
    await Promise.all([
      this.#orders(),
      this.#devices.work(),
      this.#churn(),
      this.#cancelCampaign(),
      ...this.#quietTopics(),
    ]);
    await this.#floodStep();
    if (this.#workdays === testSuite.workday) await this.#runTestSuite();
    if (this.#random.chance(0.02)) await this.#burst(bulksPerDisk / 2);
  }

  /** The forgotten readers return, and must receive everything that was kept for them. */
  async finish(): Promise<void> {
    await this.#devices.finish();
    for (const group of ['test', 'quarterly']) await this.#client.consume('signups', group);
    await this.#client.consume('invoices', 'tax');
    await this.#world.eventually(async () => {
      await this.#receiveReminders();
      const [lost] = this.#reminders;
      return lost === undefined ? undefined : `the delayed message ${lost} was never delivered (C41)`;
    });
  }

  async #orders(): Promise<void> {
    const ids = await this.#client.send('orders', { count: this.#random.between(1, 6), bodyBytes: 2000 });
    await this.#client.consume('orders', 'billing', this.#random.chance(0.2) ? ids.slice(0, 1) : []);
  }

  #quietTopics(): readonly Promise<unknown>[] {
    const [client, random] = [this.#client, this.#random];
    const soonMs = this.#world.nowMs + random.between(1, 20) * dayMs;
    const activities = [
      () => this.#sendAndRarelyConsume('signups', 'quarterly'),
      () => this.#sendAndRarelyConsume('invoices', 'tax'),
      () => client.send('contracts'),
      () => client.send('metrics', { bodyBytes: 8000 }),
      () => client.send('prices', { count: 3 }),
      () => client.send('unread'),
      () => client.send('offers', { bodyBytes: 8000, properties: { JMSExpiration: String(soonMs) } }),
      () => client.send('payments', { half: true }),
      async () => {
        for (const id of await client.send('reminders', { count: 3, deliveryMs: soonMs }))
          this.#reminders.add(id);
        await this.#receiveReminders();
      },
    ];
    return activities.filter(() => random.chance(0.4)).map((activity) => activity());
  }

  async #sendAndRarelyConsume(topic: string, group: string): Promise<void> {
    await this.#client.send(topic, { count: 2 });
    if (this.#random.chance(0.1)) await this.#client.consume(topic, group);
  }

  async #receiveReminders(): Promise<void> {
    for (const id of await this.#client.consume('reminders', 'mailer')) this.#reminders.delete(id);
  }

  /** Topics and consumer groups come and go, and leave backlogs, leases and queue locks behind. */
  async #churn(): Promise<void> {
    const [world, client] = [this.#world, this.#client];
    const oldest = this.#temporary.length < temporaryTopicsMax ? undefined : this.#temporary.shift();
    if (oldest !== undefined) await client.deleteTopic(oldest);
    const isReused = oldest !== 'scratch' && !client.topics.has('scratch') && this.#random.chance(0.3);
    const topic = isReused ? 'scratch' : `trial${this.#workdays}`;
    const group = `team${this.#workdays}`;
    this.#temporary.push(topic);
    await client.create({ name: topic }, []);
    await client.send(topic, { bodyBytes: 1000 });
    await client.join(topic, group);
    await client.send(topic, { bodyBytes: 1000 });
    const visitor = `visitor${this.#workdays}`;
    const settings = { ...defaultGroupSettings, idleExpiryMs: 7 * dayMs };
    await world.done(changeGroup, { kind: 'set', group: visitor, settings });
    await client.join('news', visitor);
    const lock = {
      group: `orderly${this.#workdays}`,
      clientId: group,
      queues: [{ topic: 'news', queue: 0 }],
    };
    await world.done(lockQueues, { brokerGroup: world.cluster.group, isRelease: false, ...lock });
  }

  /** A topic is deleted while it has a delayed message. */
  async #cancelCampaign(): Promise<void> {
    const [name, previous] = [`campaign${this.#workdays}`, `campaign${this.#workdays - 1}`];
    await this.#client.deleteTopic(previous);
    await this.#client.create({ name, type: 'DELAY' }, []);
    await this.#client.send(name, { deliveryMs: this.#world.nowMs + 5 * dayMs });
  }

  async #runTestSuite(): Promise<void> {
    const names = Array.from({ length: testSuite.topics }, (_, i) => `t${i}`);
    await Promise.all(names.map((name) => this.#client.create({ name }, [])));
    // A delayed duplicate of a creation must not arrive after the deletion.
    await this.#world.sleep(this.#world.cluster.lateMs);
    await Promise.all(names.map((name) => this.#client.deleteTopic(name)));
  }

  async #burst(bulks: number): Promise<void> {
    this.#world.cluster.effect('burst');
    for (let i = 0; i < bulks; i++) {
      await this.#client.send('orders', bulk);
      await this.#client.consume('orders', 'billing');
      await this.#world.sleep(bulkPauseMs);
    }
  }

  /** An abandoned group's backlog fills the disk, and a burst on another topic follows. Weeks later, the backlog is released. */
  async #floodStep(): Promise<void> {
    const { day } = this.#world;
    const flood = this.#flood;
    if (flood === 'over' || day < this.#plan.floodDay) return;
    if (flood === 'ahead') {
      await this.#client.join('clicks', 'abandoned');
      await this.#fillDisk();
      this.#flood = { untilDay: day + floodDays, hasBurst: false };
    } else if (!flood.hasBurst) {
      flood.hasBurst = true;
      await this.#burst(bulksPerDisk / 2);
    } else if (day >= flood.untilDay) {
      this.#flood = 'over';
      await this.#releaseBacklog();
    }
  }

  async #fillDisk(): Promise<void> {
    for (let sent = 0; ; sent++) {
      const { outcome } = await this.#client.trySend('clicks', bulk);
      if (outcome.kind === 'refused') {
        const { message } = outcome;
        assert(sent > bulksPerDisk / 5, `a backlog of only ${sent} sends was refused: ${message} (C47)`);
        const isNamed = message.includes('clicks') && message.includes('abandoned');
        assert(isNamed, `a refusal does not name the topic and its reader: ${message} (C47)`);
        break;
      }
      assert(sent <= bulksPerDisk, 'the broker has accepted a backlog that is larger than its disk (C41)');
      if (sent % 8 === 0) await this.#client.consume('clicks', 'analytics');
      await this.#world.sleep(bulkPauseMs);
    }
    this.#world.cluster.effect('backlog refused');
    await this.#client.consume('clicks', 'analytics');
  }

  async #releaseBacklog(): Promise<void> {
    const client = this.#client;
    if (this.#random.chance(0.5)) await client.deleteGroup('abandoned');
    else await client.consume('clicks', 'abandoned');
    await this.#world.eventually(async () => {
      const { outcome } = await client.trySend('clicks', {});
      return outcome.kind === 'refused'
        ? `a topic without a backlog is still refused: ${outcome.message} (C47)`
        : undefined;
    });
  }
}
