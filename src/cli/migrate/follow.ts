import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { MigrateOptions } from './options.ts';
import { printCounts } from './copy.ts';
import { Forwarder } from './forwarder.ts';
import { inParallel } from './lists.ts';
import { Meter } from './meter.ts';
import { withMigration } from './migration.ts';
import { repeat } from './repeat.ts';
import type { SourceCluster } from './source.ts';
import { groupsOf, refuseProblems, survey, type MovingTopic } from './survey.ts';

/** Forwards what reaches RocketMQ after the switch. */
export function follow(options: MigrateOptions & { readonly for?: number }): Promise<void> {
  return withMigration(options, async (migration) => {
    const { inventory, topics: all } = await survey(migration);
    const topics = all.filter(({ state }) => state === 'switched');
    const early = all.find(({ state }) => state !== 'switched');
    if (early !== undefined && (topics.length === 0 || options.topic !== undefined))
      throw new FlotillaError('CHANGE_REFUSED', `topic ${early.name} is not switched`, {
        next: 'run `flotilla migrate switch` first',
      });
    refuseProblems(topics);
    using meter = new Meter('forwarded');
    const connected = await connectedConsumers(migration.source, topics);
    if (connected !== '')
      meter.note(
        `warning: these consumers are connected to RocketMQ, so messages may be processed twice: ${connected}`,
      );
    const forwarder = new Forwarder(migration, meter);
    await forwarder.prepare(inventory, topics);
    meter.note(`following ${topics.map(({ name }) => name).join(', ')}`);
    try {
      await repeat(migration, { meter, untilMs: performance.now() + (options.for ?? Infinity) }, async () => {
        await forwarder.catchUp();
        return false;
      });
    } finally {
      printCounts(options, meter, 'forwarded');
    }
  });
}

/** Describes the consumers of the topics that are connected to RocketMQ. Returns '' if there are none. */
export async function connectedConsumers(
  source: SourceCluster,
  topics: readonly MovingTopic[],
): Promise<string> {
  const groups = await inParallel(groupsOf(topics), async (group) => {
    const clients = await source.consumersOf(group);
    return clients.length === 0 ? [] : [`${group} (${clients.toSorted().join(', ')})`];
  });
  return groups.flat().join('; ');
}
