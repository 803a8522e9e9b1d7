import { categoryOf, type AuditRecord } from '../../model/audit.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { ClusterBackend } from '../backend.ts';
import { detachedLimits } from '../call-limits.ts';
import { hasLeader } from '../forward/every-group.ts';
import { appendAudit } from '../operations/audit.ts';
import { formatOf } from '../view/formats.ts';

/** How many records a process keeps in memory until every broker group has stored them. */
export const backlogMax = 2000;
const batchMax = 100;
const appendTimeoutMs = 5000;
const retryMs = 1000;

interface Pending {
  readonly record: AuditRecord;
  /** The broker groups that have stored the record. */
  readonly storedIn: Set<string>;
  onStored?: () => void;
}

interface AuditWriterDeps {
  readonly backend: ClusterBackend;
  /** Creates the record which reports that the backlog overflowed, and that `count` records were therefore never stored. */
  readonly gapRecord: (count: number) => AuditRecord;
  readonly onInternalError: (error: unknown) => void;
}

/**
 * Copies audit records to every broker group, so that the audit log survives the outage, loss or decommissioning of any of them.
 * Each broker group has at most one request in flight, and a failed request is retried until the writer is closed.
 */
export class AuditWriter {
  readonly #deps: AuditWriterDeps;
  /** The records that some broker group has not stored yet, by id, oldest first. */
  readonly #backlog = new Map<string, Pending>();
  readonly #busy = new Set<string>();
  #dropped = 0;
  #retryTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(deps: AuditWriterDeps) {
    this.#deps = deps;
  }

  /**
   * Queues the record, replacing any queued record with the same id. Resolves when one broker group has stored it, or after
   * `waitMs`. Resolves at once if no broker group can store it now, because the changes that repair an outage must not wait.
   */
  write(record: AuditRecord, waitMs = 0): Promise<void> {
    const pending: Pending = { record, storedIn: new Set() };
    this.#backlog.set(record.id, pending);
    if (this.#backlog.size > backlogMax) this.#evict();
    this.#flush();
    if (waitMs <= 0 || !this.#targets().some(hasLeader)) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, waitMs);
      pending.onStored = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  /** Stops retrying. Later records still get one attempt. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#retryTimer);
  }

  #targets(): readonly BrokerGroupInfo[] {
    return this.#deps.backend.view.groups.filter((group) => formatOf(group) >= dataFormats.audit);
  }

  #flush(): void {
    const targets = this.#targets().map(({ name }) => name);
    if (targets.length > 0)
      for (const [id, { storedIn }] of this.#backlog)
        if (targets.every((name) => storedIn.has(name))) this.#backlog.delete(id);
    for (const name of targets)
      if (!this.#busy.has(name)) this.#append(name).catch(this.#deps.onInternalError);
    if (this.#backlog.size === 0 || this.#isClosed) return;
    this.#retryTimer ??= setTimeout(() => {
      this.#retryTimer = undefined;
      this.#flush();
    }, retryMs).unref();
  }

  async #append(brokerGroup: string): Promise<void> {
    const unsent = [...this.#backlog.values()].filter(({ storedIn }) => !storedIn.has(brokerGroup));
    const batch = unsent.slice(0, batchMax);
    if (batch.length === 0) return;
    const request = { brokerGroup, records: batch.map(({ record }) => record) };
    this.#busy.add(brokerGroup);
    const outcome = await this.#deps.backend
      .call(appendAudit, request, detachedLimits(appendTimeoutMs))
      .finally(() => this.#busy.delete(brokerGroup));
    if (outcome.kind !== 'done') return;
    for (const pending of batch) {
      pending.storedIn.add(brokerGroup);
      pending.onStored?.();
    }
    this.#flush();
    if (this.#dropped === 0) return;
    const gap = this.#deps.gapRecord(this.#dropped);
    this.#dropped = 0;
    await this.write(gap);
  }

  /** Drops the record whose loss matters least: one that is stored somewhere, otherwise a failure, otherwise the oldest change. */
  #evict(): void {
    const all = [...this.#backlog.values()];
    const victim =
      all.find(({ storedIn }) => storedIn.size > 0) ??
      all.find(({ record }) => categoryOf(record) !== 'change') ??
      all[0];
    if (victim === undefined) return;
    this.#backlog.delete(victim.record.id);
    if (victim.storedIn.size === 0) this.#dropped += 1;
  }
}
