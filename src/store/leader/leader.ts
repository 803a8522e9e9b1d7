import { ClassicProcessors } from './classic/classic.ts';
import type { ErrorCode } from '../../errors/codes.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { pageTopic } from '../../model/delayed-messages.ts';
import { noTopic } from './refusals.ts';
import type { Index } from '../../raft/core/types.ts';
import type { BatchDraft } from '../../raft/driver/raft-log.ts';
import type { CombinedSends, Reply, ReplyToEach } from '../api.ts';
import { AccessProcessor } from './settings/access.ts';
import { DeviceProcessor } from './settings/devices.ts';
import { QuotaSettingsProcessor } from './settings/quota-settings.ts';
import type { PrefixQuotaProcessor } from './prefix-quotas/prefix-quotas.ts';
import { AuditProcessor } from './settings/audit.ts';
import type { SettingsSync } from './settings/settings-sync.ts';
import { AckProcessor } from './leases/acks.ts';
import { DropOldest } from './backlogs/drop-oldest.ts';
import { fixedWork } from './command-work.ts';
import { AutoDelete } from './idle/auto-delete.ts';
import { OrphanedTopics } from './idle/orphaned-topics.ts';
import { Tombstones } from './retention/tombstones.ts';
import { TrimProcessor } from './retention/trims.ts';
import { proposeFloor } from './floor-work.ts';
import { BrokerGroupProcessor } from './settings/broker-groups.ts';
import { ConsumerGroupProcessor } from './consumer-groups/consumer-groups.ts';
import { MigrationProcessor } from './decommission/migrations.ts';
import { DeadLetterMigrator } from './decommission/dead-letter-migrator.ts';
import { RemainsProcessor } from './decommission/remains.ts';
import type { Routed } from './relocation-gate.ts';
import { RelocationSource } from './relocation/source.ts';
import { RelocationTarget } from './relocation/target.ts';
import { CheckProcessor } from './delays-and-transactions/checks.ts';
import type { LeaderContext, LeaderOptions, StoreParts } from './context.ts';
import { DeadLetterProcessor } from './dead-letters/dead-letters.ts';
import { DelayProcessor } from './delays-and-transactions/delays.ts';
import { UnclaimedMessages } from './dead-letters/unclaimed-messages.ts';
import { ExhaustedLeases } from './dead-letters/exhausted.ts';
import { ExpiryProcessor } from './delays-and-transactions/expiries.ts';
import { LeasesBelowFloor } from './leases/leases-below-floor.ts';
import { MessageReads } from './readers/message-reads.ts';
import { RecallProcessor } from './delays-and-transactions/recalls.ts';
import { PendingDeadLetters } from './dead-letters/pending-dead-letters.ts';
import { RedriveProcessor } from './dead-letters/redrive.ts';
import { ReceiveProcessor } from './receive/receive-processor.ts';
import { RedirectProcessor } from './send/redirects.ts';
import { SendProcessor } from './send/sends.ts';
import { messagesIn } from '../messages/runs.ts';
import { GiveBackProcessor } from './give-backs.ts';
import { LeaseCheckProcessor } from './leases/lease-checks.ts';
import { TopicProcessor } from './topics/topics.ts';
import { BarrierProcessor } from './placements/barriers.ts';
import { PlacementProcessor } from './placements/placements.ts';
import { TopicUpdateProcessor } from './topics/topic-updates.ts';
import { TransactionProcessor } from './delays-and-transactions/transactions.ts';
import { Stalls } from './leases/stalls.ts';
import { IdleExpiry } from './idle/idle-expiry.ts';
import { OffsetDeletions } from './idle/offset-deletions.ts';
import { ResetProcessor } from './consumer-groups/resets.ts';
import { SharedGroupProcessor } from './mqtt/shared-groups.ts';
import { SessionProcessors } from './sessions/sessions.ts';
import { SearchProcessor } from './readers/search.ts';
import { DoubtfulLeases } from './leases/doubtful-leases.ts';
import { LeaderClocks } from './time/leader-time.ts';
import type { ArchiveCommand } from '../commands/archive.ts';
import type { Processor } from './processor.ts';
import { createContext } from './create-context.ts';
import { RestoreProcessor } from './restore/restores.ts';
import { FilterProblems } from './consumer-groups/filter-problems.ts';
import { RetryPages } from './retries/retry-pages.ts';
import { RetryRequests } from './retries/retry-requests.ts';
import { RetrySettings } from './retries/retry-settings.ts';
import { LagTimes } from './backlogs/lag-times.ts';

