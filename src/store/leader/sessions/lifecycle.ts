import { willBytes, type SessionRow } from '../../codecs/session-rows.ts';
import { commandBytes } from '../commits/transact.ts';
import type { Transaction } from '../commits/transaction.ts';

/** An upper bound on the size of a client event, apart from its client id and a front's explanation. */
export const eventBytes = 768;

/** Returns an upper bound on the log bytes that ending a session needs. A retained will is written twice. */
export function endBytes(row: SessionRow | undefined): number {
  return commandBytes + eventBytes + 5 * Buffer.byteLength(row?.name ?? '') + 2 * willBytes(row?.will);
}

export function isExpired(row: SessionRow, nowMs: number): boolean {
  return row.holder === '' && row.closedMs + row.expiryMs <= nowMs;
}

/**
 * Returns when a will's grace period ends, or 0 if it has none. A new leader grants the full period again, because the client could
 * not reconnect while the broker group had no leader.
 */
export function graceEndMs({ will, willGraceMs = 0, closedMs }: SessionRow, electedMs: number): number {
  return will === undefined || willGraceMs === 0 ? 0 : Math.max(closedMs, electedMs) + willGraceMs;
}

/** Returns when the leader must publish a session's will or delete the session, in ms since 1970. */
export function dueMs(row: SessionRow, electedMs: number): number {
  if (row.holder !== '') return Infinity;
  const delayMs = Math.min(row.expiryMs, row.will?.delayMs ?? Infinity);
  return Math.max(row.closedMs + delayMs, graceEndMs(row, electedMs));
}

/** Disconnects a session. Publishes its will and deletes the session, unless they have a delay. */
export function disconnect(transaction: Transaction, name: string): void {
  transaction.write({ kind: 'closeSession', ...transaction.keyOf(name) });
  settle(transaction, name);
}

/** Publishes the will of a disconnected session if it is due, and deletes the session if it has expired. */
export function settle(transaction: Transaction, name: string): void {
  const row = transaction.session(name);
  if (row === undefined || dueMs(row, transaction.electedMs) > transaction.nowMs) return;
  const key = transaction.keyOf(name);
  const isOver = isExpired(row, transaction.nowMs);
  if (transaction.publishWill(row) === undefined)
    transaction.write({ kind: isOver ? 'deleteSession' : 'dropWill', ...key });
  // The will must wait for disk space, so the expired session must not prevent retention from freeing it.
  else if (isOver && row.position !== undefined)
    transaction.write({ kind: 'changeSession', ...key, position: null });
}
