import { pin, unpin } from '../../bytes/slabs.ts';
import type { ConfigProposal, DataProposal } from '../core/log/proposals.ts';
import type { GroupConfig, Input } from '../core/types.ts';
import type { BatchDraft, BatchInfo } from './raft-log.ts';

/** Pins the batches that a follower received from the leader. The Raft core passes them on to the log without reading them. */
export class ReceivedBatches {
  readonly batches: readonly BatchInfo[];
  constructor(batches: readonly BatchInfo[]) {
    this.batches = batches;
    for (const { data } of batches) pin(data);
  }
}

/** Unpins the batches of a received append. The log must already have taken those that the core accepted. */
export function releaseReceived(input: Input): void {
  if (input.kind !== 'message' || input.message.kind !== 'append') return;
  const { payload } = input.message;
  if (payload instanceof ReceivedBatches) for (const { data } of payload.batches) unpin(data);
}

/** Wraps the records of an entry that the leader proposes. The Raft core passes them on to the log without reading them. */
export class OwnDraft {
  readonly draft: BatchDraft;
  constructor(draft: BatchDraft) {
    this.draft = draft;
  }
}

export function configProposal(config: GroupConfig, draft: BatchDraft): ConfigProposal {
  return { entryKind: 'config', bytes: draft.bytes, payload: new OwnDraft(draft), config };
}

export function dataProposal(draft: BatchDraft): DataProposal {
  return {
    entryKind: 'data',
    bytes: draft.bytes,
    essential: draft.essential ?? false,
    payload: new OwnDraft(draft),
  };
}
