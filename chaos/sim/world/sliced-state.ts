import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Clock } from '../../../src/runtime/clock.ts';
import type { Pace } from '../../../src/runtime/steps.ts';
import { StateFile } from '../../../src/store/checkpoint/checkpoint.ts';
import type { StateDb } from '../../../src/store/checkpoint/state-db.ts';
import { encodeImage } from '../../../src/store/checkpoint/state-image.ts';
import { noQueues } from '../../../src/store/replay/no-queues.ts';
import { ReplicatedState } from '../../../src/store/state.ts';
import type { Store } from '../../../src/store/store.ts';

const pauseMs = 15;

function imageOf(state: ReplicatedState): Buffer {
  return Buffer.concat(encodeImage(state));
}

/**
 * Makes one process encode its snapshots and checkpoints in tiny slices, and compares each with the state that was encoded in one
 * turn at the same log index (S11).
 */
export class SlicedState {
  readonly #clock: Clock;
  readonly #onEffect: (effect: string) => void;
  /** The images by log index, of the captures during which the state has changed. */
  readonly #expected = new Map<number, Buffer>();
  #store: Store | undefined;

  constructor(clock: Clock, onEffect: (effect: string) => void) {
    this.#clock = clock;
    this.#onEffect = onEffect;
  }

  /** The store calls this at each capture. The slices grow, so that a large state does not take long. */
  createPace(): Pace {
    const state = this.#store?.state;
    const captured = state && { state, index: state.appliedIndex, image: imageOf(state) };
    let [steps, sliceEnd] = [0, 1];
    return {
      get isDue() {
        return (steps += 1) >= sliceEnd;
      },
      pause: async () => {
        sliceEnd *= 4;
        await new Promise<void>((resolve) => this.#clock.after(pauseMs, resolve));
        if (captured !== undefined && captured.state.appliedIndex > captured.index)
          this.#expected.set(captured.index, captured.image);
      },
    };
  }

  watchSnapshots(store: Store): void {
    this.#store = store;
    const { boundaries } = store;
    const save = boundaries.save.bind(boundaries);
    boundaries.save = (base, encoding) => {
      const [index, expected] = [store.appliedIndex, imageOf(store.state)];
      const checked = Promise.resolve(encoding).then((parts) => {
        if (store.appliedIndex > index) this.#onEffect('entry applied during a snapshot');
        assert(expected.equals(Buffer.concat(parts)), `S11 the snapshot differs from the state at ${index}`);
        return parts;
      });
      save(base, checked);
    };
  }

  watchCheckpoints(db: StateDb): StateDb {
    const write = db.write.bind(db);
    db.write = async (writes) => {
      await write(writes);
      if (this.#expected.size > 0) await this.#compareCheckpoint(db);
    };
    return db;
  }

  async #compareCheckpoint(db: StateDb): Promise<void> {
    if (this.#store === undefined) return;
    const loaded = new ReplicatedState(noQueues, this.#store.limits.dedupWindow);
    const file = await StateFile.open('', async () => db);
    await file
      .load(loaded)
      .catch((error: unknown) => assert(false, `S11 the checkpoint cannot be loaded: ${String(error)}`));
    const index = loaded.appliedIndex;
    const expected = this.#expected.get(index);
    for (const older of this.#expected.keys()) if (older <= index) this.#expected.delete(older);
    if (expected === undefined) return;
    this.#onEffect('entry applied during a checkpoint');
    assert(expected.equals(imageOf(loaded)), `S11 the checkpoint differs from the state at ${index}`);
  }
}
