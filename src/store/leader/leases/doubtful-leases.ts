import { encodeCommand } from '../../commands/commands.ts';
import type { DoubtLeasesCommand } from '../../commands/leases.ts';
import { confirmsLeases, leaseLimits } from '../../consumers/lease-limits.ts';
import type { Lease, QueueProgress } from '../../consumers/progress.ts';
import type { TopicState } from '../../topics/topics.ts';
import { commandWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { Sweep } from '../../../runtime/sweep.ts';

/**
 * The minimum interval between scans for leases whose receive responses may have been lost. It limits the cost of scanning when
 * many connections break.
 */
const checkIntervalMs = 1000;
const entriesMax = 1000;

/**
 * Stops renewing leases that the client may not know about. When a leader, gateway or connection fails, the response to a receive
 * can be lost while the client stays alive. Automatic renewal would then hide the leased messages for hours. The leader records
 * the affected leases in the Raft log, so that later leaders do not renew them either. A hosted consumer keeps the leases
 * that it did receive by confirming them (S64).
 */
export class DoubtfulLeases {
  readonly #context: LeaderContext;
  /** For each client id, the period in which the client may have missed receive responses, in ms on the leader's clock. */
  #doubts = new Map<string, { fromMs: number; toMs: number }>();
  #scannedMs = 0;
  readonly #unlogged: DoubtLeasesCommand[] = [];

  /**
   * @param ledUntilMs when the previous leader was last active. Its last receive responses may have been lost, so the leases that
   * it granted shortly before are no longer renewed.
   */
  constructor(context: LeaderContext, ledUntilMs: number) {
    const fromMs = ledUntilMs - leaseLimits.lostResponsesMs;
    this.#context = context;
    const { topics, generation: newest } = context.state;
    this.#scan(topics.leased, ({ leasedAtMs, generation }) => leasedAtMs >= fromMs && generation <= newest);
  }

  responsesLost(clientIds: Iterable<string>, fromMs: number, toMs: number): void {
    for (const clientId of clientIds) {
      const known = this.#doubts.get(clientId) ?? { fromMs, toMs };
      this.#doubts.set(clientId, {
        fromMs: Math.min(fromMs, known.fromMs),
        toMs: Math.max(toMs, known.toMs),
      });
    }
  }

  /** A relocation can lose a give-back or a doubt of the source, so the fronts must confirm the leases that they hold. */
  adopt(topic: TopicState): void {
    for (const byQueue of topic.groups.values())
      for (const progress of byQueue)
        if (progress !== undefined) this.#find(progress, ({ clientId }) => confirmsLeases(clientId));
  }

  tick(): void {
    const nowMs = this.#context.clock();
    if (this.#doubts.size > 0 && nowMs - this.#scannedMs >= checkIntervalMs) {
      this.#scannedMs = nowMs;
      const doubts = this.#doubts;
      this.#doubts = new Map();
      this.#scan(this.#context.leaseHolders.queuesOf(doubts.keys()), ({ clientId, leasedAtMs }) => {
        const doubt = doubts.get(clientId);
        return doubt !== undefined && doubt.fromMs <= leasedAtMs && leasedAtMs <= doubt.toMs;
      });
    }
    if (this.#unlogged.length > 0)
      new Sweep(this.#context.slicing).start(this.#unlogged.splice(0), (command) => this.#log(command));
  }

  #scan(queues: Iterable<QueueProgress>, isDoubtful: (lease: Lease) => boolean): void {
    new Sweep(this.#context.slicing).start(queues, (progress) => this.#find(progress, isDoubtful));
  }

  #find({ ref, leases }: QueueProgress, isDoubtful: (lease: Lease) => boolean): void {
    const entries: number[] = [];
    for (const [offset, lease] of leases.active)
      if (lease.autoRenew && !lease.doubtful && isDoubtful(lease)) entries.push(offset, lease.generation);
    for (let at = 0; at < entries.length; at += 2 * entriesMax)
      this.#unlogged.push({ kind: 'doubtLeases', ...ref, entries: entries.slice(at, at + 2 * entriesMax) });
  }

  #log(command: DoubtLeasesCommand): void {
    const work = commandWork({
      bytes: 64 + command.entries.length * 8,
      encode: () => encodeCommand(command),
      applied: () => undefined,
      failed: () => void this.#unlogged.push(command),
    });
    this.#context.workQueue.submit(work);
  }
}
