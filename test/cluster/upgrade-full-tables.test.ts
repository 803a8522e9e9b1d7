// Needs real processes, because it runs the brokers of an earlier release.
import test from 'ava';
import type { Flotilla } from '../../src/client/index.ts';
import { inParallel } from '../../src/lifecycle/in-parallel.ts';
import { within } from '../support/wait.ts';
import { rollingUpgrade } from './rolling-upgrade.ts';

const limits = { timeoutMs: 120_000 };
const batchSize = 1000;
/** The messages that become due after the upgrade, and those that remain pending. */
const delayed = { timeouts: 800_000, reminders: 200_000 } as const;
/** Release 0.4.0 has this many leases per queue, including retries. */
const leasesMax = 20_000;
/** Each topic has one queue, so that every lease table fills up however the sends are distributed. */
const jobTopics = ['jobs-0', 'jobs-1', 'jobs-2', 'jobs-3'];
const jobs = leasesMax + 5000;
/** The time allowed for the upgrade, after which the timeouts are due. */
const upgradeMs = Number(process.env['UPGRADE_MINUTES'] ?? 5) * 60_000;
const stalledMaxMs = 120_000;

function log(text: string): void {
  process.stderr.write(`${Math.round(performance.now() / 1000)} s: ${text}\n`);
}

async function fill(
  client: Flotilla,
  topic: string,
  count: number,
  options: { deliverAt?: Date },
): Promise<void> {
  await client.admin.createTopic({ name: topic, type: 'MIXED', queues: 1 }, limits);
  const firsts = Array.from({ length: count / batchSize }, (_, at) => at * batchSize);
  await inParallel(firsts, 4, async (first) => {
    const batch = Array.from({ length: batchSize }, (_, at) => ({ value: String(first + at), ...options }));
    await client.sendBatch(topic, batch, limits);
  });
  log(`sent ${count} ${topic}`);
}

/** Consumes until `count` different messages have arrived. Fails if they stop arriving after `dueMs`. */
async function consume(
  client: Flotilla,
  topic: string,
  count: number,
  { failure, dueMs = 0 }: { failure?: Error; dueMs?: number },
): Promise<void> {
  const seen = new Set<string>();
  await using consumer = client.consumer(topic, { group: `waiting-${topic}` });
  const running = consumer.run(({ value }) => {
    seen.add(value.toString());
    if (failure !== undefined) throw failure;
  });
  while (seen.size < count) {
    const goal = Math.min(count, seen.size + 10_000);
    await Promise.race([
      running,
      within(
        Math.max(0, dueMs - Date.now()) + stalledMaxMs,
        () => seen.size >= goal,
        () => `${count} ${topic} arrive, but only ${seen.size} did`,
      ),
    ]);
  }
  log(`${failure === undefined ? 'consumed' : 'failed'} ${count} ${topic}`);
}

(process.env['FLOTILLA_FULL_TABLES'] === '1' ? test.serial : test.skip)(
  'an upgrade with a million delayed messages and full lease tables loses nothing (opt-in: npm run test:upgrade)',
  async (t) => {
    let [dueMs, pendingAfterUpgrade] = [0, 0];
    await rollingUpgrade(t, {
      release: '87a54707',
      segmentBytes: 64 << 20,
      stalledGroups: [...jobTopics, 'timeouts'].map((topic) => `waiting-${topic}`),
      async before(client) {
        t.timeout(3_600_000);
        const startedMs = Date.now();
        await fill(client, 'reminders', delayed.reminders, {
          deliverAt: new Date(startedMs + 7 * 86_400_000),
        });
        const fillMs = ((Date.now() - startedMs) * delayed.timeouts) / delayed.reminders;
        const retryMs = Math.ceil(fillMs + upgradeMs);
        for (const topic of jobTopics) {
          await fill(client, topic, jobs, {});
          await client.admin.updateGroup({ name: `waiting-${topic}`, retry: [retryMs] }, limits);
          await consume(client, topic, leasesMax, { failure: new Error('the service is down') });
        }
        dueMs = Date.now() + retryMs;
        await fill(client, 'timeouts', delayed.timeouts, { deliverAt: new Date(dueMs) });
      },
      async after(client) {
        const { admin } = client;
        pendingAfterUpgrade = (await admin.delayedMessages({ topic: 'timeouts' }, limits)).total;
        log(
          `upgraded; ${pendingAfterUpgrade} timeouts are due in ${Math.round((dueMs - Date.now()) / 1000)} s`,
        );
        const listed = new Set<string>();
        let after: string | undefined;
        do {
          const page = await admin.delayedMessages({ topic: 'reminders', max: 1000, after }, limits);
          for (const { body } of page.messages) listed.add(body.toString());
          after = page.next;
        } while (after !== undefined);
        t.is(listed.size, delayed.reminders);
        log(`listed ${listed.size} reminders`);
        // The new release parks the retries while their consumers wait.
        await Promise.all([
          consume(client, 'timeouts', delayed.timeouts, { dueMs }),
          ...jobTopics.map((topic) => consume(client, topic, jobs, { dueMs })),
        ]);
      },
    });
    // This comes last, so that a slow upgrade is still checked for losses.
    t.is(
      pendingAfterUpgrade,
      delayed.timeouts,
      'all timeouts are pending after the upgrade; raise UPGRADE_MINUTES',
    );
  },
);
