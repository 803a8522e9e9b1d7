import { crc32 } from 'node:zlib';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { StateDescriptor } from './boundary-states.ts';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { decodeFloor, encodeFloor, type LogFloor } from '../format/state-files.ts';

/**
 * The byte offsets of the fields in a seed offer, with which a leader starts a snapshot transfer. `crc` (u32) covers all
 * following bytes. `stateBytes` (u64) and `stateCrc` (u32) are the state snapshot's size and crc32. `floor` is encoded as in the
 * floor file.
 */
const layout = { crc: 0, stateBytes: 4, stateCrc: 12, floor: 16 } as const;

/** Describes the floor and state snapshot that a leader offers to a replica whose log ends below the leader's floor. */
interface SeedOffer {
  readonly floor: LogFloor;
  /** The size and checksum of the snapshot file that contains the replicated state at the floor. */
  readonly state: StateDescriptor;
}

export function encodeSeedOffer({ floor, state }: SeedOffer): Buffer {
  const head = Buffer.alloc(layout.floor);
  writeU64(head, layout.stateBytes, state.bytes);
  head.writeUInt32LE(state.crc, layout.stateCrc);
  const payload = Buffer.concat([head, encodeFloor(floor)]);
  payload.writeUInt32LE(crc32(payload.subarray(layout.stateBytes)), layout.crc);
  return payload;
}

/** @throws FlotillaError INVALID_ARGUMENT if the payload is damaged */
export function decodeSeedOffer(payload: Buffer): SeedOffer {
  const whole =
    payload.length > layout.floor &&
    crc32(payload.subarray(layout.stateBytes)) === payload.readUInt32LE(layout.crc);
  if (!whole) throw new FlotillaError('INVALID_ARGUMENT', 'the seed offer is damaged');
  return {
    floor: decodeFloor(payload.subarray(layout.floor)),
    state: { bytes: readU64(payload, layout.stateBytes), crc: payload.readUInt32LE(layout.stateCrc) },
  };
}
