import type { SessionChange, SessionRef } from '../../../model/sessions/requests.ts';
import type { Acknowledgement, Problem, Publish } from '../wire/packets.ts';

/** A PUBLISH that is not stored. It stays in the queue, because acknowledgements must keep the order of the publishes. */
export interface RefusedPublish {
  readonly type: 'refused';
  readonly packet: Publish;
  readonly problem: Problem;
}

export interface Save {
  readonly type: 'save';
  readonly change: Omit<SessionChange, keyof SessionRef>;
  readonly onSaved: ((isStored: boolean) => void) | undefined;
  /** Set if the change was left out of its step because it would exceed a bound. */
  readonly isOversized?: true;
}

/** What a connection submits for a step. The only `Acknowledgement` among them is PUBREL. */
export type Work = Publish | RefusedPublish | Acknowledgement | Save;

/** A connection, as the code that stores its work sees it. */
export interface Submitter {
  readonly ref: SessionRef;
  readonly isPersistent: boolean;
  /** The packet ids of the stored QoS 2 messages that await PUBREL. */
  readonly incoming: ReadonlySet<number> | undefined;
  /** Whether the leader has reported that the connection is no longer current. None of its work can be stored then. */
  readonly isStale: boolean;
  /** Whether a refusal has closed the connection. Its later messages are not stored, so that a retry keeps their order. */
  readonly isHalted: boolean;
  /** Whether the connection must close to report that this PUBLISH was refused. */
  closesOnRefusal(refused: RefusedPublish): boolean;
  /** Called in order for each piece of work, after its step has been committed. */
  complete(work: Work): void;
  halt(problem: Problem): void;
  markStale(): void;
}

export function isClose(work: Work | undefined): work is Save & { change: { close: string } } {
  return work?.type === 'save' && work.change.close !== undefined;
}

/** The memory that a queued piece of work is assumed to need in addition to its payload. */
const overheadBytes = 256;

export function workBytes(work: Work): number {
  if (work.type === 'refused') return workBytes(work.packet);
  if (work.type === 'publish')
    return overheadBytes + work.name.length + work.payload.length + work.properties.length;
  if (work.type !== 'save') return overheadBytes;
  return (work.change.fields ?? []).reduce((sum, field) => sum + (field?.length ?? 0), overheadBytes);
}
