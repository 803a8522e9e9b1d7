import { Usage } from '../../model/quotas.ts';
import { ownerFormat, type OwnerRow } from '../commands/owners.ts';
import { RowTable } from '../row-table.ts';
import type { TopicTable } from '../topics/topic-table.ts';

/** The users that created topics and consumer groups. Ownership counts against a quota, and grants no right. */
export class OwnerTable extends RowTable<OwnerRow> {
  readonly usage = { topics: new Usage(), consumerGroups: new Usage() };
  readonly #topics: TopicTable;

  constructor(topics: TopicTable) {
    super(ownerFormat);
    this.#topics = topics;
    topics.onRemoved = (topic, group) => this.delete(topic, group);
  }

  apply(row: OwnerRow): void {
    const topic = this.#topics.get(row.topic);
    if (topic !== undefined && (row.name === '' || topic.groups.has(row.name))) this.set(row);
  }

  protected override replaced(old: OwnerRow | undefined, row: OwnerRow | undefined): void {
    const usage = this.usage[(old ?? row)?.name === '' ? 'topics' : 'consumerGroups'];
    if (old !== undefined) usage.add(old.user, -old.rows);
    if (row !== undefined) usage.add(row.user, row.rows);
  }
}
