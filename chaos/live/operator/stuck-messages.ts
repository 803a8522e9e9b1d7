import { once } from 'node:events';
import type { Delivery } from '../../../src/client/index.ts';
import { eventually, expect } from './expect.ts';
import { operatorRound, type Operator } from './operator-round.ts';

/** The message groups whose first message does not finish. */
const stuck = ['held', 'failing'];
const others = Array.from({ length: 20 }, (_, number) => `other-${number}`);
/** More than the default of `limits.blockedPerQueue`, so that the leader must park them. */
const backlog = 1100;

/** A message that is held or failing must block only its own message group, also after queues have been added. */
export const stuckMessages = operatorRound(
  { name: 'stuck-messages', family: 'other', commands: ['topic update', 'group retry'] },
  async (operator) => {
    const { run, deployment, client, name, random, signal } = operator;
    await deployment.createTopic({ name, type: 'FIFO', queues: 1, ofAllGroups: true });
    const groups = new MessageGroups(operator);
    const release = new AbortController();
    const released = once(AbortSignal.any([release.signal, signal]), 'abort');
    const handle = async (message: Delivery): Promise<void> => {
      const { messageGroup = '', value } = message;
      const number = Number(value.toString());
      if (number === 0 && !release.signal.aborted) {
        if (messageGroup === 'failing') return message.nack({ delayMs: 3_600_000 });
        if (messageGroup === 'held') await released;
      }
      groups.record(messageGroup, number);
    };
    const queues = 2 + random.below(4);
    await using consumer = client.consumer(name, { group: name });
    const verify = async (): Promise<void> => {
      await groups.send(stuck, 1 + backlog);
      await groups.send(others, 3);
      await groups.expectFinished('behind the stuck messages', others);
      await run('topic update', name, '--queues', queues, '--yes');
      await groups.send([...stuck, ...others], 3);
      await groups.expectFinished('after queues were added', others);
      expect('the messages that overtook a stuck one', stuck.flatMap(groups.handledOf), []);
      release.abort();
      await run('group retry', name);
      await groups.expectFinished('after the stuck messages', [...stuck, ...others]);
    };
    await Promise.race([consumer.run(handle), verify()]);
    return `${others.length} message groups passed two backlogs of ${backlog} messages, with 1 and with ${queues} queues`;
  },
);

/** Numbers the messages of each message group from 0, and records the order in which they are handled. */
class MessageGroups {
  readonly #operator: Operator;
  readonly #sent = new Map<string, number>();
  readonly #handled = new Map([...stuck, ...others].map((group): [string, number[]] => [group, []]));

  constructor(operator: Operator) {
    this.#operator = operator;
  }

  readonly handledOf = (group: string): readonly number[] => this.#handled.get(group) ?? [];

  record(group: string, number: number): void {
    this.#handled.get(group)?.push(number);
  }

  async send(groups: readonly string[], count: number): Promise<void> {
    const { client, name } = this.#operator;
    const sends = groups.flatMap((messageGroup) => {
      const first = this.#sent.get(messageGroup) ?? 0;
      this.#sent.set(messageGroup, first + count);
      return Array.from({ length: count }, async (_, at) =>
        client.send(name, `${first + at}`, { messageGroup }),
      );
    });
    await Promise.all(sends);
  }

  /** Waits until the handler has processed all messages of these message groups, and verifies that it did so once and in order. */
  async expectFinished(when: string, groups: readonly string[]): Promise<void> {
    const unfinished = (): string =>
      groups
        .flatMap((group) => {
          const missing = (this.#sent.get(group) ?? 0) - this.handledOf(group).length;
          return missing > 0 ? `${group} lacks ${missing}` : [];
        })
        .join(', ');
    // A backlog takes one round trip per batch, so the timeout applies to each step.
    for (let left = unfinished(); left !== ''; left = unfinished())
      await eventually(`progress ${when}, where ${left}`, () => unfinished() !== left, true);
    for (const group of groups) {
      const misplaced = this.handledOf(group).find((number, at) => number !== at);
      expect(`the first repeated or reordered message of ${group} ${when}`, misplaced, undefined);
    }
  }
}
