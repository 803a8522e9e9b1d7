import type { Steps } from '../runtime/steps.ts';

/*
 * Snapshots and checkpoints reflect one log index, but are encoded in slices while later entries are applied (S11). They read
 * mutable tables through views. A table announces each change beforehand, and every open view then saves the row's old value.
 */

/** A table's rows as they were when the view was opened. */
export class View<Key, Value> {
  readonly #read: (key: Key) => Value;
  readonly #saved = new Map<Key, { readonly value: Value }>();

  constructor(read: (key: Key) => Value) {
    this.#read = read;
  }

  get(key: Key): Value {
    const saved = this.#saved.get(key);
    return saved === undefined ? this.#read(key) : saved.value;
  }

  /** Returns undefined if the row is unchanged, so that the caller can read it in place until its next `yield`. */
  saved(key: Key): Value | undefined {
    return this.#saved.get(key)?.value;
  }

  save(key: Key): void {
    if (!this.#saved.has(key)) this.#saved.set(key, { value: this.#read(key) });
  }
}

/** The open views of one table. */
export class CopyOnWrite<Key> {
  readonly views = new Set<View<Key, unknown>>();

  /** The table must call this before it adds, changes or removes a row. */
  beforeChange(key: Key): void {
    if (this.views.size > 0) for (const view of this.views) view.save(key);
  }
}

/** The views of one snapshot or checkpoint. All must be opened between the same two log entries. */
export class Capture {
  readonly #closers: (() => void)[] = [];

  /** @param read returns the row's current value, which later changes must not affect */
  view<Key, Value>(table: CopyOnWrite<Key>, read: (key: Key) => Value): View<Key, Value> {
    const view = new View(read);
    table.views.add(view);
    this.#closers.push(() => table.views.delete(view));
    return view;
  }

  /** Runs the steps that read the views, and then closes the views. */
  *closeAfter<T>(steps: Steps<T>): Steps<T> {
    try {
      return yield* steps;
    } finally {
      for (const close of this.#closers) close();
    }
  }
}
