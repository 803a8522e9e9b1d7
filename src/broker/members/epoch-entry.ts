import { filter, type Subscription } from 'rxjs';
import type { LogSink } from '../../commitlog/log-sink.ts';
import type { QueueFiles } from '../../commitlog/queue-files/queue-files.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import { truncateQueueFiles } from '../storage/queue-repair/truncate.ts';
import { decodeVerdict, encodeQuery, verdictBytes, type ChainedLog } from './epoch-verdict.ts';
import { anyError, Tasks, type TaskDeps } from '../../runtime/tasks.ts';

const retryMs = 200;

interface EnteringReplica {
  readonly log: ChainedLog;
  readonly node: Pick<RaftNode, 'soft' | 'soft$' | 'status' | 'notify' | 'options'>;
  readonly transport: Pick<Transport, 'fetch'>;
  readonly queueFiles: QueueFiles;
  readonly store: { readonly state: { readonly topics: Parameters<typeof truncateQueueFiles>[1] } };
}

interface EpochEntryDeps extends TaskDeps {
  readonly logger: LogSink;
}

/**
 * Lets a member keep its data when its broker group was recovered on another broker (R65). While the member is outdated, it asks
 * the new leader whether the new log continues its own. If so, the member enters the leader's epoch.
 */
export class EpochEntry implements AsyncDisposable {
  readonly #replica: EnteringReplica;
  readonly #deps: EpochEntryDeps;
  readonly #tasks: Tasks;
  readonly #subscription: Subscription;
  #isStarted = false;
  /** The term of the last leader that found the logs to have diverged. */
  #refusedTerm = 0;

  constructor(replica: EnteringReplica, deps: EpochEntryDeps) {
    this.#replica = replica;
    this.#deps = deps;
    this.#tasks = new Tasks(deps);
    this.#subscription = replica.node.soft$.pipe(filter(({ removed }) => removed)).subscribe(() => {
      if (this.#isStarted) return;
      this.#isStarted = true;
      const name = "the comparison with the new leader's log";
      this.#tasks.loop({ name, retries: anyError, retryMs, run: () => this.#run() });
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#subscription.unsubscribe();
    await this.#tasks[Symbol.asyncDispose]();
  }

  async #run(): Promise<number | undefined> {
    this.#isStarted = this.#replica.node.soft.removed;
    if (!this.#isStarted) return undefined;
    await this.#ask();
    return retryMs;
  }

  async #ask(): Promise<void> {
    const { log, node, transport, queueFiles, store } = this.#replica;
    const { logger } = this.#deps;
    const { laterLeader: leader, commit, last, lastTerm, faulty } = node.status();
    if (leader === undefined || leader.term === this.#refusedTerm || faulty) return;
    const { term } = leader;
    const query = await encodeQuery(log, { term, commit, last, lastTerm, diskId: node.options.diskId });
    const request = { kind: 'epoch', query, bytes: verdictBytes } as const;
    const verdict = decodeVerdict(query, await transport.fetch(leader.id, request, this.#tasks.signal));
    const facts = { leader: leader.id, term, commit, last };
    if (verdict === 'diverged') {
      this.#refusedTerm = term;
      logger.warn(
        facts,
        'the new leader cannot continue the local log; stop this broker and run `flotilla broker rejoin`',
      );
    }
    if (verdict !== 'enter') return;
    // A queue file from a peer may hold messages of the lost history, whose offsets the new leader assigns again.
    await truncateQueueFiles(queueFiles, store.state.topics);
    logger.info(facts, 'the broker group was recovered on another broker, which continues the local log');
    node.notify({ kind: 'epochConfirmed', term, commit, last });
  }
}
