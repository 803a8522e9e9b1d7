import { paths, type DataDir } from '../format/paths.ts';
import { floorSlots, replaceSlots, writeBothSlots } from '../format/slots.ts';
import { decodeFloor, encodeFloorState } from '../format/state-files.ts';

/** Stores an encoded floor durably. Both slots get it, because the previous floor points to segments that will be deleted. */
export function writeFloor({ disk, dir }: DataDir, floor: Buffer, replacing: boolean): void {
  writeBothSlots(
    disk,
    paths.floor(dir),
    floorSlots,
    encodeFloorState({ floor: decodeFloor(floor), replacing }),
  );
}

/** Replaces a damaged floor file. */
export function replaceFloor({ disk, dir }: DataDir, floor: Buffer): void {
  const payload = encodeFloorState({ floor: decodeFloor(floor), replacing: false });
  replaceSlots(disk, paths.floor(dir), floorSlots, { seq: 1, payload });
}
