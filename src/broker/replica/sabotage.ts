import type { BrokerConfig } from '../../config/types.ts';
import { batchHeader, recordPrefix } from '../../commitlog/format/layout.ts';
import type { QueueFiles } from '../../commitlog/queue-files/queue-files.ts';
import { done, mapDone } from '../../errors/outcome.ts';
import { packColumn, packKind, packParts, packRecord, isPack } from '../../model/message/pack/layout.ts';
import type { StepRequest } from '../../model/sessions/requests.ts';
import { toIndex, type Append, type CommitRule, type Index } from '../../raft/core/types.ts';
import type { BatchInfo, RaftLog } from '../../raft/driver/raft-log.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import type { SendRequest } from '../../store/api.ts';
import type { Leader } from '../../store/leader/leader.ts';
import { SessionExpiry } from '../../store/leader/sessions/expiry.ts';
import type { StoreLimits } from '../../store/limits.ts';
import type { Store } from '../../store/store.ts';

/** Injects deliberate bugs into a replica, so that tests can verify that their checks detect a broken guarantee. See `Sabotage`. */
export class ReplicaSabotage {
  readonly #config: Pick<BrokerConfig, 'name' | 'sabotage'>;

  constructor(config: Pick<BrokerConfig, 'name' | 'sabotage'>) {
    this.#config = config;
  }

  /** Injects the test bug `quorum-1`: the leader commits an entry without waiting for any follower. */
  get commitRule(): CommitRule | undefined {
    const { name, sabotage } = this.#config;
    return sabotage.includes('quorum-1') ? (_sets, matchOf) => matchOf(name) : undefined;
  }

  /** Injects the test bugs `no-dedup`, which shrinks the deduplication window to a single entry, and `forget-filters`. */
  get limits(): Partial<StoreLimits> {
    const { sabotage } = this.#config;
    return {
      ...(sabotage.includes('no-dedup') && { dedupWindow: 1 }),
      ...(sabotage.includes('forget-filters') && { filterExpiryMs: 0 }),
    };
  }

