import type { ClusterBackend } from '../../gateway/backend.ts';
import { hasLeader } from '../../gateway/forward/every-group.ts';
import { setBrokerGroupMode } from '../../gateway/operations/settings-sync.ts';
import { acceptMigrated } from '../../gateway/operations/send.ts';
import { mark } from '../../marks/marks.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import type { SendRequest } from '../../store/api.ts';
import { unversioned } from '../../store/settings/version.ts';
import type { Leader } from '../../store/leader/leader.ts';
import { relocate } from './relocator.ts';

interface MigratorDeps {
  readonly clock: Clock;
  /** The name of the local broker group. */
  readonly group: string;
  readonly backend: Pick<ClusterBackend, 'view' | 'call'>;
}

interface MigrationBatch {
  readonly brokerGroup: string;
  readonly request: SendRequest;
}

/** How often the migrator checks for work while it has nothing to migrate. */
const everyMs = 1000;
/** How often it checks while topics are frozen. */
const urgentMs = 100;
const responseMs = 5000;
const never = new AbortController().signal;

/**
 * Moves messages from this broker group to other broker groups, in batches of limited size. It has two jobs:
 * - When a dead letter is redriven to a queue that has moved, the migrator sends it to the queue's new broker group.
 * - While this broker group is being decommissioned, the migrator relocates topics, moves its delayed messages, open
 * transactions and dead letters, and records in the log when nothing remains.
 *
 * The migrator runs on the leader. It stores its progress in the log, so the next leader resumes the work.
 */
export class Migrator implements Disposable {
  readonly #deps: MigratorDeps;
  #session: Leader | undefined;
  #timer: Scheduled | undefined;
  #isRetirementAnnounced = false;

  constructor(deps: MigratorDeps) {
    this.#deps = deps;
  }

  /** Starts migrating when this broker becomes leader. The caller passes undefined to stop when the broker steps down. */
  lead(session: Leader | undefined): void {
    this.#timer?.[Symbol.dispose]();
    this.#session = session;
    this.#isRetirementAnnounced = false;
    if (session === undefined) return;
    session.redrives.deliver = (brokerGroup, request) => this.#deliver({ brokerGroup, request });
    void this.#round(session);
  }

  [Symbol.dispose](): void {
    this.lead(undefined);
  }

  async #round(session: Leader): Promise<void> {
    const isUrgent = await relocate(this.#deps, session, () => session === this.#session);
    const others = this.#deps.backend.view.groups.filter(
      (other) => other.name !== this.#deps.group && hasLeader(other),
    );
    const names = others.map(({ name }) => name);
    const hasMoved =
      (await this.#migratePending(session, names)) || (await this.#migrateDeadLetters(session, names));
    if (!hasMoved) await this.#retire(session);
    if (session !== this.#session) return;
    const pauseMs = isUrgent ? urgentMs : everyMs;
    this.#timer = this.#deps.clock.after(hasMoved ? 0 : pauseMs, () => void this.#round(session));
  }

  /**
   * Notifies all broker groups that this broker group has finished decommissioning and has left the cluster. Each new leader
   * repeats the notification, because the previous leader may have reached only some broker groups. The local brokers become idle
   * as soon as their own log records the departure, even if other broker groups have not recorded it yet.
   */
  async #retire(session: Leader): Promise<void> {
    const { group: name, backend, clock } = this.#deps;
    const isRetired = session.brokerGroups.known.modeOf(name) === 'retired';
    if (this.#isRetirementAnnounced || !(isRetired || session.remains.isOver)) return;
    const record = { name, deleted: false, mode: 'retired', stamp: unversioned } as const;
    const limits = { deadlineMs: clock.monotonicMs() + responseMs, signal: never };
    this.#isRetirementAnnounced = (await backend.call(setBrokerGroupMode, record, limits)).kind === 'done';
  }

  /** Moves one batch of delayed messages and open transactions to other broker groups. Returns whether anything was moved. */
  async #migratePending(session: Leader, others: readonly string[]): Promise<boolean> {
    const { migrations } = session;
    await migrations.begin(others);
    const batches = await migrations.batches(others);
    const arrived = await Promise.all(
      batches.map(async (batch) => {
        const isThere = await this.#migrateBatch(session, batch);
        if (!isThere) return false;
        mark('waitingCarried');
        await migrations.end(batch);
        return true;
      }),
    );
    return arrived.includes(true);
  }

  async #migrateDeadLetters(session: Leader, others: readonly string[]): Promise<boolean> {
    const batch = await session.letters.next(others);
    if (batch === undefined) return false;
    const arrived = await Promise.all(batch.sends.map((send) => this.#migrateBatch(session, send)));
    if (arrived.includes(false)) return false;
    await batch.end();
    return true;
  }

  async #migrateBatch(session: Leader, batch: MigrationBatch): Promise<boolean> {
    if (session !== this.#session) return false;
    const problem = await this.#deliver(batch);
    session.remains.problem = problem ?? '';
    return problem === undefined;
  }

  /** Sends messages to another broker group. Returns undefined if that broker group stored them, and an error message otherwise. */
  async #deliver({ brokerGroup, request }: MigrationBatch): Promise<string | undefined> {
    const { backend, clock } = this.#deps;
    const limits = { deadlineMs: clock.monotonicMs() + responseMs, signal: never };
    const outcome = await backend.call(acceptMigrated, { ...request, brokerGroup }, limits);
    return outcome.kind === 'done'
      ? undefined
      : `broker group "${brokerGroup}" did not accept the messages: ${outcome.message}`;
  }
}
