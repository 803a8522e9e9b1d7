import { Reader, Writer } from '../../bytes/bytes.ts';
import { recordKind, recordPrefix } from '../../commitlog/format/layout.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { readArchiveCommand, writeArchiveCommand, type ArchiveCommand } from './archive.ts';
import { readAuditCommand, writeAuditCommand, type AuditCommand } from './audit.ts';
import { readChangeIdCommand, writeChangeId, type ChangeIdCommand } from './change-ids.ts';
import { readClassicCommand, writeClassicCommand, type ClassicCommand } from './classic.ts';
import { readClientEvent, writeClientEvent, type ClientEventCommand } from './client-events.ts';
import { readClockCommand, writeClockCommand, type ClockCommand } from './clock.ts';
import { readFloorCommand, writeFloorCommand, type FloorCommand } from './floor.ts';
import { readLeasingCommand, writeLeasingCommand, type LeasingCommand } from './leases.ts';
import { readOffsetsCommand, writeOffsetsCommand, type OffsetsCommand } from './offsets.ts';
import { readPendingCommand, writePendingCommand, type PendingCommand } from './pending.ts';
import { readBeginHistory, writeBeginHistory, type BeginHistoryCommand } from './recovery.ts';
import { readRelocationCommand, writeRelocationCommand, type RelocationCommand } from './relocations.ts';
import { readSessionCommand, writeSessionCommand, type SessionCommand } from './sessions.ts';
import { readSettingsCommand, writeSettingsCommand, type SettingsCommand } from './settings.ts';
import { readSweepCommand, writeSweepCommand, type SweepCommand } from './sweeps.ts';
import { readTopicCommand, writeTopicCommand, type TopicCommand } from './topics.ts';
import { readOwnerCommand, writeOwner, type OwnerCommand } from './owners.ts';
import { readRestoreCommand, writeRestoreCommand, type RestoreCommand } from './restores.ts';
import { readPageCommand, writePageCommand, type PageCommand } from './delay-pages.ts';

/** The commands of each subject. The file with the subject's name defines and encodes them. */
export interface Commands {
  readonly topics: TopicCommand;
  readonly leases: LeasingCommand;
  readonly floor: FloorCommand;
  readonly settings: SettingsCommand;
  readonly offsets: OffsetsCommand;
  readonly owners: OwnerCommand;
  readonly relocations: RelocationCommand;
  readonly restores: RestoreCommand;
  readonly pending: PendingCommand;
  readonly delayPages: PageCommand;
  readonly classic: ClassicCommand;
  readonly clientEvents: ClientEventCommand;
  readonly clock: ClockCommand;
  readonly audit: AuditCommand;
  readonly changeIds: ChangeIdCommand;
  readonly sessions: SessionCommand;
  readonly sweeps: SweepCommand;
  readonly archive: ArchiveCommand;
  readonly recovery: BeginHistoryCommand;
}
type Subject = keyof Commands;
export type Command = Commands[Subject];
type Kind = Command['kind'];

/** Makes the compiler check that every kind is listed, and with the right subject. */
type KindTable = {
  readonly [S in Subject as Commands[S]['kind']]: { readonly code: number; readonly subject: S };
};

