import { unreachable } from '../../errors/flotilla-error.ts';
import { expiredOffset, notInQueue } from '../api.ts';
import type { CheckedCommand, PendingCommand, RollbackCommand } from '../commands/pending.ts';
import type { DedupWindow } from '../messages/dedup-window.ts';
import type { OpenTransactions } from './open-transactions.ts';
import type { PendingMessages } from './pending-messages.ts';

interface PendingState {
  readonly delays: PendingMessages;
  readonly transactions: OpenTransactions;
  readonly ids: DedupWindow;
}

export function applyPendingCommand(state: PendingState, command: PendingCommand): void {
  switch (command.kind) {
    case 'recall':
      // Add the id to the dedup window, so that a retry of the recall or of the send is recognized.
      if (endWait(state.delays, command.idHash, 0)) state.ids.push(command.idHash, 0, notInQueue, 0);
      return;
    case 'rollback':
      rollback(state, command);
      return;
    case 'checked':
      checked(state, command);
      return;
    case 'carry': {
      const pending = holderOf(state, command.idHash);
      const slot = pending.find(command.idHash, 0);
      if (slot >= 0) pending.migrate(slot, command.part);
      return;
    }
    case 'carried':
      endWait(holderOf(state, command.idHash), command.idHash, 0);
      return;
    default:
      unreachable(command);
  }
}

function rollback(state: PendingState, { idHash, expired }: RollbackCommand): void {
  // Add the id to the dedup window, so that a retry of the rollback or of the send is recognized.
  if (endWait(state.transactions.messages, idHash, 0))
    state.ids.push(idHash, 0, notInQueue, expired ? expiredOffset : 0);
}

function checked(state: PendingState, { entries, nextMs }: CheckedCommand): void {
  for (const { idHash, checks } of entries) {
    const { messages } = state.transactions;
    const slot = messages.find(idHash, 0);
    const isSame = slot >= 0 && state.transactions.checksAt(slot) === checks;
    if (isSame && !messages.migrating.has(slot)) state.transactions.checked(slot, nextMs);
  }
}

/** Returns the table of delayed messages if it contains this id hash, and the table of transactional messages otherwise. */
function holderOf(state: PendingState, idHash: Buffer): PendingMessages {
  return state.delays.find(idHash, 0) >= 0 ? state.delays : state.transactions.messages;
}

/** Removes the pending message with this id hash, and returns whether there was one. */
export function endWait(pending: PendingMessages, data: Buffer, at: number): boolean {
  const slot = pending.find(data, at);
  if (slot >= 0) pending.remove(slot);
  return slot >= 0;
}
