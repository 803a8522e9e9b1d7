import type { GroupConfig } from '../types.ts';

/** A request to append one entry. `bytes` is the entry's size in the log, which counts towards memory and flow control limits. */
export interface DataProposal {
  readonly entryKind: 'data';
  readonly bytes: number;
  /** Whether to accept the entry even if the disk is almost full. Retention needs such entries to free space (S16). @default false */
  readonly essential?: boolean;
  readonly payload: unknown;
}

export interface ConfigProposal {
  readonly entryKind: 'config';
  readonly bytes: number;
  readonly payload: unknown;
  readonly config: GroupConfig;
}

export type Proposal = DataProposal | ConfigProposal;
