import { previousChainAt } from '../../commitlog/format/batch.ts';
import type { LogFloor } from '../../commitlog/format/state-files.ts';
import { batchHeader } from '../../commitlog/format/layout.ts';
import type { CoreStatus } from '../../raft/core/status.ts';
import { toIndex, type Member } from '../../raft/core/types.ts';
import type { RaftLog } from '../../raft/driver/raft-log.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import { anyError, Tasks, type FailureHandler, type TaskDeps } from '../../runtime/tasks.ts';

const checkMs = 500;

interface SuccessorCheckDeps extends TaskDeps {
  readonly log: Pick<RaftLog, 'read'> & { readonly floor: Pick<LogFloor, 'index' | 'end' | 'chain'> };
  readonly node: Pick<RaftNode, 'status' | 'notify'>;
  readonly transport: Pick<Transport, 'diskOf' | 'fetch'>;
}

/**
 * Checks whether a member's unexpected disk id comes from a legitimate disk replacement. This broker may have missed the
 * replacement if it was offline or lost the end of its log. Without the check, this broker would ignore that member (R0), even if
 * the member is now the leader.
 *
 * This broker fetches the header of one log entry from the member and compares it with the local copy. The entry is no older than
 * this broker's latest Raft configuration, which lists the expected disk ids. A header contains a hash of all earlier entries, so
 * the headers match only if both logs have the same history. For example, they differ if a majority of the brokers lost their
 * disks and bootstrapped a new broker group.
 */
export class SuccessorCheck implements AsyncDisposable {
  readonly #deps: SuccessorCheckDeps;
  readonly #tasks: Tasks;
  readonly #onFailure: FailureHandler;

  constructor(deps: SuccessorCheckDeps) {
    this.#deps = deps;
    this.#tasks = new Tasks(deps);
    const name = 'the check of a replaced disk';
    // A fetch is expected to fail while the member lacks the entry, so the failure is not logged.
    this.#onFailure = this.#tasks.failureHandler({ name, retries: anyError, onRetry: () => undefined });
    this.#tasks.every(checkMs, { name, run: () => this.#check() });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks[Symbol.asyncDispose]();
  }

  #check(): Promise<void> | void {
    const status = this.#deps.node.status();
    // A leader cannot have missed a disk replacement, so it needs no check.
    if (status.role === 'leader') return;
    const strangers = status.config.members.filter((member) => this.#hasOtherDisk(member));
    if (strangers.length === 0) return;
    return this.#askAll(strangers, status);
  }

  #hasOtherDisk({ id, diskId }: Member): boolean {
    const seen = this.#deps.transport.diskOf(id);
    return diskId !== undefined && seen !== undefined && seen !== diskId;
  }

  async #askAll(strangers: readonly Member[], status: CoreStatus): Promise<void> {
    const { node, transport } = this.#deps;
    for (const { id: peer } of strangers) {
      const diskId = transport.diskOf(peer);
      // If the fetch fails, the next check retries it.
      const holds = await this.#holdsOurLog(peer, status).catch(this.#onFailure);
      if (holds === true && diskId !== undefined)
        node.notify({ kind: 'diskSucceeded', peer, diskId, configIndex: status.configIndex });
    }
  }

  async #holdsOurLog(peer: Member['id'], { configIndex, commit, floor }: CoreStatus): Promise<boolean> {
    const { log } = this.#deps;
    if (floor > 0 && Math.max(configIndex, commit) <= floor) {
      // After a seed, the log has no committed entry to compare. The peer's next entry contains the hash of the floor instead.
      const { index, end, chain } = log.floor;
      return index === floor && previousChainAt(await this.#headerAt(peer, end)).equals(chain);
    }
    const index = toIndex(Math.max(configIndex, commit, floor + 1));
    const [entry] = await log.read(index, index, 1);
    if (entry === undefined) return false;
    const theirs = await this.#headerAt(peer, entry.offset);
    return theirs.equals(entry.data.subarray(0, batchHeader.bytes));
  }

  #headerAt(peer: Member['id'], position: number): Promise<Buffer> {
    const request = { kind: 'log', position, bytes: batchHeader.bytes } as const;
    return this.#deps.transport.fetch(peer, request, this.#tasks.signal);
  }
}
