import { Usage } from '../../model/quotas.ts';
import { ownerFormat, type OwnerRow } from '../commands/owners.ts';
import { RowTable } from '../row-table.ts';
import type { TopicTable } from '../topics/topic-table.ts';
import type { GroupTable } from '../settings/groups.ts';

/** The users that created topics, consumer groups and their settings. Ownership counts against a quota, and grants no right. */
export class OwnerTable extends RowTable<OwnerRow> {
  readonly usage = { topics: new Usage(), consumerGroups: new Usage(), groupSettings: new Usage() };
  readonly #topics: TopicTable;
  readonly #groups: GroupTable;

  constructor(topics: TopicTable, groups: GroupTable) {
    super(ownerFormat);
    this.#topics = topics;
    this.#groups = groups;
    groups.onRemoved = (group) => this.delete('', group);
    topics.onRemoved = (topic, group) => this.delete(topic, group);
  }

  apply(row: OwnerRow): void {
    if (this.#exists(row)) this.set(row);
  }

  #exists(row: OwnerRow): boolean {
    if (row.topic === '') return this.#groups.configured.has(row.name);
    const topic = this.#topics.get(row.topic);
    return topic !== undefined && (row.name === '' || topic.groups.has(row.name));
  }

  protected override replaced(old: OwnerRow | undefined, row: OwnerRow | undefined): void {
    if (old !== undefined) this.#usageOf(old).add(old.user, -old.rows);
    if (row !== undefined) this.#usageOf(row).add(row.user, row.rows);
  }

  #usageOf({ topic, name }: OwnerRow): Usage {
    if (topic === '') return this.usage.groupSettings;
    return name === '' ? this.usage.topics : this.usage.consumerGroups;
  }
}
