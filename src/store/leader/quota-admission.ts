import type { Refusal } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { type QuotaTable } from '../../config/quotas.ts';
import { groupOwning, groupRows } from '../../model/quotas.ts';
import { encodeCommand } from '../commands/commands.ts';
import type { OwnerRow } from '../commands/owners.ts';
import type { TopicConfig } from '../../model/topics.ts';
import type { TopicState } from '../topics/topics.ts';
import { addRecord } from './command-work.ts';
import type { LeaderContext } from './context.ts';
import { groupNeed, type MemoryNeed } from './memory-admission.ts';
import type { Work } from './work-queue.ts';

/** Returns a refusal if a consumer group is new to the topic and exceeds a quota. It reserves nothing. */
export function newGroupRefusal(
  { quotas }: LeaderContext,
  topic: TopicState,
  group: string,
  user: string,
): Refusal | undefined {
  if (topic.groups.has(group) || quotas.creating.has(keyOf('consumerGroups', topic.config.name, group)))
    return undefined;
  const need = needOf(topic.config, group);
  return (
    quotas.refusal('consumerGroups', user, { rows: groupRows(topic.config, group), bytes: 0 }) ??
    (need && quotas.memory.refusal(need))
  );
}

/** A consumer group may always read its own retries and dead letters. */
function needOf(config: TopicConfig, group: string): MemoryNeed | undefined {
  return groupOwning(config.name) === group ? undefined : groupNeed(config.queues);
}

/**
 * Reserves quota for what one request creates, until its log entry is applied. The request's work must be wrapped with `around`,
 * and must ask for admission while the entry is built.
 */
export class QuotaAdmission {
  /** The latest refusal. */
  refusal: Refusal | undefined;
  readonly #context: LeaderContext;
  readonly #reserved: (readonly [QuotaTable, OwnerRow])[] = [];
  #reservedBytes = 0;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  admitsGroup({ config, groups }: TopicState, name: string, user = ''): boolean {
    return (
      groups.has(name) ||
      this.admits(
        'consumerGroups',
        { topic: config.name, name, user, rows: groupRows(config, name) },
        needOf(config, name),
      )
    );
  }

  /**
   * The row must not exist in the applied state.
   * @param need undefined if the row is admitted even near the memory limit
   */
  admits(table: QuotaTable, row: OwnerRow, need?: MemoryNeed): boolean {
    const { quotas } = this.#context;
    const key = keyOf(table, row.topic, row.name);
    if (quotas.creating.has(key)) return true;
    const refusal =
      quotas.refusal(table, row.user, { rows: row.rows, bytes: 0 }) ?? (need && quotas.memory.refusal(need));
    if (refusal !== undefined) {
      this.refusal = refusal;
      return false;
    }
    quotas.creating.add(key);
    quotas.inFlight[table].add(row.user, row.rows);
    this.#reserved.push([table, row]);
    this.#reservedBytes += need?.bytes ?? 0;
    quotas.memory.reservedBytes += need?.bytes ?? 0;
    return true;
  }

  /** Returns work that also records the owners, and ends the reservations. */
  around(work: Work): Work {
    return {
      ...work,
      emit: (draft) => {
        if (!work.emit(draft)) return false;
        // A lock names its owner itself.
        for (const [table, row] of this.#reserved)
          if (table !== 'locks' && row.user !== '' && this.#context.format() >= dataFormats.quotas)
            addRecord(draft, encodeCommand({ kind: 'setOwner', ...row }));
        return true;
      },
      applied: () => {
        this.#release();
        work.applied();
      },
      failed: (outcome) => {
        this.#release();
        work.failed(outcome);
      },
    };
  }

  #release(): void {
    this.#context.quotas.memory.reservedBytes -= this.#reservedBytes;
    this.#reservedBytes = 0;
    const { creating, inFlight } = this.#context.quotas;
    for (const [table, { topic, name, user, rows }] of this.#reserved.splice(0)) {
      creating.delete(keyOf(table, topic, name));
      inFlight[table].add(user, -rows);
    }
  }
}

function keyOf(table: QuotaTable, topic: string, name: string): string {
  return `${table} ${topic} ${name}`;
}
