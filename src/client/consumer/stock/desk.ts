import { performance } from 'node:perf_hooks';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Outcome } from '../../../errors/outcome.ts';
import type { SettledRun } from '../../../proto/consume/responses.ts';
import type { CallOptions } from '../../options.ts';
import { defaultTimeoutMs } from '../../wire/repeat.ts';
import { offAbort, onAbort } from '../../wire/aborts.ts';
import type { Change, Desk, HeldMessage } from './held-message.ts';
import { errorOf, type Order, type Settler } from './settler.ts';

/** Settles messages one by one, for callers that wait for the outcome. */
export class CallerDesk implements Desk {
  readonly #settler: Settler;
  readonly #onOrder: () => void;
  readonly #onOver: (message: HeldMessage) => void;

  /** @param onOver called when a message is not held any more */
  constructor(settler: Settler, onOrder: () => void, onOver: (message: HeldMessage) => void) {
    this.#settler = settler;
    this.#onOrder = onOrder;
    this.#onOver = onOver;
  }

  async settle(
    message: HeldMessage,
    change: Change,
    { signal, timeoutMs = defaultTimeoutMs }: CallOptions = {},
  ): Promise<void> {
    if (message.state !== 'held')
      throw new FlotillaError('RECEIPT_INVALID', 'the message was settled before, or its lease has ended');
    signal?.throwIfAborted();
    message.state = 'settling';
    const untilMs = performance.now() + timeoutMs;
    const error = await new Promise<FlotillaError | 'not sent' | undefined>((resolve) => {
      let order: Order | undefined;
      const abort = (): void => {
        const isUnsent = order === undefined || this.#settler.cancel(order);
        message.state = 'held';
        const cause: unknown = signal?.reason;
        resolve(
          isUnsent ? 'not sent' : new FlotillaError('OUTCOME_UNKNOWN', 'the call was aborted', { cause }),
        );
      };
      const onOutcome = (outcome: Outcome<SettledRun>): void => {
        offAbort(signal, abort);
        resolve(this.#conclude(message, change, outcome));
      };
      onAbort(signal, abort);
      message.whenNamed(() => {
        if (signal?.aborted === true) return;
        order = { ...message.place, ...change, untilMs, onOutcome };
        this.#settler.add(order);
        this.#onOrder();
      });
    });
    if (error === 'not sent') signal?.throwIfAborted();
    else if (error !== undefined) throw error;
  }

  /** Answers why the message was not settled. */
  #conclude(message: HeldMessage, change: Change, outcome: Outcome<SettledRun>): FlotillaError | undefined {
    if (outcome.kind !== 'done') {
      if (message.isLeft) message.lose(errorOf(outcome));
      // The caller may try again.
      else message.state = 'held';
      return errorOf(outcome);
    }
    const { lost, handles } = outcome.value;
    const [handle] = handles;
    if (lost.length === 0 && change.action === 'extend' && handle !== undefined) {
      message.state = 'held';
      message.renewed(handle, performance.now() + change.durationMs);
      return undefined;
    }
    const error = lost.length === 0 ? undefined : errorOf(outcome);
    if (error === undefined) message.state = 'over';
    else message.lose(error);
    this.#onOver(message);
    return error;
  }
}
