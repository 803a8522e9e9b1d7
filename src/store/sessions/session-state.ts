import { Writer, type Reader } from '../../bytes/bytes.ts';
import { notInQueue } from '../api.ts';
import type { ArchiveTable } from '../archive/archive-table.ts';
import type { DedupWindow } from '../messages/dedup-window.ts';
import { pinsTopic, type SessionCommand } from '../commands/sessions.ts';
import type { RetainedTable } from './retained-table.ts';
import type { EncodedRows } from '../row-table.ts';
import type { SessionTable } from './session-table.ts';

type Rows = EncodedRows & { readonly size: number };

/** The parts of the replicated state that session commands change. */
export interface SessionState {
  readonly sessions: SessionTable;
  readonly retained: RetainedTable;
  /** Session commands do not change the next tables, but they are stored with theirs. */
  readonly owners: Rows;
  readonly devices: Rows;
  readonly relocations: Rows & { readonly transfers: Rows };
  readonly archive: ArchiveTable;
  readonly ids: DedupWindow;
}

export function applySessionCommand(state: SessionState, command: SessionCommand, nowMs: number): void {
  if (command.kind === 'rememberKey') state.ids.push(command.key, 0, notInQueue, 0);
  else if (command.kind === 'markSessions') state.sessions.applyMark(command);
  else if (command.kind === 'retain' || command.kind === 'dropRetained') state.retained.apply(command);
  else state.sessions.apply(command, nowMs);
  if (pinsTopic(command)) state.sessions.pin(command.topic);
}

/** Returns the tables in the order of the state image, each with the prefix of its keys in the checkpoint. */
export function rowTables(
  { sessions, retained, owners, devices, relocations, archive }: SessionState,
  withSweeps = true,
): readonly (readonly [string, EncodedRows])[] {
  const sweeps = [
    ['o', sessions.saved.sweeps],
    ['v', sessions.saved],
    ['q', owners],
    ['e', devices],
    ['m', relocations],
    ['i', relocations.transfers],
    ['y', archive.historyRows],
    ['z', archive.queueRows],
  ] as const;
  return [
    ['s', sessions],
    ['h', sessions.marks],
    ['r', retained],
    ['n', sessions.pinned],
    ...(withSweeps ? sweeps : []),
  ];
}

/** Whether the state has rows that only data format 7 can store. */
export function hasSweeps({
  sessions: { saved },
  owners,
  devices,
  relocations,
  archive,
}: SessionState): boolean {
  return [saved, saved.sweeps, owners, devices, relocations, relocations.transfers, archive.historyRows].some(
    ({ size }) => size > 0,
  );
}

/** Makes the next checkpoint write every row. */
export function markAllRowsDirty(state: SessionState): void {
  for (const [, { encoded, dirty }] of rowTables(state)) for (const slot of encoded.keys()) dirty.add(slot);
}

/**
 * Returns the section of a state image that holds the tables, or no parts if they have nothing to store. The encoded rows are
 * immutable, so the parts refer to them. Copying full tables would block the event loop for longer than a heartbeat.
 */
export function encodeSessionImage(state: SessionState): readonly Buffer[] {
  const { sessions } = state;
  if (sessions.lastEpoch === 0 && sessions.pinned.size === 0 && !hasSweeps(state)) return [];
  const prefixes: Buffer[] = [];
  const parts = [varint(sessions.lastEpoch)];
  for (const [, { encoded }] of rowTables(state, hasSweeps(state))) {
    for (const row of encoded)
      if (row !== undefined) parts.push((prefixes[row.length] ??= varint(row.length)), row);
    parts.push(varint(0));
  }
  return parts;
}

function varint(value: number): Buffer {
  return new Writer({ capacity: 8 }).varint(value).finish();
}

export function decodeSessionImage(reader: Reader, state: SessionState, withSweeps: boolean): void {
  state.sessions.lastEpoch = reader.varint();
  for (const [, table] of rowTables(state, withSweeps))
    for (let row = reader.bytes(); row.length > 0; row = reader.bytes()) table.restore(row);
}
