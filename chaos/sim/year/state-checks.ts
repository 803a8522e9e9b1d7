import { assert } from '../../../src/errors/flotilla-error.ts';
import { encodeImage } from '../../../src/store/checkpoint/state-image.ts';
import type { SimNode } from '../world/node.ts';

/** Replicas that applied the same entries have the same state, whether they replayed, loaded a checkpoint or were seeded (S11). */
export function compareStates(nodes: readonly SimNode[]): void {
  const images = new Map<number, Buffer>();
  for (const { id, replica, platter, dataDir } of nodes) {
    // No fault of a year damages stored bytes, and a rebuild would hide a checkpoint that cannot be loaded.
    const isRebuilt = platter.names.directories.has(`${dataDir}/quarantine/state`);
    assert(!isRebuilt, `${id} could not load its own checkpoint (S11)`);
    if (replica === undefined) continue;
    const { state } = replica.store;
    const image = Buffer.concat(encodeImage(state));
    const other = images.get(state.appliedIndex) ?? image;
    assert(image.equals(other), `${id} has a different state at entry ${state.appliedIndex} (S11)`);
    images.set(state.appliedIndex, image);
  }
}
