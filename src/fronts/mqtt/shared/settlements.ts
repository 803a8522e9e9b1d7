import { setTimeout as delay } from 'node:timers/promises';
import { errorCodes } from '../../../errors/codes.ts';
import type { Outcome } from '../../../errors/outcome.ts';
import { detachedLimits, type SharedConsumer } from '../../../gateway/api.ts';
import type { GiveBackCause } from '../../../proto/consume/requests.ts';

const callMs = 2500;
const retryMs = 250;
const giveBacksAtOnce = 64;
const backlogMax = 4096;

/** Acknowledges and gives back messages in batches. It retries failures, because the leader would otherwise keep renewing the leases. */
export class Settlements {
  readonly #consumer: Pick<SharedConsumer, 'ack' | 'giveBack'>;
  readonly #onProgress: () => void;
  readonly #acks: string[] = [];
  readonly #giveBacks: { readonly handle: string; readonly cause: GiveBackCause }[] = [];
  #running: Promise<void> | undefined;
  #retries = true;

  constructor(consumer: Pick<SharedConsumer, 'ack' | 'giveBack'>, onProgress: () => void) {
    this.#consumer = consumer;
    this.#onProgress = onProgress;
  }

  /** Whether the consumer must stop leasing messages until the backlog has shrunk. */
  get isFull(): boolean {
    return this.#acks.length + this.#giveBacks.length >= backlogMax;
  }

  ack(handle: string): void {
    this.#acks.push(handle);
    this.#running ??= this.#run();
  }

  giveBack(handle: string, cause: GiveBackCause): void {
    this.#giveBacks.push({ handle, cause });
    this.#running ??= this.#run();
  }

  /** Sends the backlog, but gives up at the first failure. Unsettled messages are redelivered after the consumer has left. */
  async finish(): Promise<void> {
    this.#retries = false;
    await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#acks.length + this.#giveBacks.length > 0) {
      const isSent = await this.#send();
      this.#onProgress();
      if (isSent) continue;
      if (!this.#retries) break;
      await delay(retryMs);
    }
    this.#running = undefined;
  }

  async #send(): Promise<boolean> {
    const limits = detachedLimits(callMs);
    const acks = this.#acks.splice(0, backlogMax);
    const giveBacks = this.#giveBacks.splice(0, giveBacksAtOnce);
    const [acked, ...givenBack] = await Promise.all([
      acks.length === 0 ? undefined : this.#consumer.ack(acks, limits),
      ...giveBacks.map(({ handle, cause }) => this.#consumer.giveBack(handle, cause, limits)),
    ]);
    if (needsRetry(acked)) this.#acks.push(...acks);
    this.#giveBacks.push(...giveBacks.filter((_, index) => needsRetry(givenBack[index])));
    return !needsRetry(acked) && !givenBack.some(needsRetry);
  }
}

function needsRetry(outcome: Outcome<unknown> | undefined): boolean {
  if (outcome === undefined || outcome.kind === 'done') return false;
  return outcome.kind === 'unknown' || errorCodes[outcome.code].retry !== 'no';
}
