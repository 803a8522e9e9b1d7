import type { PackPlace } from '../../commitlog/read/pack-reads.ts';
import type { QueueUnits } from '../sources.ts';

/** What a scan will read next: the entries from `i` on in each of its queues, up to its remaining messages and bytes. */
export interface ReadAhead {
  readonly cursors: readonly { readonly units: QueueUnits; readonly i: number }[];
  readonly messages: number;
  readonly bytes: number;
}

/** Returns the packs of at least `bytesMin` that a scan in log order is about to read, including the one that reaches its limit. */
export function packsAhead({ cursors, messages, bytes }: ReadAhead, bytesMin: number): PackPlace[] {
  const packs = cursors.flatMap(({ units, i }) => units.packsFrom?.(i, bytesMin) ?? []);
  const wanted: PackPlace[] = [];
  const room = { messages, bytes };
  for (const pack of packs.sort((a, b) => a.position - b.position)) {
    if (room.messages <= 0 || room.bytes <= 0) break;
    wanted.push(pack);
    room.messages -= pack.messages;
    room.bytes -= pack.bytes;
  }
  return wanted;
}
