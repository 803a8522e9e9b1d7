import test from 'ava';
import { RunRandom } from '../../../chaos/history/random.ts';
import { moveCooldownMs } from '../../../src/model/placement.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { Router } from '../../../src/gateway/forward/router.ts';
import { spreadTopic } from '../../../src/gateway/operations/placements.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import type { SendResult } from '../../../src/store/api.ts';
import { plain, sendGroup } from '../../store/support.ts';
import { replaceLeader, TopicGroups } from './topic-groups.ts';
import { seed } from '../../support/seed.ts';

const groupNames = ['g0', 'g1', 'g2'];
const home = 'g0';
const never = new AbortController().signal;
const deadlineMs = Infinity;

/** Producers that retry their sends through any gateway while slices move and leaders change. */
class Moves {
  readonly places = new Map<string, Set<string>>();
  readonly spreads: TopicConfig[] = [];
  readonly #groups: TopicGroups;
  readonly #random: RunRandom;
  readonly #gateways: Router[];
  #reconciler: Disposable;
  /** Messages sent since the last move finished. Retries of older messages may not be detected as duplicates. */
  #recent: string[] = [];
  #open: Promise<void>[] = [];

  constructor(groups: TopicGroups, random: RunRandom) {
    this.#groups = groups;
    this.#random = random;
    this.#gateways = [groups.gateway(), groups.gateway()];
    this.#reconciler = groups.reconciler(home);
  }

  async step(): Promise<void> {
    const roll = this.#random.below(100);
    if (roll < 40 || (roll < 80 && this.#recent.length === 0)) this.#send(`m${this.places.size}`);
    else if (roll < 80) this.#send(this.#random.pick(this.#recent));
    else if (roll < 86) this.#replace(this.#random.pick(groupNames));
    else if (roll < 90) this.#groups.show();
    else if (roll < 93) this.#gateways.push(this.#groups.gateway());
    else if (roll < 98) this.#spread();
    else await this.quiesce();
    if (this.#random.chance(33)) await this.#groups.settle();
  }

  /** Runs until no slice is moving. */
  async quiesce(): Promise<void> {
    const open = { isDone: false };
    const all = Promise.all(this.#open).finally(() => (open.isDone = true));
    await this.#groups.until(() => open.isDone);
    await all;
    this.#open = [];
    const { store } = this.#groups.world(home);
    while ((store.topics.get(plain.name)?.placement?.formerOwners.length ?? 0) > 0) {
      this.#groups.skippedMs += moveCooldownMs;
      for (let turn = 0; turn < 50; turn++) await this.#groups.settle();
    }
    this.#recent = [];
  }

  #send(id: string): void {
    this.#recent.push(id);
    const places = this.places.get(id) ?? new Set();
    this.places.set(id, places);
    const sending = this.#random
      .pick(this.#gateways)
      .call(send, sendGroup({ id }), { deadlineMs, signal: never });
    this.#open.push(sending.then((outcome) => void places.add(placeOf(outcome))));
  }

  #spread(): void {
    const first = this.#random.below(groupNames.length);
    const count = 1 + this.#random.below(groupNames.length);
    const candidates = [...groupNames.slice(first), ...groupNames.slice(0, first)].slice(0, count);
    const order = { topic: plain.name, candidates, count, goal: [], dryRun: false };
    const spreading = this.#random
      .pick(this.#gateways)
      .call(spreadTopic, order, { deadlineMs, signal: never });
    this.#open.push(
      spreading.then((outcome) => {
        if (outcome.kind === 'done') this.spreads.push(outcome.value);
      }),
    );
  }

  #replace(name: string): void {
    replaceLeader(this.#groups.world(name));
    if (name !== home) return;
    this.#reconciler[Symbol.dispose]();
    this.#reconciler = this.#groups.reconciler(home);
  }

  [Symbol.dispose](): void {
    this.#reconciler[Symbol.dispose]();
  }
}

function placeOf(outcome: Outcome<SendResult>): string {
  return outcome.kind === 'done'
    ? `${outcome.value.queueIds.join()}:${outcome.value.queueOffsets.join()}`
    : `${outcome.kind}: ${outcome.message}`;
}

test('each message is stored once across retries, slice moves and leader changes', async (t) => {
  t.log(`seed ${seed}`);
  await using groups = await TopicGroups.with(plain, groupNames);
  using moves = new Moves(groups, new RunRandom(seed));
  for (let step = 0; step < 1000; step++) await moves.step();
  await moves.quiesce();
  const wrong = [...moves.places].filter(
    ([, places]) => places.size !== 1 || !/^\d+:\d+$/.test([...places].join()),
  );
  t.deepEqual(wrong, []);
  let stored = 0;
  for (const { store } of groups.worlds.values())
    for (const end of store.state.topics.get(plain.name)?.ends ?? []) stored += end;
  t.is(stored, moves.places.size, 'nothing is stored twice');
  t.log(
    `${stored} messages, ${new Set(moves.spreads.map(({ placement }) => placement?.version)).size} moves`,
  );
});
