import { createGroup, createTopic } from '../../classic-client/requests/admin.ts';
import { updateOffset } from '../../classic-client/requests/consume.ts';
import { formatDuration } from '../../config/units.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { permissions } from '../../proto/remoting/codes.ts';
import { confirm } from '../shared/confirm.ts';
import { note } from '../shared/format.ts';
import { several } from '../shared/table.ts';
import type { MigrateOptions } from './options.ts';
import { compare, printComparison, refuseDifferences } from './compare.ts';
import { Copier } from './copier.ts';
import { connectedConsumers } from './follow.ts';
import { Forwarder } from './forwarder.ts';
import { progressGroup } from './inventory.ts';
import { inParallel } from './lists.ts';
import { Meter } from './meter.ts';
import { withMigration, type Migration } from './migration.ts';
import { positionOf, type QueuePosition } from './positions.ts';
import { repeat } from './repeat.ts';
import { queueName, type SourceCluster } from './source.ts';
import { noteFindings, refuseProblems, survey, type MovingTopic } from './survey.ts';

interface SwitchOptions extends MigrateOptions {
  readonly wait: number;
  readonly settle: number;
  readonly undo: boolean;
  readonly yes: boolean;
}

/** Moves the clients' side of the topics to Flotilla. After a crash, a second run repeats the steps for the topics that are not open. */
export function switchTopics(options: SwitchOptions): Promise<void> {
  return withMigration(options, async (migration) => {
    if (options.undo) return undo(migration, options);
    const closed = await closedTopics(migration);
    noteFindings(closed, 'warning', ({ warnings }) => warnings);
    if (closed.length > 0) await cutOver(migration, closed, options);
    note('the topics are open: start the clients with the address of Flotilla');
    // Retries are forwarded only now, because they could not be taken back if the switch were undone.
    const { inventory, topics } = await survey(migration);
    using meter = new Meter('forwarded');
    const forwarder = new Forwarder(migration, meter);
    await forwarder.prepare(inventory, topics);
    await forwarder.catchUp();
    const counts = meter.rows
      .filter(({ messages }) => messages > 0)
      .map(({ topic, messages }) => `${messages} from ${topic}`);
    meter.note([meter.text, ...counts].join(', '));
    return note(
      'run "flotilla migrate follow" to forward the delayed messages and retries that RocketMQ still holds',
    );
  });
}

/** Returns the selected topics that are not switched yet, provided that all of them can be. */
async function closedTopics(migration: Migration): Promise<MovingTopic[]> {
  const topics = (await survey(migration)).topics.filter(({ state }) => state !== 'switched');
  refuseProblems(topics, ({ state, problems, blockers }) =>
    state === 'new'
      ? ['it has not been copied; run "flotilla migrate copy" first']
      : [...problems, ...blockers],
  );
  return topics;
}

async function cutOver(
  migration: Migration,
  topics: readonly MovingTopic[],
  options: SwitchOptions,
): Promise<void> {
  const { source } = migration;
  using meter = new Meter('copied');
  const copier = new Copier(migration, topics, meter);
  await copier.prepare();
  await inParallel(topics, (topic) => checkReach(source, copier, topic));
  await askFirst(
    source,
    options,
    `make ${several(topics.length, 'topic')} read-only in RocketMQ, which stops their producers`,
  );
  // Copy the backlog first, so that producers are stopped for as short a time as possible.
  await copier.catchUp();
  await inParallel(source.brokerNames, (broker) => source.call(broker, createGroup(progressGroup)));
  try {
    await setWritable(source, topics, false);
    meter.note(`read-only in RocketMQ: ${topics.map(({ name }) => name).join(', ')}`);
    await waitForClients(migration, topics, { copier, meter }, options);
    await handOver(migration, meter);
  } catch (error) {
    meter.note(
      'the switch is unfinished, and producers cannot send to RocketMQ; run the command again to finish it, or add --undo to revert it',
    );
    throw error;
  }
}

/** Checks that the copy has every message that a consumer group still needs. */
async function checkReach(source: SourceCluster, copier: Copier, topic: MovingTopic): Promise<void> {
  const here = await copier.rangesHere(topic);
  for (const queue of (await positionOf(source, topic)).queues)
    for (const [group, offset] of queue.offsets)
      if (offset < here(queue).min)
        throw new FlotillaError(
          'CHECK_FAILED',
          `consumer group ${group} is at offset ${offset} of ${queueName(queue)}, but the copy starts at ${here(queue).min}; let the group catch up in RocketMQ, or pass --ignore-group ${group}`,
        );
}

async function askFirst(source: SourceCluster, { yes }: SwitchOptions, what: string): Promise<void> {
  const [{ cluster } = { cluster: '' }] = source.brokers.values();
  if (!yes) await confirm(what, cluster);
}

