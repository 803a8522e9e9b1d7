import { BehaviorSubject, type Observable } from 'rxjs';
import { keep } from '../../bytes/slabs.ts';
import { RaftCore } from '../core/core.ts';
import { leaseGuardMs } from '../core/leader/read-index.ts';
import { epochOf, type RecoveryRefusal } from '../core/membership/recovery.ts';
import type {
  DiskFullLevel,
  GroupConfig,
  Index,
  Input,
  Message,
  Millis,
  NodeId,
  Output,
  SoftState,
  TransferResult,
} from '../core/types.ts';
import { toIndex, toMillis } from '../core/types.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { Applier } from './applier.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { claimWithApplied } from './lost-applied.ts';
import type { BrokerEvent, RaftNodeDeps, RaftNodeOptions } from './node-setup.ts';
import { configProposal, dataProposal, releaseReceived } from './payloads.ts';
import { PeerSender } from './peer-sender.ts';
import { PendingChanges, type ChangeOutcome } from './pending-changes.ts';
import { PendingReads, type ReadReply } from './pending-reads.ts';
import type { BatchDraft } from './raft-log.ts';
import { ServedFetches } from './served-fetches.ts';
import { StallWatchdog } from './stall-watchdog.ts';
import { canTruncate, performStorage, type StorageDeps } from './storage-effects.ts';
import { SuspendWatch } from './suspend-watch.ts';
import { Ticker } from './ticker.ts';
import type { FetchRequest } from './transport/transport.ts';
import { withBatches, withFloor } from './transport/wire.ts';

/**
 * While an earlier batch is uncommitted, the leader proposes another batch only if at least this many bytes are waiting. A
 * smaller batch is delayed until the earlier one commits, because a Raft round costs about the same at any size. If all batches
 * are committed, no minimum applies.
 */
const secondBatchBytesMin = 64 << 10;

/**
 * Runs the Raft core and performs the disk writes and network sends that the core requests. Every event goes into one input
 * queue, the mailbox. The node works in turns that never block. Each turn passes the queued events to the core, proposes any
 * waiting data, and executes the effects that `RaftCore.drain` returns.
 */
export class RaftNode implements AsyncDisposable {
  readonly #options: RaftNodeOptions;
  readonly #deps: RaftNodeDeps;
  readonly #core: RaftCore;
  readonly #applier: Applier;
  readonly #senders = new Map<NodeId, PeerSender>();
  readonly #reads = new PendingReads();
  readonly #changes = new PendingChanges();
  readonly #soft: BehaviorSubject<SoftState>;
  readonly #storage: StorageDeps;
  #mailbox: Input[] = [];
  #turnScheduled = false;
  readonly #suspendWatch: SuspendWatch;
  readonly #watchdog: StallWatchdog;
  #ticker: Ticker | undefined;
  #stopped = false;
  #droppedFrames = 0;
  #leaderCommit = 0;
  #completedSyncs = 0;
  /** The Raft configuration that was last passed to the transport. It is kept to detect changes. */
  #followed: GroupConfig | undefined;
  readonly #served: ServedFetches;