/** A type of request that a broker group's leader serves. `run` passes the request to the responsible processor. */
export interface LeaderRequest<Req, Res> extends Routed<Req> {
  readonly name: string;
  /** Serves the request and replies exactly once. For a long-running request, returns a function that cancels it. */
  run(leader: Leader, request: Req, reply: Reply<Res>): (() => void) | void;
  /** Serves several sends exactly as `run` would serve each, but faster. Returns false, without any effect, if they need `run`. */
  runCombined?(leader: Leader, combined: CombinedSends<Req>, reply: ReplyToEach<Res>): boolean;
}

/** The interface through which gateways call a broker group's leader. The simulation and tests wrap or replace this interface. */
export interface BrokerGroupLeader {
  run<Req, Res>(what: LeaderRequest<Req, Res>, request: Req, reply: Reply<Res>): (() => void) | undefined;
  /** Returns false if the caller must pass each send to `run` instead. */
  runCombined?<Req, Res>(
    what: LeaderRequest<Req, Res>,
    combined: CombinedSends<Req>,
    reply: ReplyToEach<Res>,
  ): boolean;
  /** Records that the client is connected, which extends its auto-renewed leases. The call is not replicated. */
  clientAlive(clientId: string): void;
  /** Records that the client has signed off. Its waiting receives end, and its auto-renewed leases expire soon afterwards. */
  clientGone(clientId: string): void;
  /**
   * Reports that these clients may have missed receive responses during a period of `withinMs` that ended `agoMs` ago. The leader
   * stops renewing the leases that it granted to them in that period. Otherwise the leased messages would stay hidden for as long
   * as the clients are connected.
   */
  responsesLost(clientIds: Iterable<string>, withinMs: number, agoMs?: number): void;
}

/**
 * Serves requests for one term of leadership. The leader turns requests into drafts (log entries that have not been proposed
 * yet), and replies when those entries are applied. The caller fetches each draft with `gather`, and must then pass it to
 * `proposed` or `refused`. The caller must also call `applied` after the store has applied a log entry, and `resign` when
 * leadership ends.
 */
export class Leader implements BrokerGroupLeader {
  readonly time: LeaderContext['time'];
  readonly sends: SendProcessor;
  readonly redirects: RedirectProcessor;
  readonly receives: ReceiveProcessor;
  readonly messageReads: MessageReads;
  readonly acks: AckProcessor;
  readonly giveBacks: GiveBackProcessor;
  readonly retries: RetryRequests;
  readonly leaseChecks: LeaseCheckProcessor;
  readonly topics: TopicProcessor;
  readonly topicUpdates: TopicUpdateProcessor;
  readonly placements: PlacementProcessor;
  readonly barriers: BarrierProcessor;
  readonly access: AccessProcessor;
  readonly devices: DeviceProcessor;
  readonly audit: AuditProcessor;
  readonly settingsSync: SettingsSync;
  readonly quotas: LeaderContext['quotas'];
  readonly quotaSettings: QuotaSettingsProcessor;
  readonly prefixQuotas: PrefixQuotaProcessor;
  readonly brokerGroups: BrokerGroupProcessor;
  readonly deadLetters: DeadLetterProcessor;
  readonly consumerGroups: ConsumerGroupProcessor;
  readonly lagTimes: LagTimes;
  readonly offsetDeletions: OffsetDeletions;
  readonly idleExpiry: IdleExpiry;
  readonly pendingDeadLetters: PendingDeadLetters;
  readonly redrives: RedriveProcessor;
  readonly trims: TrimProcessor;
  readonly resets: ResetProcessor;
  readonly search: SearchProcessor;
  readonly recalls: RecallProcessor;
  readonly transactions: TransactionProcessor;
  readonly checks: CheckProcessor;
  readonly migrations: MigrationProcessor;
  readonly deadLetterMigrator: DeadLetterMigrator;
  readonly relocation: LeaderContext['relocation'];
  readonly relocationSource: RelocationSource;
  readonly relocationTarget: RelocationTarget;
  readonly restores: RestoreProcessor;
  readonly remains: RemainsProcessor;
  readonly classic: ClassicProcessors;
  readonly sessions: SessionProcessors;
  readonly sharedGroups: SharedGroupProcessor;
  /** Every processor that has a hook, in the order in which the hooks are called. */
  readonly processors: readonly Processor[];
  /** The processors with a `wake` hook, which is called for every log entry. */
  readonly #wakeable: readonly Processor[];
  readonly #clocks: LeaderClocks;
  readonly #context: LeaderContext;
  readonly #delays: DelayProcessor;
  readonly #doubtfulLeases: DoubtfulLeases;
  readonly #retrySettings: RetrySettings;