async function setWritable(
  source: SourceCluster,
  topics: readonly MovingTopic[],
  isWritable: boolean,
): Promise<void> {
  await inParallel(
    topics.flatMap(({ configs }) => Array.from(configs)),
    ([broker, config]) => {
      const perm = isWritable ? config.perm | permissions.write : config.perm & ~permissions.write;
      // RocketMQ keeps the attributes that a request does not mention, and refuses to set some of them again.
      return source.call(broker, createTopic({ ...config, perm, attributes: {} }));
    },
  );
}

/**
 * Copies until the consumers have left and the producers have stopped. A RocketMQ broker accepts sends to a read-only topic, so a
 * producer stops only when it refreshes its routes, every 30 s by default. Later messages could be forwarded only out of order.
 */
async function waitForClients(
  migration: Migration,
  topics: readonly MovingTopic[],
  { copier, meter }: { readonly copier: Copier; readonly meter: Meter },
  { wait, settle }: SwitchOptions,
): Promise<void> {
  meter.note(`waiting ${formatDuration(settle)} for the producers to refresh their routes`);
  const settledAtMs = performance.now() + settle;
  const untilMs = performance.now() + Math.max(wait, settle);
  let connected = '';
  const haveLeft = await repeat(migration, { meter, untilMs }, async () => {
    await copier.catchUp();
    const before = connected;
    connected = await connectedConsumers(migration.source, topics);
    if (connected !== '' && connected !== before)
      meter.note(`stop these RocketMQ consumers now: ${connected}`);
    return connected === '' && performance.now() >= settledAtMs;
  });
  if (!haveLeft) throw stillConnected(`${connected}, after ${formatDuration(Math.max(wait, settle))}`);
}

function stillConnected(consumers: string): FlotillaError {
  return new FlotillaError('CHANGE_PENDING', `consumers are still connected to RocketMQ: ${consumers}`, {
    next: 'stop them, and run the switch again',
  });
}

/** Copies the last messages and the final offsets, compares both clusters, and opens the topics. */
async function handOver(migration: Migration, meter: Meter): Promise<void> {
  const { source, admin, options } = migration;
  // A consumer group may have started during the wait.
  const topics = await closedTopics(migration);
  const connected = await connectedConsumers(source, topics);
  if (connected !== '') throw stillConnected(connected);
  const copier = new Copier(migration, topics, meter);
  const finals = await inParallel(topics, async (topic) => ({
    topic,
    position: await positionOf(source, topic),
  }));
  await copier.copyUpTo(finals.map(({ position }) => position.queues));
  const rows = await inParallel(finals, async ({ topic, position }) => {
    await copier.setOffsets(topic, position);
    await recordEnds(source, position.queues);
    return compare(migration, topic.name, position);
  });
  meter.note(meter.text);
  printComparison(options, rows.flat());
  refuseDifferences(rows.flat());
  await inParallel(topics, ({ name }) => admin.updateTopic({ name, permission: 'READ_WRITE' }));
}

/** Stores in RocketMQ where forwarding must start, and reads it back, because these offsets cannot be determined later. */
async function recordEnds(source: SourceCluster, queues: readonly QueuePosition[]): Promise<void> {
  // RocketMQ can lose one of a consumer group's first offsets on a topic if they are committed concurrently.
  for (const queue of queues)
    await source.call(queue.brokerName, updateOffset(progressGroup, queue, queue.max));
  await inParallel(queues, async (queue) => {
    if ((await source.offsetOf(progressGroup, queue)) !== queue.max)
      throw new FlotillaError(
        'CHECK_FAILED',
        `RocketMQ did not store the offset of consumer group ${progressGroup} on ${queueName(queue)}`,
        { next: 'run the switch again' },
      );
  });
}

async function undo(migration: Migration, options: SwitchOptions): Promise<void> {
  const { topics: all } = await survey(migration);
  const open = all.find(({ state }) => state === 'switched');
  if (open !== undefined)
    throw new FlotillaError(
      'CHANGE_REFUSED',
      `topic ${open.name} is already open in Flotilla and may have new messages, so its switch cannot be undone`,
      { next: 'run `flotilla migrate switch` to finish, or select other topics with --topic' },
    );
  const topics = all.filter(
    ({ state, configs }) =>
      state === 'copying' && [...configs.values()].some(({ perm }) => (perm & permissions.write) === 0),
  );
  if (topics.length === 0) return note('nothing to undo: no copied topic is read-only in RocketMQ');
  await askFirst(migration.source, options, `make ${several(topics.length, 'topic')} writable in RocketMQ`);
  await setWritable(migration.source, topics, true);
  return note(`writable in RocketMQ: ${topics.map(({ name }) => name).join(', ')}`);
}