/** Every kind of command. The log stores the codes, so a code must never change or be reused. */
export const commandKinds: KindTable = {
  createTopic: { code: 0, subject: 'topics' },
  deleteTopic: { code: 1, subject: 'topics' },
  lease: { code: 2, subject: 'leases' },
  ack: { code: 3, subject: 'leases' },
  changeInvisible: { code: 4, subject: 'leases' },
  advanceFloor: { code: 5, subject: 'floor' },
  changeAccess: { code: 6, subject: 'settings' },
  leaseFifo: { code: 7, subject: 'leases' },
  recall: { code: 8, subject: 'pending' },
  rollback: { code: 9, subject: 'pending' },
  checked: { code: 10, subject: 'pending' },
  changeGroup: { code: 11, subject: 'settings' },
  updateTopic: { code: 12, subject: 'topics' },
  doubtLeases: { code: 13, subject: 'leases' },
  placeTopic: { code: 14, subject: 'topics' },
  noteBrokerGroup: { code: 15, subject: 'settings' },
  takeQueues: { code: 16, subject: 'topics' },
  openGates: { code: 17, subject: 'topics' },
  carry: { code: 18, subject: 'pending' },
  carried: { code: 19, subject: 'pending' },
  advanceCooldown: { code: 20, subject: 'topics' },
  setOffset: { code: 21, subject: 'classic' },
  lock: { code: 22, subject: 'classic' },
  reopen: { code: 23, subject: 'classic' },
  beginQueue: { code: 24, subject: 'topics' },
  audit: { code: 25, subject: 'audit' },
  openSession: { code: 26, subject: 'sessions' },
  changeSession: { code: 27, subject: 'sessions' },
  closeSession: { code: 28, subject: 'sessions' },
  dropWill: { code: 29, subject: 'sessions' },
  deleteSession: { code: 30, subject: 'sessions' },
  markSessions: { code: 31, subject: 'sessions' },
  retain: { code: 32, subject: 'sessions' },
  dropRetained: { code: 33, subject: 'sessions' },
  rememberKey: { code: 34, subject: 'sessions' },
  trimTopic: { code: 35, subject: 'floor' },
  moveFloor: { code: 36, subject: 'floor' },
  forgetTopic: { code: 37, subject: 'floor' },
  deleteOffsets: { code: 38, subject: 'offsets' },
  recordIdleTime: { code: 39, subject: 'offsets' },
  markImplicitGroup: { code: 42, subject: 'floor' },
  beginSegment: { code: 43, subject: 'floor' },
  sweepSessions: { code: 44, subject: 'sweeps' },
  rewindSweep: { code: 45, subject: 'sweeps' },
  saveMessage: { code: 46, subject: 'sweeps' },
  dropSaved: { code: 47, subject: 'sweeps' },
  beginHistory: { code: 52, subject: 'recovery' },
  correctClock: { code: 54, subject: 'clock' },
  setOwner: { code: 56, subject: 'owners' },
  changeDevices: { code: 60, subject: 'settings' },
  clientEvent: { code: 64, subject: 'clientEvents' },
  bindTopic: { code: 77, subject: 'relocations' },
  freezeTopic: { code: 78, subject: 'relocations' },
  leaveTopic: { code: 79, subject: 'relocations' },
  endRelocation: { code: 80, subject: 'relocations' },
  prepareTopic: { code: 81, subject: 'relocations' },
  clearStaged: { code: 82, subject: 'relocations' },
  stageState: { code: 83, subject: 'relocations' },
  activateTopics: { code: 84, subject: 'relocations' },
  ackRanges: { code: 85, subject: 'leases' },
  setArchive: { code: 86, subject: 'archive' },
  markArchived: { code: 87, subject: 'archive' },
  rearchive: { code: 95, subject: 'archive' },
  recordRestore: { code: 100, subject: 'restores' },
  finishOffsets: { code: 101, subject: 'restores' },
  forgetFinished: { code: 102, subject: 'restores' },
  restoreRetained: { code: 103, subject: 'restores' },
  unbindTopic: { code: 110, subject: 'relocations' },
  prepareQueues: { code: 111, subject: 'relocations' },
  discardQueues: { code: 112, subject: 'relocations' },
  redirectBarriers: { code: 113, subject: 'relocations' },
  addAddressUses: { code: 120, subject: 'floor' },
  setFilters: { code: 130, subject: 'offsets' },
  recoverSkipped: { code: 131, subject: 'offsets' },
  setWillGrace: { code: 140, subject: 'sessions' },
  recordCrash: { code: 150, subject: 'leases' },
  parkLeases: { code: 151, subject: 'leases' },
  clearParked: { code: 152, subject: 'leases' },
  hastenRetries: { code: 158, subject: 'leases' },
  pageOut: { code: 170, subject: 'delayPages' },
  pageIn: { code: 171, subject: 'delayPages' },
  recallPaged: { code: 172, subject: 'delayPages' },
  dropPaged: { code: 173, subject: 'delayPages' },
  recordChange: { code: 180, subject: 'changeIds' },
  leavePart: { code: 185, subject: 'relocations' },
  beginCopies: { code: 186, subject: 'relocations' },
  recordDeparted: { code: 187, subject: 'relocations' },
  countExpiredFilter: { code: 200, subject: 'offsets' },
  removeExpiredFilter: { code: 201, subject: 'offsets' },
  deferRange: { code: 203, subject: 'offsets' },
  resumeRange: { code: 204, subject: 'offsets' },
  changePrefixQuota: { code: 210, subject: 'settings' },
};
const kindsByCode = new Map(
  Object.keys(commandKinds)
    .filter((name): name is Kind => name in commandKinds)
    .map((kind) => [commandKinds[kind].code, kind]),
);

