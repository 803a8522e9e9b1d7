import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { Delivery, ReceiveRequest } from '../../../src/store/api.ts';
import { hostedPrefix } from '../../../src/store/consumers/lease-limits.ts';
import { keys, open, tick } from '../selectors/support.ts';
import { dumpState } from '../state-dump.ts';
import type { World } from '../support.ts';
import { groupOf, heldOf, requestOf, sendOf, type Held } from './support.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

const kinds = [
  'send',
  'send',
  'send',
  'receive',
  'receive',
  'wait',
  'propose',
  'apply',
  'ack',
  'rollback',
  'leave',
  'elect',
] as const;
const steps = fc.array(fc.tuple(fc.constantFrom(...kinds), fc.nat(5), fc.integer({ min: 1, max: 3 })), {
  minLength: 80,
  maxLength: 160,
});
const selectsAll = { isSelective: true, filter: { kind: 'jms', expression: 'text IS NOT NULL' } } as const;

interface Consumer {
  name: string;
  readonly selection: Partial<ReceiveRequest>;
  readonly held: Held[];
  /** Like a front, a consumer has one receive in flight, and retries it until it has a response. */
  request: ReceiveRequest | undefined;
}

/** Runs overlapping requests against a store, and checks the owner and the order of every delivery. */
class Model {
  readonly #world: World;
  readonly #consumers: readonly Consumer[];
  readonly #sent: string[] = [];
  readonly #available = new Set<string>();
  readonly #owners = new Map<string, string>();
  readonly #departed = new Set<string>();
  readonly #responses: [Consumer, Outcome<readonly Delivery[]>][] = [];
  takeovers = 0;

  constructor(world: World, selection: Partial<ReceiveRequest>) {
    this.#world = world;
    this.#consumers = [{}, {}, selection].map((own, at) => ({
      name: `c${at}`,
      selection: own,
      held: [],
      request: undefined,
    }));
  }

  async run(kind: (typeof kinds)[number], choice: number, count: number): Promise<void> {
    const world = this.#world;
    const consumer = this.#consumers[choice % 3];
    ok(consumer);
    if (kind === 'send') this.#send('abcd'.charAt(choice));
    else if (kind === 'receive') this.#receive(consumer, { batchSize: count });
    else if (kind === 'wait') this.#receive(consumer, { batchSize: count, pollMs: 20_000 });
    else if (kind === 'propose') world.propose();
    else if (kind === 'apply') world.applyTo(world.log.last);
    else if (kind === 'elect') this.#elect();
    else if (kind === 'ack') this.#ack(consumer, count);
    else await this.#rollBack(consumer, kind === 'leave');
    if (count > 1) await setImmediate();
    this.#verify();
  }

  /** Checks that the consumers receive every message, without any acknowledgement or timeout. */
  async finish(): Promise<void> {
    for (let round = 0; round < 200 && this.#available.size > 0; round++) {
      for (const consumer of this.#consumers) this.#receive(consumer, {});
      await this.#quiesce();
    }
    await this.#quiesce();
    deepStrictEqual([...this.#available], []);
  }

  #send(group: string): void {
    const text = `${group}${this.#sent.length}`;
    this.#sent.push(text);
    this.#available.add(text);
    this.#world.leader.sends.send(sendOf(this.#world, text), () => undefined);
  }

  #receive(consumer: Consumer, change: Partial<ReceiveRequest>): void {
    if (consumer.request !== undefined) return;
    consumer.request = requestOf(consumer.name, { ...consumer.selection, ...change });
    this.#world.leader.receives.receive(consumer.request, (outcome) =>
      this.#responses.push([consumer, outcome]),
    );
  }

  #verify(): void {
    for (const [consumer, outcome] of this.#responses.splice(0)) {
      const { request = {} } = consumer;
      consumer.request = undefined;
      if (outcome.kind !== 'done') this.#receive(consumer, request);
      else for (const held of heldOf(outcome.value)) this.#delivered(consumer, held);
    }
  }

  #delivered(consumer: Consumer, held: Held): void {
    const group = groupOf(held.text);
    const first = this.#sent.find((text) => groupOf(text) === group && this.#available.has(text));
    ok(this.#available.delete(held.text), `${held.text} was delivered twice`);
    consumer.held.push(held);
    if (group === undefined) return;
    strictEqual(held.text, first, 'a message was overtaken');
    const owner = this.#owners.get(group) ?? consumer.name;
    if (this.#departed.has(owner)) this.takeovers += 1;
    else strictEqual(consumer.name, owner, `group ${group} left a connected consumer`);
    this.#owners.set(group, consumer.name);
  }

  #ack({ held }: Consumer, count: number): void {
    const entries = held.splice(0, count).map(({ handle }) => ({ handle, messageId: '' }));
    if (entries.length > 0) this.#world.leader.acks.ack({ ...keys, entries }, () => undefined);
  }

  async #rollBack(consumer: Consumer, leaves: boolean): Promise<void> {
    const { leader } = this.#world;
    leader.receives.endReceives(
      { ...keys, attemptIds: [consumer.request?.attemptId ?? ''] },
      () => undefined,
    );
    await this.#quiesce();
    strictEqual(consumer.request, undefined, 'a receive is stalled');
    for (const { text, handle } of consumer.held.splice(0)) {
      this.#available.add(text);
      leader.giveBacks.giveBack(
        { ...keys, handle, count: 1, invisibleMs: 0, isUntouched: true },
        () => undefined,
      );
    }
    if (!leaves) return this.#quiesce();
    leader.clientGone(hostedPrefix + consumer.name);
    this.#departed.add(consumer.name);
    consumer.name += '+';
    return undefined;
  }

  async #quiesce(): Promise<void> {
    this.#world.applyTo(this.#world.log.last);
    // The leader parks messages only after a consumer has been idle for a while.
    await tick(this.#world, 200);
    this.#verify();
  }

  /** Commits the commands in flight without responding. The new leader may have to read from disk. */
  #elect(): void {
    const world = this.#world;
    while (world.propose() !== undefined);
    world.leader.resign();
    world.applyTo(world.log.last);
    world.elect();
    world.queues.release();
    world.log.cold = !world.log.cold;
    for (const name of this.#departed) world.leader.clientGone(hostedPrefix + name);
  }
}

for (const [type, queues, selectorWindow, selection] of [
  ['MIXED', 1, 1000, selectsAll],
  ['NORMAL', 1, 2, selectsAll],
  ['NORMAL', 3, 3, {}],
  ['FIFO', 2, 1000, {}],
] as const)
  test(`with a window of ${selectorWindow}, a group of a ${type} topic stays in order and with one consumer`, async (t) => {
    t.log(`seed ${seed}`);
    let takeovers = 0;
    await fc.assert(
      fc.asyncProperty(steps, async (plan) => {
        await using world = await open({ selectorWindow }, { type, queues });
        const model = new Model(world, selection);
        for (const step of plan) await model.run(...step);
        await world.store.checkpoint(world.log.last);
        await model.finish();
        takeovers += model.takeovers;
        const live = dumpState(world.store.state);
        await using restarted = await world.reopened();
        strictEqual(dumpState(restarted.state), live);
      }),
      { seed, numRuns: 25, endOnFailure: true },
    );
    t.true(takeovers > 0);
  });