  constructor(store: StoreParts, options: LeaderOptions) {
    this.#clocks = new LeaderClocks(options.now, store.state.lastTimestampMs);
    // Where two objects need each other, the earlier one gets a closure. Everything else is passed by value, so that the compiler
    // detects a wrong order.
    const context = createContext(store, options, this.#clocks, {
      processors: () => this.processors,
      onExhausted: (topic, progress, offset) => exhausted.found(topic, progress, offset),
      onGroupChange: (group) => this.classic.clients.groupChanged(group),
      onClosing: (draft, roomBytes) => this.receives.arrivals.join(draft, roomBytes),
      isPolling: (clientId) => this.receives.isPolling(clientId),
    });
    this.#context = context;
    this.time = context.time;
    this.settingsSync = context.settingsSync;
    this.quotas = context.quotas;
    this.relocation = context.relocation;
    const deletedLeases = new LeasesBelowFloor(context);
    this.trims = new TrimProcessor(context, (topic) => deletedLeases.scan(topic));
    this.sends = new SendProcessor(context, (request) => this.redirects.redirectOrRefuse(request));
    this.redirects = new RedirectProcessor(this.sends);
    this.acks = new AckProcessor(context);
    this.leaseChecks = new LeaseCheckProcessor(context);
    this.receives = new ReceiveProcessor(
      context,
      options.soon,
      ({ group, topic }, { handle, record }) => {
        const run = { group, topic, handle, count: messagesIn(record), invisibleMs: 0, isUntouched: true };
        this.giveBacks.giveBack(run, () => undefined);
      },
      (...batch) => unclaimed.finish(...batch),
    );
    this.search = new SearchProcessor(context, options.index);
    this.messageReads = new MessageReads(context, this.search.store);
    this.topics = new TopicProcessor(context, this.sends);
    const processors = { sends: this.sends, acks: this.acks, topics: this.topics, receives: this.receives };
    this.topicUpdates = new TopicUpdateProcessor(context, this.sends);
    this.placements = new PlacementProcessor(context, processors);
    this.barriers = new BarrierProcessor(context, this.receives);
    this.access = new AccessProcessor(context);
    this.devices = new DeviceProcessor(context);
    this.quotaSettings = new QuotaSettingsProcessor(context);
    this.prefixQuotas = this.sends.prefixQuotas;
    this.audit = new AuditProcessor(context);
    this.brokerGroups = new BrokerGroupProcessor(context);
    this.deadLetters = new DeadLetterProcessor(context, processors);
    const unclaimed = new UnclaimedMessages(context, { sends: this.sends, deadLetters: this.deadLetters });
    const stalls = new Stalls(context);
    const retryPages = new RetryPages(context, this.deadLetters);
    this.retries = new RetryRequests(context, retryPages);
    this.#retrySettings = new RetrySettings(context, retryPages);
    this.giveBacks = new GiveBackProcessor(context, this.deadLetters, stalls, this.#retrySettings);
    const exhausted = new ExhaustedLeases(context, this.deadLetters);
    this.lagTimes = new LagTimes(context);
    this.consumerGroups = new ConsumerGroupProcessor(context, {
      ...processors,
      lagTimes: this.lagTimes,
      stalls,
    });
    this.offsetDeletions = new OffsetDeletions(context, this.receives);
    this.idleExpiry = new IdleExpiry(context, { ...processors, offsetDeletions: this.offsetDeletions });
    this.pendingDeadLetters = new PendingDeadLetters(context);
    this.redrives = new RedriveProcessor(context, processors, this.pendingDeadLetters);
    this.resets = new ResetProcessor(context, this.receives);
    this.#delays = new DelayProcessor(context, this.sends);
    this.recalls = new RecallProcessor(this.#delays.pending);
    this.transactions = new TransactionProcessor(context, this.sends);
    const { pending } = this.transactions;
    const expiries = new ExpiryProcessor(context, { pending, topics: this.topics });
    this.checks = new CheckProcessor(context, { pending, expiries });
    const kinds = [this.#delays.pending, pending];
    this.migrations = new MigrationProcessor(context, { ...processors, kinds, delays: this.#delays });
    this.relocationSource = new RelocationSource(context, processors, kinds, this.#delays);
    this.relocationTarget = new RelocationTarget(context, processors);
    this.deadLetterMigrator = new DeadLetterMigrator(context, processors);
    this.restores = new RestoreProcessor(this.sends);
    this.remains = new RemainsProcessor(context, {
      migrations: this.migrations,
      deadLetterMigrator: this.deadLetterMigrator,
      relocationSource: this.relocationSource,
      trims: this.trims,
    });
    this.classic = new ClassicProcessors(context, {
      ...processors,
      checks: this.checks,
      migrations: this.migrations,
    });
    this.sessions = new SessionProcessors(context, this.sends);
    this.sharedGroups = new SharedGroupProcessor(context, {
      receives: this.receives,
      messageReads: this.messageReads,
      consumerGroups: this.consumerGroups,
      clientAlive: (clientId) => this.clientAlive(clientId),
      clientGone: (clientId) => this.clientGone(clientId),
    });
    this.#doubtfulLeases = new DoubtfulLeases(context, options.ledUntilMs);
    this.processors = this.#listProcessors(expiries, deletedLeases);
    this.#wakeable = this.processors.filter((processor) => processor.wake !== undefined);
  }

  /** Returns the value of `processors`, and creates the processors that only have hooks. Must be called after all others exist. */
  #listProcessors(expiries: ExpiryProcessor, deletedLeases: LeasesBelowFloor): Processor[] {
    const context = this.#context;
    const { sends, receives, topics } = this;
    return [
      // The work queue resigns first, so that receives with a lease command in flight get an unknown outcome. The remaining
      // receives have leased nothing, so `receives` can refuse them.
      context.workQueue,
      sends,
      sends.isolation,
      this.prefixQuotas,
      new DropOldest(context, this.trims),
      this.redirects,
      this.#delays,
      this.checks,
      expiries,
      this.idleExpiry,
      context.unreadable,
      receives,
      context.wakeups,
      context.leaseHolders,
      this.messageReads,
      ...this.classic.processors,
      ...this.sessions.processors,
      this.sharedGroups,
      this.barriers,
      this.resets,
      this.#retrySettings,
      deletedLeases,
      new OrphanedTopics(context, { sends, receives, topics }),
      new AutoDelete(context, { sends, receives, topics }),
      new Tombstones(context),
      this.#doubtfulLeases,
      this.search,
      this.lagTimes,
      context.reads,
      this.settingsSync,
      this.time,
    ];
  }

  get crashes(): LeaderContext['crashes'] {
    return this.#context.crashes;
  }
  get throttles(): LeaderContext['throttles'] {
    return this.#context.throttles;
  }
  get changeIds(): LeaderContext['changeIds'] {
    return this.#context.changeIds;
  }
  get hasWork(): boolean {
    return this.#context.workQueue.hasWork;
  }
  /** The total size of the accepted requests whose log entries have not been applied yet. */
  get pendingBytes(): number {
    return this.#context.workQueue.pendingBytes;
  }
  /** The total size of the accepted requests that have not been added to a log entry yet. */
  get waitingBytes(): number {
    return this.#context.workQueue.waitingBytes;
  }
  /** The number of receive requests that wait for messages, and the number of reads that wait for a leadership confirmation. */
  get queued(): { readonly polls: number; readonly reads: number } {
    return { polls: this.receives.waitingCount + this.classic.pulls.size, reads: this.#context.reads.size };
  }

  /** The number of (consumer group, topic) pairs whose clients currently use different filters. */
  get conflicts(): number {
    return this.receives.conflicts.length;
  }

  get filterProblems(): FilterProblems {
    return new FilterProblems(this.#context, this.receives);
  }

  /** The number of open transactions whose check is overdue because no gateway has reached their producers. */
  get overdueChecks(): number {
    return this.checks.overdue;
  }

  /**
   * Builds the next log entry to propose from the waiting requests. `bytesMax` is the entry's approximate size limit. Returns
   * undefined if no request is waiting, or if the previous draft has not been passed to `proposed` or `refused` yet.
   */
  gather(bytesMax: number): BatchDraft | undefined {
    return this.#context.closed ? undefined : this.#context.workQueue.gather(bytesMax);
  }

  proposed(draft: BatchDraft, index: Index): void {
    if (!this.#context.closed) this.#context.workQueue.proposed(draft, index);
  }

  refused(draft: BatchDraft, code: ErrorCode, message: string): void {
    if (!this.#context.closed) this.#context.workQueue.refused(draft, code, message);
  }

  /** Replies to the requests in the log entries up to `index`, which the store has applied, and wakes the waiting consumers. */
  applied(index: Index): void {
    if (this.#context.closed) return;
    this.#context.workQueue.applied(index);
    this.#context.wakeups.fanOut.resume();
    this.#delays.applied();
    const { touched } = this.#context.state;
    const topics = [...touched].filter(({ isInternal }) => !isInternal);
    touched.clear();
    for (const topic of topics) for (const processor of this.#wakeable) processor.wake?.(topic);
  }

  /** Runs the leader's time-based work, such as expiring polls, leases and reads. Called about every 50 ms. */
  tick(): void {
    if (this.#context.closed) return;
    for (const processor of this.processors) processor.tick?.();
  }

  /** Ends the term when leadership is lost. Every open request gets a reply, which for long polls may take several slices. */
  resign(): void {
    if (this.#context.closed) return;
    this.#context.closed = true;
    this.#context.state.onCommand = undefined;
    for (const processor of this.processors) processor.resign?.();
  }

  run<Req, Res>(what: LeaderRequest<Req, Res>, request: Req, reply: Reply<Res>): (() => void) | undefined {
    const { relocation } = this.#context;
    // Administrative requests do not validate the name of an existing topic, so they could otherwise delete the internal one.
    const isInternal = what.route?.topic?.(request) === pageTopic;
    const refusal = isInternal ? noTopic(pageTopic) : relocation.refusal(what, request);
    if (refusal === undefined)
      return (
        what.run(this, request, (outcome) => reply(relocation.guarded(what, request, outcome))) ?? undefined
      );
    reply(refusal);
    return undefined;
  }
  runCombined<Req, Res>(
    what: LeaderRequest<Req, Res>,
    combined: CombinedSends<Req>,
    reply: ReplyToEach<Res>,
  ): boolean {
    const { relocation } = this.#context;
    const [first] = combined.requests;
    if (first === undefined || combined.topic === pageTopic || relocation.refusal(what, first) !== undefined)
      return false;
    const guarded: ReplyToEach<Res> = (index, outcome) =>
      reply(index, relocation.guarded(what, first, outcome));
    return what.runCombined?.(this, combined, guarded) === true;
  }
  /**
   * Moves the delayed and uncommitted messages below a CommitLog position to pages or to the end of the log. Replies with false if some
   * remain below the position. Only retention calls this method.
   */
  storePendingAgain(below: number, reply: (done: boolean) => void): void {
    this.#delays.evacuate(below, (isStored) => {
      if (isStored) this.transactions.pending.storeAgain(below, reply);
      else reply(false);
    });
  }
  /** Commits a new floor in data formats 1 to 6, which deletes the messages below it. Only retention calls this method. */
  advanceLegacyFloor(floor: { readonly index: number; readonly position: number }, reply: Reply<null>): void {
    proposeFloor(this.#context, this.classic.retries, floor, reply);
  }
  /** Like `advanceLegacyFloor`, but replicas keep the readable messages in queue files. Requires data format 7. */
  moveFloor(floor: { readonly index: number; readonly position: number }, reply: Reply<null>): void {
    this.#context.workQueue.submit(fixedWork([{ kind: 'moveFloor', ...floor }], reply));
  }
  /** Writes an entry that changes no state, so that the log can start a new segment with it. */
  beginSegment(reply: Reply<null>): void {
    const work = fixedWork([{ kind: 'beginSegment' }], reply);
    this.#context.workQueue.submit({ since: dataFormats.earlySegmentEnds, ...work });
  }
  /** Only the broker's archiver calls this method. */
  changeArchive(command: ArchiveCommand, reply: Reply<null>): void {
    this.#context.workQueue.submit({ since: dataFormats.archive, ...fixedWork([command], reply) });
  }
  clientAlive(clientId: string): void {
    this.#context.clients.reportedAlive(clientId, this.#context.clock());
  }
  clientGone(clientId: string): void {
    this.#context.clients.gone(clientId, this.#context.clock());
    if (!this.#context.closed) this.receives.clientGone(clientId);
  }
  responsesLost(clientIds: Iterable<string>, withinMs: number, agoMs = 0): void {
    const ids = [...clientIds];
    const toMs = this.#context.clock() - agoMs;
    for (const clientId of ids) this.#context.clients.cutOff(clientId, toMs);
    this.#doubtfulLeases.responsesLost(ids, toMs - withinMs, toMs);
  }
  /** Called when the clock has jumped forward by `byMs`. The skipped time must not count as client inactivity. */
  clockJumped(nowMs: number, byMs: number): void {
    this.#context.clients.clockJumped(nowMs, byMs);
    this.#clocks.jumped(byMs);
  }
}