interface Codec<C extends Command> {
  write(writer: Writer, command: C): void;
  read(kind: C['kind'], reader: Reader): C;
}

const codecs: { readonly [S in Subject]: Codec<Commands[S]> } = {
  topics: { write: writeTopicCommand, read: readTopicCommand },
  leases: { write: writeLeasingCommand, read: readLeasingCommand },
  floor: { write: writeFloorCommand, read: readFloorCommand },
  settings: { write: writeSettingsCommand, read: readSettingsCommand },
  offsets: { write: writeOffsetsCommand, read: readOffsetsCommand },
  owners: { write: writeOwner, read: readOwnerCommand },
  relocations: { write: writeRelocationCommand, read: readRelocationCommand },
  restores: { write: writeRestoreCommand, read: readRestoreCommand },
  pending: { write: writePendingCommand, read: readPendingCommand },
  delayPages: { write: writePageCommand, read: readPageCommand },
  classic: { write: writeClassicCommand, read: readClassicCommand },
  clientEvents: { write: writeClientEvent, read: readClientEvent },
  clock: { write: writeClockCommand, read: readClockCommand },
  audit: { write: writeAuditCommand, read: readAuditCommand },
  changeIds: { write: writeChangeId, read: readChangeIdCommand },
  sessions: { write: writeSessionCommand, read: readSessionCommand },
  sweeps: { write: writeSweepCommand, read: readSweepCommand },
  archive: { write: writeArchiveCommand, read: readArchiveCommand },
  recovery: { write: writeBeginHistory, read: readBeginHistory },
};

function codecOf<S extends Subject>(subject: S): Codec<Commands[S]> {
  return codecs[subject];
}

export function hasSubject<S extends Subject>(
  command: Command,
  ...subjects: readonly S[]
): command is Commands[S] {
  return subjects.some((subject) => commandKinds[command.kind].subject === subject);
}

/** The encoding version of command records. */
const commandVersion = 1;
/** The byte offset of a command's fields in its record. */
const bodyStart = 7;

/** Encodes a whole command record (docs/internals/file-formats.md, "Commands"). */
export function encodeCommand(command: Command): Buffer {
  const writer = new Writer({ capacity: 128 });
  const { code, subject } = commandKinds[command.kind];
  writer.u32(0).u8(recordKind.command).u8(commandVersion).u8(code);
  codecOf(subject).write(writer, command);
  writer.patchU32(recordPrefix.bytes, writer.length);
  return writer.finish();
}

/**
 * Decodes the command record that starts at `at`. Throws on an unknown version or kind, because replicas would diverge if one of
 * them skipped a command.
 */
export function decodeCommand(data: Buffer, at: number): Command {
  const bytes = data.readUInt32LE(at + recordPrefix.bytes);
  const version = data.readUInt8(at + 5);
  assert(version === commandVersion, `unknown command version ${version}`);
  const kind = kindsByCode.get(data.readUInt8(at + 6));
  assert(kind !== undefined, `unknown command kind ${data.readUInt8(at + 6)}`);
  const reader = new Reader(data, at + bodyStart, at + bytes);
  return codecOf(commandKinds[kind].subject).read(kind, reader);
}

/** Returns the subject of a command record without decoding its fields, or undefined if its kind is unknown. */
export function subjectOf(record: Buffer, at = 0): Subject | undefined {
  const kind = kindsByCode.get(record.readUInt8(at + 6));
  return kind === undefined ? undefined : commandKinds[kind].subject;
}
