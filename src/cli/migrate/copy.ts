import { note, printList, type OutputOptions } from '../shared/format.ts';
import { count } from '../shared/table.ts';
import type { MigrateOptions } from './options.ts';
import { Copier } from './copier.ts';
import { Meter } from './meter.ts';
import { withMigration } from './migration.ts';
import { repeat } from './retry.ts';
import { noteFindings, refuseProblems, survey } from './survey.ts';

/** Copies the backlog and then new messages. It does not change the RocketMQ cluster. */
export function copy(options: MigrateOptions & { readonly once: boolean }): Promise<void> {
  return withMigration(options, async (migration) => {
    const { topics: all } = await survey(migration);
    for (const { name, state } of all) if (state === 'switched') note(`topic ${name} is already switched`);
    const topics = all.filter(({ state }) => state !== 'switched');
    refuseProblems(topics);
    noteFindings(topics, 'warning', ({ warnings, blockers }) => [...warnings, ...blockers]);
    if (topics.length === 0) return;
    using meter = new Meter('copied');
    const copier = new Copier(migration, topics, meter);
    await copier.prepare();
    let hasCaughtUp = false;
    try {
      await repeat(migration, { meter }, async () => {
        if (!(await copier.catchUp()) || hasCaughtUp) return false;
        hasCaughtUp = true;
        const next = options.once ? '' : '. Copying new messages until you press Ctrl-C';
        meter.note(`${meter.text}; the copy has caught up and is ready for "flotilla migrate switch"${next}`);
        return options.once;
      });
    } finally {
      printCounts(options, meter, 'copied');
    }
  });
}

/** Prints how many messages this run has stored in each topic. */
export function printCounts(options: OutputOptions, meter: Meter, header: string): void {
  meter[Symbol.dispose]();
  printList(options, {
    rows: meter.rows.toSorted((a, b) => (a.topic < b.topic ? -1 : 1)),
    columns: [
      { header: 'topic', cell: ({ topic }) => topic },
      { header, cell: ({ messages }) => count(messages), align: 'right' },
    ],
    name: ({ topic }) => topic,
  });
}
