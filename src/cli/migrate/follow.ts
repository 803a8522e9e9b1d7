import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { MigrateOptions } from './options.ts';
import { connectedConsumers } from './clients.ts';
import { printCounts } from './copy.ts';
import { Forwarder } from './forwarder.ts';
import { Meter } from './meter.ts';
import { withMigration, type Migration } from './migration.ts';
import { describePending, pendingOf } from './pending.ts';
import { repeat } from './retry.ts';
import { refuseProblems, survey, type Survey } from './survey.ts';

/** How often `follow` counts the pending messages and looks for new retry and dead-letter topics. */
const surveyIntervalMs = 10_000;

/** Forwards what reaches RocketMQ after the switch. */
export function follow(
  options: MigrateOptions & { readonly for?: number; readonly untilEmpty: boolean },
): Promise<void> {
  return withMigration(options, async (migration) => {
    let found = await switchedPart(migration);
    using meter = new Meter('forwarded');
    const connected = await connectedConsumers(migration.source, found.topics);
    if (connected !== '')
      meter.note(
        `warning: these consumers are connected to RocketMQ, so messages may be processed twice: ${connected}`,
      );
    meter.note(`following ${found.topics.map(({ name }) => name).join(', ')}`);
    const forwarder = new Forwarder(migration, meter);
    const untilMs = performance.now() + (options.for ?? Infinity);
    const last = { pending: '', surveyMs: -Infinity };
    try {
      await repeat(migration, { meter, untilMs }, async () => {
        if (performance.now() >= Math.min(last.surveyMs + surveyIntervalMs, untilMs)) {
          const pending = describePending(await pendingOf(migration.source, found.inventory));
          if (pending !== last.pending) meter.note(`pending in RocketMQ: ${pending || 'nothing'}`);
          found = await switchedPart(migration);
          await forwarder.prepare(found);
          Object.assign(last, { pending, surveyMs: performance.now() });
        }
        await forwarder.catchUp();
        return options.untilEmpty && last.pending === '';
      });
    } finally {
      printCounts(options, meter, 'forwarded');
    }
    if (last.pending !== '')
      throw new FlotillaError('CHANGE_PENDING', `RocketMQ still holds ${last.pending}`, {
        next: 'keep RocketMQ running, and run `flotilla migrate follow --until-empty`',
      });
    meter.note('run "flotilla migrate verify" before you shut RocketMQ down');
  });
}

/** Returns the switched topics, and the retries and dead letters of the consumer groups that have left RocketMQ. */
async function switchedPart(migration: Migration): Promise<Survey> {
  const { inventory, topics: all, failed } = await survey(migration);
  const topics = all.filter(({ state }) => state === 'switched');
  const early = all.filter(({ state }) => state !== 'switched');
  if (early[0] !== undefined && (topics.length === 0 || migration.options.topic !== undefined))
    throw new FlotillaError('CHANGE_REFUSED', `topic ${early[0].name} is not switched`, {
      next: 'run `flotilla migrate switch` first',
    });
  refuseProblems(topics);
  const remaining = new Set(early.flatMap(({ groups }) => groups));
  return { inventory, topics, failed: failed.filter(({ group }) => !remaining.has(group)) };
}
