import assert from 'node:assert/strict';
import type { Delivery } from '../../../src/client/index.ts';

/** How long a handler slot may be idle while a message could be delivered. */
const idleMaxMs = 3000;

/** What the model knows of one message. */
export interface Tracked {
  readonly body: string;
  readonly messageGroup: string | undefined;
  readonly isUnreadable: boolean;
  id: string;
  /** Handler calls since the last reset, and ever. */
  calls: number;
  allCalls: number;
  /** Calls that threw or timed out. */
  failures: number;
  state: 'open' | 'handled' | 'rejected' | 'exhausted' | 'skipped';
  running: Delivery<string> | undefined;
  /** It cannot be delivered earlier. */
  dueMs: number;
}

export interface Policy {
  readonly maxAttempts: number;
  readonly delaysMs: readonly number[];
}

/** Follows what handlers do, and asserts the invariants. */
export class Ledger {
  readonly messages = new Map<string, Tracked>();
  readonly #policy: Policy;
  /** Calls of the hook `failed` by message id, which can precede the receipt. */
  readonly #reports = new Map<string, number>();
  #isResetting = false;
  #wasReset = false;

  constructor(policy: Policy) {
    this.#policy = policy;
  }

  get isDone(): boolean {
    return [...this.messages.values()].every(({ state }) => state !== 'open');
  }

  add(message: Pick<Tracked, 'body' | 'messageGroup' | 'isUnreadable'>): Tracked {
    const counts = { calls: 0, allCalls: 0, failures: 0 };
    const tracked: Tracked = {
      ...message,
      ...counts,
      id: '',
      state: 'open',
      running: undefined,
      dueMs: performance.now(),
    };
    this.messages.set(message.body, tracked);
    return tracked;
  }

  started(delivery: Delivery<string>): Tracked {
    const message = this.messages.get(delivery.value) ?? assert.fail(`${delivery.value} was never sent`);
    const { body, state, calls, dueMs, messageGroup } = message;
    if (!this.#isResetting) {
      assert.equal(state, 'open', `${body} is handled although it is ${state}`);
      assert.equal(
        delivery.attempt,
        calls + 1,
        `${body} has attempt ${delivery.attempt} after ${calls} calls`,
      );
      assert.ok(performance.now() >= dueMs - 1, `${body} is retried before its delay has passed`);
      assert.equal(
        this.#blockerOf(message)?.body,
        undefined,
        `${body} overtakes or overlaps in ${messageGroup}`,
      );
      assert.equal(message.running, undefined, `${body} runs twice at once`);
    }
    Object.assign(message, { calls: calls + 1, allCalls: message.allCalls + 1, running: delivery });
    delivery.signal.addEventListener('abort', () => {
      if (!this.#isResetting) this.ended(message, delivery, 'timed out');
    });
    return message;
  }

  ended(
    message: Tracked,
    delivery: Delivery<string>,
    how: 'handled' | 'rejected' | 'threw' | 'timed out',
  ): void {
    if (message.running !== delivery) return;
    const { maxAttempts, delaysMs } = this.#policy;
    message.running = undefined;
    message.dueMs = performance.now();
    if (how === 'handled' || how === 'rejected') message.state = how;
    else {
      message.failures += 1;
      if (message.calls >= maxAttempts) message.state = 'exhausted';
      else if (how === 'threw') message.dueMs += delaysMs[Math.min(message.calls, delaysMs.length) - 1] ?? 0;
    }
    this.#unblock(message);
  }

  reported(messageId: string): void {
    this.#reports.set(messageId, (this.#reports.get(messageId) ?? 0) + 1);
    const message = this.messages.get(messageId);
    if (message?.isUnreadable !== true) return;
    message.state = 'rejected';
    this.#unblock(message);
  }

  async reset(to: 'earliest' | 'latest', run: () => Promise<unknown>): Promise<void> {
    const before = [...this.messages.values()];
    this.#isResetting = true;
    this.#wasReset = true;
    await run();
    this.#isResetting = false;
    for (const message of before) {
      assert.notEqual(
        message.running?.signal.aborted,
        false,
        `the handler of ${message.body} does not know of the reset`,
      );
      Object.assign(message, { state: to === 'earliest' ? 'open' : 'skipped', calls: 0, running: undefined });
    }
    for (const message of this.messages.values()) message.dueMs = performance.now();
  }

  /** @param idleSinceMs since when some consumer has had a free slot without interruption */
  checkIdle(idleSinceMs: number): void {
    if (this.#isResetting) return;
    for (const message of this.messages.values()) {
      if (message.state !== 'open' || message.running !== undefined || this.#blockerOf(message) !== undefined)
        continue;
      const waitedMs = performance.now() - Math.max(idleSinceMs, message.dueMs);
      assert.ok(
        waitedMs <= idleMaxMs,
        `${message.body} has waited ${waitedMs} ms beside an idle handler slot`,
      );
    }
  }

  checkEnd(letters: ReadonlyMap<string, Readonly<Record<string, string>>>): void {
    for (const { id, body, state, allCalls, failures, isUnreadable } of this.messages.values()) {
      const reports = this.#reports.get(id) ?? 0;
      const letter = letters.get(body);
      assert.notEqual(state, 'open', `${body} was never settled`);
      assert.ok(reports >= failures, `${body} failed ${failures} times and was reported ${reports} times`);
      if (letter?.['DLQ_REASON'] === 'attempts exhausted')
        assert.ok(allCalls >= this.#policy.maxAttempts, `${body} is a dead letter after ${allCalls} calls`);
      if (this.#wasReset) continue;
      assert.equal(
        letter !== undefined,
        state !== 'handled',
        `${body} is ${state}, and its dead letter is ${JSON.stringify(letter)}`,
      );
      if (state === 'exhausted') assert.equal(letter?.['DLQ_ATTEMPTS'], String(allCalls));
      if (state === 'exhausted' || isUnreadable)
        assert.notEqual(letter?.['DLQ_ERROR'] ?? '', '', `the dead letter of ${body} has no error`);
    }
  }

  /** Returns an earlier message of the same message group that is not settled. */
  #blockerOf(message: Tracked): Tracked | undefined {
    if (message.messageGroup === undefined) return undefined;
    const first = [...this.messages.values()].find(
      (other) => other.messageGroup === message.messageGroup && other.state === 'open',
    );
    return first === message ? undefined : first;
  }

  #unblock({ messageGroup }: Tracked): void {
    if (messageGroup === undefined) return;
    for (const other of this.messages.values())
      if (other.messageGroup === messageGroup) other.dueMs = Math.max(other.dueMs, performance.now());
  }
}
