import { done, refused, type Failure, type Outcome } from '../../../errors/outcome.ts';
import type { AckEntry, AckRequest, CallLimits, Subscription } from '../../../gateway/api.ts';
import { laterHandle } from '../../../proto/consume/method.ts';
import type { BrokerContext } from '../context.ts';
import type { Settlement } from '../contracts.ts';
import type { FinalSettlement } from '../transaction.ts';
import type { Settler } from './ledger.ts';

/** Identifies a leased message by the receipt handle of the first message that was leased with it, and its distance from that one. */
export interface Lease {
  readonly handle: string;
  readonly index: number;
}

interface Run extends Lease {
  readonly settlement: Settlement;
  count: number;
}

/** How many runs one round of requests settles. */
const roundMax = 1024;
const leaseLost = refused(
  'RECEIPT_INVALID',
  'the lease of an acknowledged message had ended, so the message is redelivered',
);
const causes = {
  released: { isUntouched: true },
  failed: { isByPolicy: true, error: 'the consumer rolled back, reported a failure or lost its connection' },
} as const;

/** Stores a consumer's settlements. Those that arrive while a round of requests is in flight form the next round. */
export class LeaseSettler implements Settler<Lease> {
  readonly #context: BrokerContext;
  readonly #subscription: Subscription;
  readonly #onRound: (failure: Failure | undefined) => void;
  #waiting: Run[] = [];
  #last = Promise.resolve();
  #givingBack = 0;
  #failure: Failure | undefined;
  #hasLostLease = false;

  constructor(
    context: BrokerContext,
    subscription: Subscription,
    onRound: (failure: Failure | undefined) => void,
  ) {
    this.#context = context;
    this.#subscription = subscription;
    this.#onRound = onRound;
  }

  /** Whether messages are being given back. A receive must wait for them, or it would return newer messages first. */
  get isGivingBack(): boolean {
    return this.#givingBack > 0;
  }

  settle(lease: Lease, settlement: FinalSettlement): void {
    if (settlement === 'committed') return;
    if (this.#waiting.length === 0)
      this.#last = this.#last.then(() => this.#storeWaiting()).catch(this.#context.onInternalError);
    if (settlement !== 'accepted') this.#givingBack += 1;
    append(this.#waiting, lease, settlement);
  }

  acksOf(leases: readonly Lease[]): readonly AckRequest[] {
    const { topic, group } = this.#subscription;
    const runs: Run[] = [];
    for (const lease of leases) append(runs, lease, 'accepted');
    return [{ topic, group, entries: runs.map(entryOf) }];
  }

  settled(): Promise<void> {
    return this.#last;
  }

  async flush(): Promise<Outcome<null>> {
    await this.#last;
    const outcome = this.#failure ?? (this.#hasLostLease ? leaseLost : done(null));
    // Every flush that waited for the same round must report the lost lease.
    queueMicrotask(() => void (this.#hasLostLease = false));
    return outcome;
  }

  /** After a failure, the remaining settlements are skipped. Their leases end when the consumer leaves. */
  async #storeWaiting(): Promise<void> {
    const waiting = this.#waiting;
    this.#waiting = [];
    while (waiting.length > 0 && this.#failure === undefined) {
      const runs = waiting.splice(0, roundMax);
      const others = runs.filter(({ settlement }) => settlement !== 'accepted');
      const outcomes = await Promise.all([
        this.#acknowledge(runs.filter(({ settlement }) => settlement === 'accepted').map(entryOf)),
        ...others.map((run) => this.#context.retry((limits) => this.#giveBack(run, limits))),
      ]);
      for (const { count } of others) this.#givingBack -= count;
      for (const outcome of outcomes)
        if (outcome.kind !== 'done' && this.#failure?.kind !== 'unknown') this.#failure = outcome;
      this.#onRound(this.#failure);
    }
  }

  async #acknowledge(entries: readonly AckEntry[]): Promise<Outcome<unknown>> {
    if (entries.length === 0) return done(null);
    const outcome = await this.#context.retry((limits) => this.#subscription.ack(entries, limits));
    this.#hasLostLease ||= outcome.kind === 'done' && outcome.value.includes('invalid');
    return outcome;
  }

  async #giveBack(run: Run, limits: CallLimits): Promise<Outcome<unknown>> {
    const { handle, count } = entryOf(run);
    const cause = run.settlement === 'released' ? causes.released : causes.failed;
    let outcome = await (run.settlement === 'rejected'
      ? this.#subscription.deadLetterRun({ handle, count }, 'the consumer rejected the message', limits)
      : this.#subscription.giveBack({ handle, count, invisibleMs: 0, ...cause }, limits));
    // A full disk has no room for a dead letter, but the consumer must continue, because only consuming frees space.
    if (outcome.kind === 'refused' && outcome.code === 'DISK_FULL' && run.settlement !== 'released')
      outcome = await this.#subscription.giveBack(
        { handle, count, invisibleMs: 0, isByPolicy: true },
        limits,
      );
    // A message whose lease has ended is already available again.
    return outcome.kind === 'refused' && outcome.code === 'RECEIPT_INVALID' ? done(null) : outcome;
  }
}

function append(runs: Run[], { handle, index }: Lease, settlement: Settlement): void {
  const last = runs.at(-1);
  if (last?.handle === handle && last.settlement === settlement && last.index + last.count === index)
    last.count += 1;
  else runs.push({ handle, index, settlement, count: 1 });
}

function entryOf({ handle, index, count }: Run): Required<AckEntry> {
  return { handle: laterHandle(handle, index), messageId: '', count };
}
