import type { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { mqttThrough } from '../../../src/client/admin/mqtt.ts';
import { recordKind, recordPrefix } from '../../../src/commitlog/format/layout.ts';
import { MessageFields } from '../../../src/model/message/decode-message.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import { defaultMqttTopic } from '../../../src/model/mqtt/inspection.ts';
import { groupOfDeadLetters } from '../../../src/model/resource-key.ts';
import { listedRowsMax } from '../../../src/model/sessions/listing.ts';
import type { TopicTotal } from '../../../src/model/topics.ts';
import { decodeCommand } from '../../../src/store/commands/commands.ts';
import { forEachRedelivery } from '../../../src/store/commands/leases.ts';
import { PackedRecords } from '../../../src/store/messages/packed-records.ts';
import { getOrInsert } from '../../history/get-or-insert.ts';
import type { TopicCounts } from '../../report/application.ts';
import type { Deployment } from '../deployment/deployment.ts';
import { readBatches } from '../drain/disk-log.ts';
import { adminOf, settleMs } from '../round.ts';
import type { GroupWatch } from '../watch/group-watch.ts';
import { waitForLeader } from '../watch/leadership.ts';
import { plainTopic } from '../workloads/plain.ts';
import { readJournal } from './redelivery/journal.ts';

/** Counts the messages of the application's topics, from each leader's log and replicated state. */
export async function countTopics(
  deployment: Deployment,
  groups: readonly GroupWatch[],
  outDir: string,
): Promise<readonly TopicCounts[]> {
  using admin = adminOf({ deployment });
  const rows: TopicCounts[] = [];
  const counts = new LogCounts();
  for (const { topic, id } of readJournal(outDir)) counts.addRedelivery(topic, id);
  for (const { probe } of groups) {
    const leader = await waitForLeader(probe, { timeoutMs: settleMs });
    const dataDir = deployment.brokers.find(({ name }) => name === leader.name)?.dataDir;
    if (dataDir === undefined) throw new Error(`the log of ${leader.name} is not accessible`);
    await counts.read(dataDir);
    for (const { topic, sent, unconsumed } of await backlogsOf(admin, leader.group)) {
      const ids = [...(counts.redelivered.get(topic) ?? [])].map(([id, times]) => ({ id, times }));
      rows.push({
        topic,
        sent,
        redelivered: ids.reduce((sum, { times }) => sum + times, 0),
        redeliveredIds: ids,
        deadLettered: counts.deadLettered.get(topic) ?? 0,
        unconsumed,
      });
    }
  }
  return rows.sort((a, b) => a.topic.localeCompare(b.topic));
}

/** Returns the current backlogs of the application's topics in one broker group. */
export async function backlogsOf(
  admin: AdminClient,
  brokerGroup: string,
): Promise<readonly Pick<TopicCounts, 'topic' | 'sent' | 'unconsumed'>[]> {
  const totals = (await admin.topicTotals(brokerGroup)).filter(isOfApplication);
  return Promise.all(
    totals.map(async ({ name: topic, sent, groups }) => ({
      topic,
      sent,
      unconsumed: [
        ...groups.map(({ group, lag }) => ({ kind: 'group', name: group, messages: lag }) as const),
        ...(topic === defaultMqttTopic ? await sessionBacklogs(admin) : []),
      ],
    })),
  );
}

function isOfApplication({ name, sent, groups }: TopicTotal): boolean {
  const isUsed = sent > 0 || groups.length > 0;
  return isUsed && name !== plainTopic('').name && groupOfDeadLetters(name) === undefined;
}

async function sessionBacklogs(admin: AdminClient): Promise<TopicCounts['unconsumed']> {
  const { sessions } = await mqttThrough(admin).sessions({ limit: listedRowsMax });
  return sessions
    .filter(({ expiryMs }) => expiryMs > 0)
    .map(({ clientId, lag }) => ({ kind: 'session', name: clientId, messages: lag }));
}

class LogCounts {
  /** The number of redeliveries, by topic and message id. */
  readonly redelivered = new Map<string, Map<string, number>>();
  readonly deadLettered = new Map<string, number>();
  /** The message ids, by `placeOf`. */
  readonly #ids = new Map<string, string>();

  addRedelivery(topic: string, id: string): void {
    add(
      getOrInsert(this.redelivered, topic, () => new Map<string, number>()),
      id,
    );
  }

  async read(dataDir: string): Promise<void> {
    for (const batch of await readBatches(dataDir, 0))
      for (const record of batch.records()) this.#see(record);
  }

  #see(record: Buffer): void {
    const kind = record.readUInt8(recordPrefix.kind);
    if (kind === recordKind.command) this.#seeCommand(record);
    if (kind === recordKind.pack) {
      const pack = new PackedRecords(record);
      for (let index = 0; index < pack.count; index++) this.#see(pack.record(index));
    }
    if (kind !== recordKind.message) return;
    const topic = messageView.topic(record, 0);
    const place = placeOf(topic, messageView.queueId(record, 0), messageView.queueOffset(record, 0));
    this.#ids.set(place, messageView.messageId(record, 0));
    if (groupOfDeadLetters(topic) === undefined) return;
    const { deadLetterTopic } = new MessageFields(messageView.message(record, 0));
    if (deadLetterTopic !== undefined) add(this.deadLettered, deadLetterTopic);
  }

  #seeCommand(record: Buffer): void {
    const command = decodeCommand(record, 0);
    if (command.kind !== 'lease' && command.kind !== 'leaseFifo') return;
    // The log also records give-backs and dead-lettering as leases, which no client receives.
    if (command.attemptId === '' || command.clientId === '') return;
    const { topic, queueId } = command;
    forEachRedelivery(command.redeliveries, (offset, _generation, attempt) => {
      const place = placeOf(topic, queueId, offset);
      if (attempt > 1) this.addRedelivery(topic, this.#ids.get(place) ?? place);
    });
  }
}

function placeOf(topic: string, queueId: number, offset: number): string {
  return `${topic} queue ${queueId} offset ${offset}`;
}

function add(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