  constructor(options: RaftNodeOptions, deps: RaftNodeDeps, appliedIndex: Index) {
    this.#options = options;
    this.#deps = deps;
    const { log } = deps;
    this.#served = new ServedFetches(deps.serveFetch);
    // Use the applied index as the initial commit index, because applied entries are committed. Cap it at the end of the log,
    // because a damaged log may have lost applied entries.
    const applied = toIndex(Math.min(appliedIndex, log.restored.last));
    log.setCommit(applied);
    this.#core = new RaftCore(
      options,
      { ...log.restored, applied, faulty: claimWithApplied(log.restored, appliedIndex, log.restored) },
      {
        random: deps.random,
        log,
        commitRule: deps.commitRule,
        counterFormat: dataFormats.diskCounters,
        canTruncate: (...at) => canTruncate(log, ...at),
      },
    );
    this.#applier = new Applier(deps, appliedIndex, {
      onApplied: (index) => {
        this.#push({ kind: 'applied', index });
        this.#reads.applied(index);
      },
      onFailed: (error) => this.#fatal(error),
    });
    this.#storage = { ...deps, applier: this.#applier, self: options.id };
    const { leaseReads, electionTimeoutMs } = options;
    this.#suspendWatch = new SuspendWatch(deps.clock, leaseReads ? leaseGuardMs / 2 : electionTimeoutMs / 2);
    this.#watchdog = new StallWatchdog(electionTimeoutMs, { ...deps, status: () => this.#core.status() });
    const { role, term, leader, removed } = this.#core.status();
    this.#soft = new BehaviorSubject<SoftState>({ role, term, leader, removed });
    log.onWritten = (seq) => this.#push({ kind: 'written', seq });
    log.onFailed = (error) => this.#storageFailed(error);
  }

  get options(): RaftNodeOptions {
    return this.#options;
  }
  get soft$(): Observable<SoftState> {
    return this.#soft.asObservable();
  }
  get soft(): SoftState {
    return this.#soft.value;
  }
  get applied(): Index {
    return this.#applier.applied;
  }
  /** The latest commit index that the leader announced. This replica may not have all of those entries yet. */
  get leaderCommit(): number {
    return this.#leaderCommit;
  }
  /** The number of Raft messages from peers that were dropped because they were invalid or the input queue was full. */
  get droppedFrames(): number {
    return this.#droppedFrames;
  }
  /** The followers that respond to this leader but acknowledge no entries, each with the duration of the stall in ms (R63). */
  get stalledFollowers(): ReadonlyMap<NodeId, number> {
    return this.#watchdog.stalls;
  }
  /** The newest data format that the broker group may use. */
  get format(): number {
    return this.config.format ?? dataFormats.first;
  }
  /** The active configuration. The getter returns the same object until the configuration changes. */
  get config(): GroupConfig {
    return this.#core.config;
  }
  get diskFull(): DiskFullLevel {
    return this.#core.diskFull;
  }
  /** Returns this node's current Raft status, such as its role, log indexes and peer progress, for display to operators. */
  status(): ReturnType<RaftCore['status']> {
    return this.#core.status();
  }

  start(): void {
    this.#deps.transport.start({
      message: (message, frame) => this.#received(message, frame),
      unreachable: (peer) => this.#push({ kind: 'unreachable', peer }),
      gone: (peer) => this.#push({ kind: 'peerGone', peer }),
      fetch: (_from, request) => this.#serveFetch(request),
    });
    this.#followConfig();
    this.#ticker = new Ticker(this.#deps.clock, this.#options.tickMs, () => this.#tick());
    this.#push({ kind: 'tick' });
  }

  /** Makes the node check soon whether the state machine has new data to propose. */
  wake(): void {
    this.#schedule();
  }

  /**
   * Calls `reply` once a heartbeat round or the leader's lease confirms that this node leads, and all entries committed before
   * this call are applied. Reading the state is then linearizable (R43). `reply` receives undefined if leadership could not be
   * confirmed.
   */
  readIndex(reply: ReadReply): void {
    if (this.#stopped) return reply(undefined);
    // Check for a machine suspension now instead of at the next tick. The monotonic clock stops during a suspension, so an
    // expired lease could still look valid (R17).
    if (this.#options.leaseReads && this.#suspendWatch.checkNow()) this.#push({ kind: 'paused' });
    this.#push({ kind: 'readIndex', token: this.#reads.open(reply) });
  }

  /** Transfers leadership to `target`. Resolves with the outcome within about an election timeout, or later on slow disks. */
  async transferTo(target: NodeId): Promise<TransferResult> {
    if (this.#stopped) return { target, ok: false, reason: 'notLeader' };
    const result = this.#changes.transfer(target);
    this.#push({ kind: 'transfer', target });
    return result;
  }

  /** Passes an event that the broker detected, such as a full disk or a completed seed download, to the Raft core. */
  notify(event: BrokerEvent): void {
    if (event.kind !== 'recovered') return this.#push(event);
    const faulty = claimWithApplied(event.log, this.applied, this.#deps.log.restored);
    this.#push({ ...event, log: { ...event.log, faulty } });
  }

  /** Installs the prepared state snapshot as of the committed entry `index`, and continues with the next entry. */
  skipTo(index: Index): void {
    this.#deps.state.install(index);
    this.#applier.skipTo(index);
  }

  /** Proposes a configuration. Resolves when it is committed or refused, or when this node stops leading. */
  async changeConfig(config: GroupConfig): Promise<ChangeOutcome> {
    if (this.#stopped) return { kind: 'refused', reason: 'notLeader' };
    const draft = this.#deps.log.configDraft(config, this.#deps.clock.wallMs());
    const result = this.#core.propose(configProposal(config, draft), this.#now());
    if (!result.ok) return { kind: 'refused', reason: result.reason };
    this.#schedule();
    return this.#changes.config(result.index, result.term);
  }

  /**
   * Makes this node the only voter after a majority of the members is lost. The node appends `first` and then `steps`
   * without a quorum, and then elects itself (R61). Returns the reason if the node refuses.
   */
  recover(steps: readonly GroupConfig[], first: BatchDraft, skippedEpochs = 0): RecoveryRefusal | undefined {
    const { log, clock } = this.#deps;
    const proposals = steps.map((config) => configProposal(config, log.configDraft(config, clock.wallMs())));
    this.#schedule();
    return this.#core.recover([dataProposal(first), ...proposals], this.#now(), skippedEpochs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#stopped && this.#ticker !== undefined) this.#saveDeferred();
    this.#stopped = true;
    this.#ticker?.[Symbol.dispose]();
    this.#reads.failAll();
    this.#changes.failAll();
    for (const sender of this.#senders.values()) sender.close();
    await this.#applier.close();
    this.#soft.complete();
  }

  #saveDeferred(): void {
    this.#core.step({ kind: 'stopping' }, this.#now());
    this.#deps.log.useFormat(this.format);
    for (const op of this.#core.drain().storage) performStorage(op, this.#storage);
  }

  #now(): Millis {
    return toMillis(Math.floor(this.#deps.clock.monotonicMs()));
  }

  #push(input: Input): void {
    if (this.#stopped) return;
    this.#mailbox.push(input);
    this.#schedule();
  }

  /** Queues a message from a peer, or drops it if the input queue is full. Raft tolerates message loss, because senders retry. */
  #received(message: Message, frame: Buffer): void {
    if (this.#mailbox.length >= this.#options.mailboxMax) {
      this.#droppedFrames++;
      return;
    }
    try {
      if (message.kind === 'installFloor') {
        const floor = this.#deps.log.parseFloor(keep(frame));
        return this.#push({ kind: 'message', message: withFloor(message, floor, frame) });
      }
      if (message.kind !== 'append') return this.#push({ kind: 'message', message });
      if (epochOf(message.term) >= epochOf(this.soft.term))
        this.#leaderCommit = Math.max(this.#leaderCommit, message.leaderCommit);
      const batches = frame.length === 0 ? [] : this.#deps.log.parse(frame);
      this.#push({ kind: 'message', message: withBatches(message, batches) });
    } catch {
      // The frame is damaged or refers to an outdated floor. The leader resends it like any lost message.
      this.#droppedFrames++;
    }
  }

  async #serveFetch(request: FetchRequest): Promise<Buffer> {
    if (this.#stopped) throw new FlotillaError('CLOSED', 'the raft node is closed');
    return this.#served.serve(request);
  }

  #schedule(): void {
    if (this.#turnScheduled || this.#stopped) return;
    this.#turnScheduled = true;
    this.#deps.clock.soon(() => {
      this.#turnScheduled = false;
      this.#run();
    });
  }

  /**
   * Queues a timer tick and processes the input queue synchronously. Most ticks cause no work, so deferring the processing would
   * cost more than the processing itself.
   */
  #tick(): void {
    if (this.#stopped) return;
    if (this.#suspendWatch.check()) this.#mailbox.push({ kind: 'paused' });
    const { completedSyncs } = this.#deps.log;
    if (completedSyncs !== this.#completedSyncs) this.#mailbox.push({ kind: 'synced' });
    this.#completedSyncs = completedSyncs;
    this.#mailbox.push({ kind: 'tick' });
    this.#run();
    this.#watchdog.tick(this.#now());
  }

  #run(): void {
    if (this.#stopped) return;
    try {
      this.#turn();
    } catch (error) {
      this.#fatal(toError(error));
    }
  }

  #turn(): void {
    const now = this.#now();
    const inputs = this.#mailbox;
    this.#mailbox = [];
    for (const input of inputs) this.#core.step(input, now);
    const { applied } = this.#applier;
    this.#perform(this.#core.drain());
    for (const input of inputs) releaseReceived(input);
    while (this.#gather(now, applied)) this.#perform(this.#core.drain());
    this.#ticker?.electionIn(this.#core.electionDeadline - now);
  }

  /**
   * Proposes the state machine's waiting data as one batch, and returns whether it proposed anything. Data accumulates while
   * earlier batches wait for their quorum, which results in group commit (S5).
   *
   * `before` is the applied index at the start of this turn (one pass over the input queue). If the turn applied any entries, a
   * small batch is delayed until the next turn. Applying entries can make the broker lease messages to consumers, and the delay
   * lets those leases join the batch, which saves a Raft round.
   */
  #gather(now: Millis, before: Index): boolean {
    if (this.#soft.value.role !== 'leader') return false;
    const { state } = this.#deps;
    const { uncommitted } = this.#core;
    if (uncommitted >= this.#options.uncommittedBatchesMax) return false;
    const mayWait = uncommitted > 0 || this.applied > before;
    if (mayWait && state.waitingBytes < secondBatchBytesMin) return false;
    const draft = state.gather(this.#options.batchBytesMax);
    if (draft === undefined) return false;
    const result = this.#core.propose(dataProposal(draft), now);
    if (result.ok) state.proposed(draft, result.index);
    else state.refused(draft, result.reason);
    return true;
  }

  #perform(output: Output): void {
    this.#deps.log.useFormat(this.format);
    for (const op of output.storage) performStorage(op, this.#storage);
    this.#followConfig();
    if (output.soft !== undefined) this.#softChanged(output.soft);
    for (const message of output.messages) this.#send(message);
    if (output.commit !== undefined) {
      this.#leaderCommit = Math.max(this.#leaderCommit, output.commit);
      this.#deps.log.setCommit(output.commit);
      // After log damage, the state can be ahead of the commit index, and the applier then has no progress to report.
      if (output.commit <= this.applied) this.#push({ kind: 'applied', index: output.commit });
      this.#applier.applyTo(output.commit);
      this.#changes.committed(output.commit);
    }
    if (output.seed !== undefined) this.#deps.onSeed(output.seed.order);
    for (const read of output.reads) this.#reads.resolve(read, this.#applier.applied);
    if (output.soft !== undefined) {
      this.#soft.next(output.soft);
      this.#deps.state.softChanged(output.soft);
    }
    for (const result of output.transfers) this.#changes.transferred(result);
  }

  #softChanged(soft: SoftState): void {
    this.#changes.softChanged(soft);
    // The log of a new epoch may never reach the commit index of the previous one.
    if (epochOf(soft.term) > epochOf(this.soft.term)) this.#leaderCommit = 0;
  }

  /** Passes a changed configuration to the transport, which opens links to new members and closes the links to removed members. */
  #followConfig(): void {
    const { config } = this.#core;
    if (config === this.#followed) return;
    this.#followed = config;
    this.#deps.transport.setMembers(config.members, config.format);
    for (const [id, sender] of this.#senders) {
      if (config.members.some((member) => member.id === id)) continue;
      sender.close();
      this.#senders.delete(id);
    }
  }

  #send(message: Message): void {
    if (message.kind === 'installFloor') {
      return this.#deps.transport.send({ ...message, payload: this.#deps.log.floorPayload() }, []);
    }
    if (message.kind !== 'append') return this.#deps.transport.send(message, []);
    let sender = this.#senders.get(message.to);
    if (sender === undefined) {
      sender = new PeerSender(this.#deps.log, this.#deps.transport, {
        currentTerm: () => this.#soft.value.term,
        onDamaged: () => this.#push({ kind: 'unreachable', peer: message.to }),
        onFailed: (error) => this.#fatal(error),
      });
      this.#senders.set(message.to, sender);
    }
    sender.send(message);
  }

  #storageFailed(error: Error): void {
    if (this.#stopped) return;
    this.#core.step({ kind: 'storageFailed' }, this.#now());
    this.#fatal(
      new FlotillaError('STORAGE_FAILED', `cannot write to the log: ${error.message}`, { cause: error }),
    );
  }

  #fatal(error: Error): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#ticker?.[Symbol.dispose]();
    this.#reads.failAll();
    this.#changes.failAll();
    this.#deps.onFatal(error);
  }
}
