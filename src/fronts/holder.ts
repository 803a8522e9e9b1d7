import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { unknown, type Failure, type Outcome } from '../errors/outcome.ts';
import type { CallLimits, SessionStore } from '../gateway/api.ts';
import type { WatchSessionsResult } from '../model/sessions/requests.ts';
import { sessionTimes } from '../model/sessions/session.ts';
import { retry, type RetryLimits } from './retry.ts';

const pollMs = 1000;
/** An unknown outcome closes all of a holder's connections, so a slow leader gets this long, provided that it responds to the polls. */
const uncertainMs = 30_000;

type Revocation<Owner> = readonly [owner: Owner, cause: 'takeover' | 'deleted' | 'stale'];
/** Returns the revocations that concern the given epochs. */
type FindRevocations<Owner> = (byEpoch: ReadonlyMap<number, Owner>) => Revocation<Owner>[];

interface HolderOptions<Owner> {
  readonly store: Pick<SessionStore, 'clock' | 'ensureTopic' | 'watch'>;
  readonly brokerName: string;
  readonly onRevoked: (...revocation: Revocation<Owner>) => void;
  /** Called at most once, when a failure has ended the holder. The front must close the holder's connections. */
  readonly onFailed: (failure: Failure) => void;
  readonly onInternalError: (error: unknown) => void;
}

/**
 * The identity under which a front holds sessions or claims. A long poll keeps it alive at the leader, and returns its revocations.
 * If it no longer knows what the leader has stored, it ends. The leader then releases what it held, and the front creates a new one.
 */
export class Holder<Owner> {
  readonly id: string;
  /** Resolves once the topic exists, or with the failure that ends the holder. */
  readonly ready: Promise<Outcome<null>>;
  /** The owner of each held epoch. The front adds an owner during `acquire`, and deletes it on release. */
  readonly owners = new Map<number, Owner>();
  readonly #options: HolderOptions<Owner>;
  readonly #ended = new AbortController();
  /** For each `acquire` in flight, the poll results that have arrived meanwhile. */
  readonly #acquiring = new Set<WatchSessionsResult[]>();

  constructor(options: HolderOptions<Owner>) {
    this.#options = options;
    this.id = `${options.brokerName}/${randomBytes(8).toString('hex')}`;
    setMaxListeners(0, this.signal);
    const isolation = { timeoutMs: sessionTimes.isolationMs, signal: this.signal };
    this.ready = retry(options.store.clock, (limits) => options.store.ensureTopic(limits), isolation);
    this.supervise(this.#watch(isolation));
  }

  /** Aborted when the holder ends. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  get hasEnded(): boolean {
    return this.signal.aborted;
  }

  /** The number of `acquire` calls in flight. */
  get acquiring(): number {
    return this.#acquiring.size;
  }

  /**
   * Runs a request that acquires epochs, and passes its outcome to `adopt`. An unknown outcome ends the holder first. A revocation
   * can overtake the response, so `adopt` must check the new epochs with `findMissed`.
   */
  async acquire<T, Result>(
    request: () => Promise<Outcome<T>>,
    adopt: (outcome: Outcome<T>, findMissed: FindRevocations<Owner>) => Result,
  ): Promise<Result> {
    const missed: WatchSessionsResult[] = [];
    this.#acquiring.add(missed);
    const outcome = await request();
    this.#acquiring.delete(missed);
    if (outcome.kind === 'unknown') this.fail(outcome);
    return adopt(outcome, (byEpoch) => missed.flatMap((result) => [...revokedAmong(byEpoch, result)]));
  }

  /** Retries an idempotent request through an election, by default until the holder ends. `bytes` is the size of its messages. */
  retry<T>(
    call: (limits: CallLimits) => Promise<Outcome<T>>,
    bytes = 0,
    signal: AbortSignal = this.signal,
  ): Promise<Outcome<T>> {
    const timeoutMs = sessionTimes.isolationMs;
    const graceMs = (): number => (this.hasEnded ? 0 : uncertainMs - timeoutMs);
    return retry(this.#options.store.clock, call, { timeoutMs, graceMs, signal, bytes });
  }

  /** Ends the holder if the task throws. */
  supervise(task: Promise<void>): void {
    task.catch((error: unknown) => {
      this.#options.onInternalError(error);
      this.fail(unknown('an internal error occurred'));
    });
  }

  fail(failure: Failure): void {
    if (this.hasEnded) return;
    this.end();
    this.#options.onFailed(failure);
  }

  end(): void {
    this.#ended.abort();
  }

  async #watch(isolation: RetryLimits): Promise<void> {
    const { store, onRevoked } = this.#options;
    const ready = await this.ready;
    if (ready.kind !== 'done') return this.fail(ready);
    for (let cursor = ''; !this.hasEnded;) {
      const request = { holder: this.id, cursor };
      let attempts = 0;
      // A retry does not wait at the leader. Otherwise, separate short outages could add up to the isolation timeout.
      const outcome = await retry(
        this.#options.store.clock,
        (limits) => store.watch({ ...request, pollMs: attempts++ === 0 ? pollMs : 0 }, limits),
        isolation,
      );
      if (outcome.kind !== 'done') return this.fail(outcome);
      cursor = outcome.value.cursor;
      for (const missed of this.#acquiring) missed.push(outcome.value);
      for (const revocation of revokedAmong(this.owners, outcome.value)) onRevoked(...revocation);
    }
  }
}

function* revokedAmong<Owner>(
  byEpoch: ReadonlyMap<number, Owner>,
  { revoked, held }: WatchSessionsResult,
): Iterable<Revocation<Owner>> {
  for (const { epoch, cause } of revoked) {
    const owner = byEpoch.get(epoch);
    if (owner !== undefined) yield [owner, cause];
  }
  if (held === undefined) return;
  const epochs = new Set(held.epochs);
  for (const [epoch, owner] of byEpoch)
    if (epoch <= held.newest && !epochs.has(epoch)) yield [owner, 'stale'];
}
