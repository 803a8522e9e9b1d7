import { refused, type Outcome } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { Scheduled } from '../../runtime/clock.ts';
import type { AccessSnapshot } from '../../store/api.ts';
import type { User } from '../../store/settings/access-codec.ts';
import type { ClusterBackend } from '../backend.ts';
import { hasLeader, formatOf } from '../../model/cluster.ts';
import { readAccess } from '../operations/access.ts';

const everyMs = 1000;
const retryMs = 100;
const timeoutMs = 2000;

/**
 * Fetches the cluster's users from a leader every second. A NameServer needs this poller because it does not store the users.
 * While no leader responds, the poller keeps the users that it last fetched.
 */
export class UserPoller implements Disposable {
  readonly #backend: Pick<ClusterBackend, 'call' | 'clock' | 'view'>;
  readonly #closed = new AbortController();
  #timer: Scheduled | undefined;
  #users: ReadonlyMap<string, User> | undefined;
  #digest = '';

  constructor(backend: Pick<ClusterBackend, 'call' | 'clock' | 'view'>) {
    this.#backend = backend;
    this.#arm(0);
  }

  /** The cluster's users by name, or undefined until a leader has responded for the first time. */
  get users(): ReadonlyMap<string, User> | undefined {
    return this.#users;
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#timer?.[Symbol.dispose]();
  }

  #arm(delayMs: number): void {
    if (!this.#closed.signal.aborted)
      this.#timer = this.#backend.clock.after(delayMs, () => void this.#poll(), { ref: false });
  }

  async #poll(): Promise<void> {
    const outcome = (await this.#readSubjectRules()) ?? (await this.#read(readAccess));
    if (outcome.kind === 'done' && outcome.value.users !== undefined) {
      this.#users = new Map(outcome.value.users.map((user) => [user.name, user]));
      this.#digest = outcome.value.digest;
    }
    this.#arm(outcome.kind === 'done' ? everyMs : retryMs);
  }

  /**
   * A broker group that has joined with an older data format lacks the `subject` rules, so its users would admit refused subjects.
   * Reads from a newer broker group instead. Returns undefined if any broker group will do.
   */
  async #readSubjectRules(): Promise<Outcome<AccessSnapshot> | undefined> {
    const { groups } = this.#backend.view;
    const newer = groups.filter((group) => formatOf(group) >= dataFormats.identity);
    const source = newer.find(hasLeader);
    if (newer.length === 0 || newer.length === groups.length) return undefined;
    const outcome: Outcome<AccessSnapshot> =
      source === undefined
        ? refused('NO_LEADER', 'no broker group with the subject rules has a leader')
        : await this.#read({ ...readAccess, route: { to: 'broker group', brokerGroup: () => source.name } });
    const users = (outcome.kind === 'done' ? outcome.value.users : undefined) ?? [
      ...(this.#users?.values() ?? []),
    ];
    return users.some(({ rules }) => rules.some(({ resource }) => resource === 'subject'))
      ? outcome
      : undefined;
  }

  #read(operation: typeof readAccess): Promise<Outcome<AccessSnapshot>> {
    const limits = { deadlineMs: this.#backend.clock.monotonicMs() + timeoutMs, signal: this.#closed.signal };
    return this.#backend.call(operation, this.#digest, limits);
  }
}
