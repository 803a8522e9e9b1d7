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
const queues = 4;
const jobs = queues * (leasesMax + 5000);
const waitMs = 6 * 60_000;

async function fill(
  client: Flotilla,
  topic: string,
  count: number,
  options: { delayMs?: number },
): Promise<void> {
  await client.admin.createTopic({ name: topic, type: 'MIXED', queues }, limits);
  const firsts = Array.from({ length: count / batchSize }, (_, at) => at * batchSize);
  await inParallel(firsts, 4, async (first) => {
    const batch = Array.from({ length: batchSize }, (_, at) => ({ value: String(first + at), ...options }));
    await client.sendBatch(topic, batch, limits);
  });
}

/** Consumes until `count` different messages have arrived. */
async function consume(client: Flotilla, topic: string, count: number, failure?: Error): Promise<void> {
  const seen = new Set<string>();
  await using consumer = client.consumer(topic, { group: `waiting-${topic}` });
  const running = consumer.run(({ value }) => {
    seen.add(value.toString());
    if (failure !== undefined) throw failure;
  });
  await Promise.race([running, within(2 * waitMs, () => seen.size >= count, `${count} ${topic} arrive`)]);
}

(process.env['FLOTILLA_FULL_TABLES'] === '1' ? test.serial : test.skip)(
  'an upgrade with a million delayed messages and full lease tables loses nothing (opt-in: npm run test:upgrade)',
  async (t) => {
    await rollingUpgrade(t, {
      release: '87a54707',
      segmentBytes: 64 << 20,
      stalledGroups: ['waiting-jobs', 'waiting-timeouts'],
      async before(client) {
        t.timeout(4 * waitMs);
        await fill(client, 'reminders', delayed.reminders, { delayMs: 7 * 86_400_000 });
        await fill(client, 'timeouts', delayed.timeouts, { delayMs: waitMs });
        await fill(client, 'jobs', jobs, {});
        await client.admin.updateGroup({ name: 'waiting-jobs', retry: [`${waitMs}ms`] }, limits);
        await consume(client, 'jobs', queues * leasesMax, new Error('the service is down'));
      },
      async after(client) {
        const { admin } = client;
        const { total } = await admin.delayedMessages({ topic: 'timeouts' }, limits);
        t.is(total, delayed.timeouts, 'the upgrade ended before the messages were due');
        const listed = new Set<string>();
        let after: string | undefined;
        do {
          const page = await admin.delayedMessages({ topic: 'reminders', max: 1000, after }, limits);
          for (const { body } of page.messages) listed.add(body.toString());
          after = page.next;
        } while (after !== undefined);
        t.is(listed.size, delayed.reminders);
        await Promise.all([consume(client, 'timeouts', delayed.timeouts), consume(client, 'jobs', jobs)]);
      },
    });
  },
);