  /** Injects the test bug `commit-early`: followers treat every entry that they receive as committed. */
  intercept(transport: Pick<Transport, 'send'>): void {
    if (!this.#config.sabotage.includes('commit-early')) return;
    const send = transport.send.bind(transport);
    transport.send = (message, batches) =>
      send(message.kind === 'append' ? { ...message, leaderCommit: endOf(message) } : message, batches);
  }

  /** Injects the test bug `forget-disk-counters`: a broker starts without the counters that it has seen of other disks. */
  forgetCounters({ restored }: Pick<RaftLog, 'restored'>): void {
    if (this.#config.sabotage.includes('forget-disk-counters') && restored.counters !== undefined)
      Object.assign(restored.counters, { known: [] });
  }

  /** Injects the test bug `forget-pack-key`: the store applies each pack with a wrong deduplication key. */
  forget(store: Pick<Store, 'apply'>): void {
    if (!this.#config.sabotage.includes('forget-pack-key')) return;
    const apply = store.apply.bind(store);
    store.apply = (batch) => apply(batch.kind === 'data' ? withOtherPackKeys(batch) : batch);
  }

  /** Injects the test bugs `keep-queue-files` and `silent-discards`. */
  breakCleanup({ discards }: Pick<Store, 'discards'>, queueFiles: Pick<QueueFiles, 'remove'>): void {
    const { sabotage } = this.#config;
    if (sabotage.includes('keep-queue-files')) queueFiles.remove = () => undefined;
    if (sabotage.includes('silent-discards')) discards.record = () => undefined;
  }

  /** Injects the test bugs of a leader. */
  lead(leader: LeaderParts): void {
    this.#miscount(leader);
    this.#leak(leader);
    if (this.#config.sabotage.includes('redrive-to-all')) redriveToAll(leader);
    if (this.#config.sabotage.includes('retry-running-jobs')) retryRunningJobs(leader);
    if (this.#config.sabotage.includes('no-change-ids')) ignoreChangeIds(leader);
    if (this.#config.sabotage.includes('hide-gaps')) hideGaps(leader);
    if (this.#config.sabotage.includes('discard-stored'))
      leader.relocation.keepsStored = ({ retentionMs }) => retentionMs !== undefined;
    this.#misleadClassicClients(leader);
    this.#misleadMqttClients(leader);
    if (this.#config.sabotage.includes('ignore-limits')) leader.throttles.of = () => undefined;
    if (this.#config.sabotage.includes('unchecked-leases')) leader.sessions.commits.isHeld = () => true;
    if (this.#config.sabotage.includes('charge-bystanders')) leader.crashes.record = () => undefined;
  }

  /** Injects the test bugs `hold-floor`, `keep-expired-sessions` and `leak-holders`. */
  #leak(leader: LeaderParts): void {
    const { sabotage } = this.#config;
    if (sabotage.includes('hold-floor')) leader.moveFloor = (_floor, reply) => reply(done(null));
    if (sabotage.includes('leak-holders')) leader.sessions.holders.tick = () => undefined;
    if (sabotage.includes('keep-expired-sessions'))
      for (const processor of leader.sessions.processors)
        if (processor instanceof SessionExpiry) processor.tick = () => undefined;
  }

  /** Injects the test bug `pack-count-off-by-one`: the leader stores each pack with a message count that is one too low. */
  #miscount({ sends }: Pick<Leader, 'sends'>): void {
    if (!this.#config.sabotage.includes('pack-count-off-by-one')) return;
    const send = sends.send.bind(sends);
    sends.send = (request, reply) => send(isPack(request.records) ? withoutLast(request) : request, reply);
  }

  /** Injects the test bugs `ack-wrong-offset`, `resume-at-end`, `drop-retries` and `forget-locks`. */
  #misleadClassicClients(leader: LeaderParts): void {
    const { sabotage } = this.#config;
    if (sabotage.includes('ack-wrong-offset')) acknowledgeWrongOffsets(leader);
    if (sabotage.includes('resume-at-end')) resumeAtEnd(leader);
    if (sabotage.includes('drop-retries'))
      leader.classic.retries.store = (_retry, reply) => reply(done(null));
    // This counts all locks as last renewed at time 0.
    if (sabotage.includes('forget-locks')) leader.classic.locks.termStartMs = 0;
  }

  /** Injects the test bugs `mark-ahead`, `ignore-epochs`, `skip-retain` and `keep-dead-holders`. */
  #misleadMqttClients(leader: LeaderParts): void {
    const { sabotage } = this.#config;
    let steps = 0;
    if (sabotage.includes('mark-ahead'))
      changeSteps(leader, ({ mark }) => ({ mark: mark === undefined ? mark : mark + markAheadBy }));
    if (sabotage.includes('ignore-epochs')) changeSteps(leader, () => ({ conditions: [] }));
    if (sabotage.includes('skip-retain'))
      changeSteps(leader, ({ sends }) =>
        ++steps % 2 === 0 ? { sends: sends.map((send) => ({ ...send, retain: [] })) } : {},
      );
    if (sabotage.includes('keep-dead-holders')) leader.sessions.holders.isSilent = () => false;
  }
}

type LeaderParts = Pick<
  Leader,
  | 'changeIds'
  | 'classic'
  | 'crashes'
  | 'messageReads'
  | 'moveFloor'
  | 'redrives'
  | 'relocation'
  | 'retries'
  | 'sends'
  | 'sessions'
  | 'throttles'
>;

/** A mark trails the deliveries by a second or two, so a smaller error would have no effect at the rate of a chaos run. */
const markAheadBy = 500;

function changeSteps(
  { sessions }: LeaderParts,
  change: (request: StepRequest) => Partial<StepRequest>,
): void {
  const step = sessions.step.bind(sessions);
  sessions.step = (request, reply) => step({ ...request, ...change(request) }, reply);
}

function hideGaps({ messageReads }: LeaderParts): void {
  const read = messageReads.read.bind(messageReads);
  messageReads.read = (request, reply) =>
    read(request, (outcome) =>
      reply(outcome.kind === 'done' ? done({ ...outcome.value, gaps: undefined }) : outcome),
    );
}

function acknowledgeWrongOffsets({ classic: { sends } }: LeaderParts): void {
  const send = sends.send.bind(sends);
  sends.send = (request, reply) =>
    send(request, (outcome) =>
      reply(mapDone(outcome, (sent) => ({ ...sent, queueOffset: sent.queueOffset + 1 }))),
    );
}

function ignoreChangeIds({ changeIds }: LeaderParts): void {
  changeIds.run = (_attempt, { apply, encode }, reply) => apply((outcome) => reply(mapDone(outcome, encode)));
  changeIds.finish = (_key, reply) => reply(done(null));
}

function redriveToAll({ redrives }: LeaderParts): void {
  const redrive = redrives.redrive.bind(redrives);
  redrives.redrive = ({ isGroupOnly, ...request }, reply) =>
    redrive(request, (outcome) => reply(mapDone(outcome, (result) => ({ ...result, isGroupOnly }))));
}

function retryRunningJobs({ retries }: LeaderParts): void {
  const retry = retries.retry.bind(retries);
  retries.retry = (request, reply) => retry({ ...request, includeExtended: true }, reply);
}

function resumeAtEnd({ classic: { offsets }, sends }: LeaderParts): void {
  const query = offsets.query.bind(offsets);
  offsets.query = (queue, reply) =>
    query(queue, (outcome) => {
      const topic = sends.topic(queue.topic);
      const offset = topic?.maxOffset(topic.firstQueue + queue.queue) ?? 0;
      reply(mapDone(outcome, (stored) => ({ ...stored, offset })));
    });
}

function endOf({ prevIndex, runs }: Append): Index {
  return toIndex(runs.reduce<number>((end, { count }) => end + count, prevIndex));
}

/** Returns a copy of the log batch in which one bit of each pack's deduplication key is flipped. */
function withOtherPackKeys(batch: BatchInfo): BatchInfo {
  const data = Buffer.from(batch.data);
  for (
    let at: number = batchHeader.bytes;
    at < data.length;
    at += data.readUInt32LE(at + recordPrefix.bytes)
  ) {
    const keyAt = at + packRecord.idHash;
    if (data[at + recordPrefix.kind] === packKind) data.writeUInt8(data.readUInt8(keyAt) ^ 1, keyAt);
  }
  return { ...batch, data };
}

/**
 * Returns a copy of the send request in which the pack's message count is one too low. Returns the original request if the pack
 * has tags or holds a single message.
 */
function withoutLast(request: SendRequest): SendRequest {
  const { ends, tagHashes } = packParts(request.records, 0);
  if (request.count === 1 || tagHashes < request.records.length) return request;
  const records = Buffer.from(request.records);
  const count = request.count - 1;
  records.copyWithin(ends + packColumn.end, ends, ends + count * packColumn.end);
  records.writeUInt32LE(count, packRecord.count);
  return { ...request, count, records };
}
