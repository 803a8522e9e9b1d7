import type {
  ConfigRefusal,
  Index,
  NodeId,
  ProposalRefusal,
  SoftState,
  Term,
  TransferResult,
} from '../core/types.ts';

/** The outcome of a proposed configuration change. */
export type ChangeOutcome =
  | { readonly kind: 'committed'; readonly index: Index }
  /** The leader refused the change, which guarantees that the configuration was not appended to the log. */
  | { readonly kind: 'refused'; readonly reason: ProposalRefusal | ConfigRefusal }
  /** The leader appended the entry and then lost leadership. The next leader may commit or remove the entry. */
  | { readonly kind: 'unknown'; readonly index: Index };

interface PendingConfig {
  readonly index: Index;
  readonly term: Term;
  resolve(outcome: ChangeOutcome): void;
}

/**
 * Tracks the callers that wait for a Raft configuration change or a leadership transfer. At most one configuration change is
 * pending at a time (R54).
 */
export class PendingChanges {
  #config: PendingConfig | undefined;
  readonly #transfers = new Map<NodeId, ((result: TransferResult) => void)[]>();

  config(index: Index, term: Term): Promise<ChangeOutcome> {
    return new Promise((resolve) => {
      this.#config = { index, term, resolve };
    });
  }

  transfer(target: NodeId): Promise<TransferResult> {
    return new Promise((resolve) => {
      const waiting = this.#transfers.get(target) ?? [];
      waiting.push(resolve);
      this.#transfers.set(target, waiting);
    });
  }

  /**
   * If this node has lost leadership, resolves the pending configuration change with an unknown outcome. The caller must call
   * this method before `committed`, so that another leader's entry at the same index is not mistaken for the pending change
   * (I12).
   */
  softChanged({ role, term }: SoftState): void {
    const config = this.#config;
    if (config !== undefined && (role !== 'leader' || term !== config.term)) this.#giveUp(config);
  }

  committed(index: Index): void {
    const config = this.#config;
    if (config === undefined || index < config.index) return;
    this.#config = undefined;
    config.resolve({ kind: 'committed', index: config.index });
  }

  transferred(result: TransferResult): void {
    const waiting = this.#transfers.get(result.target) ?? [];
    this.#transfers.delete(result.target);
    for (const resolve of waiting) resolve(result);
  }

  failAll(): void {
    if (this.#config !== undefined) this.#giveUp(this.#config);
    for (const target of this.#transfers.keys()) this.transferred({ target, ok: false, reason: 'deposed' });
  }

  #giveUp(config: PendingConfig): void {
    this.#config = undefined;
    config.resolve({ kind: 'unknown', index: config.index });
  }
}
