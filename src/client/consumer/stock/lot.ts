import { performance } from 'node:perf_hooks';
import { creditBytes, type DeliveredRun } from '../../../proto/consume/responses.ts';
import { MessageRun } from '../../wire/message-run.ts';

/** Names messages of one delivery to the server. */
export interface Place {
  readonly handle: string;
  readonly first: number;
  readonly count: number;
}

/** Messages of one queue that were leased together. */
export class Lot extends MessageRun {
  readonly bytes: number;
  /** The first message that nobody has taken. */
  next = 0;
  /** ms of `performance.now()` */
  readonly sinceMs: number;
  /** When the leases end of what nobody has taken. */
  untilMs: number;
  /** Replaced the handles that follow from that of the run; '' for a message that was lost. */
  #handles: readonly string[] | undefined;
  /** The handles are about to change. */
  isRenewing = false;

  /** Throws `DecodeError`. */
  constructor(run: DeliveredRun, leaseMs: number) {
    super(run);
    this.bytes = creditBytes(run);
    this.sinceMs = performance.now();
    this.untilMs = this.sinceMs + leaseMs;
  }

  /** The handle that replaced that of the message; undefined: none did. */
  handle(index: number): string | undefined {
    return this.#handles?.[index];
  }

  /** All that nobody has taken, each with the number of its first message. */
  places(): readonly { readonly index: number; readonly run: Place }[] {
    const { next, count } = this;
    const handles = this.#handles;
    if (handles === undefined)
      return [{ index: next, run: { handle: this.run.handle, first: next, count: count - next } }];
    return handles.flatMap((handle, index) =>
      index < next || handle === '' ? [] : [{ index, run: { handle, first: 0, count: 1 } }],
    );
  }

  renewed(handles: readonly string[], untilMs: number): void {
    this.#handles = handles;
    this.untilMs = untilMs;
    this.isRenewing = false;
  }
}
