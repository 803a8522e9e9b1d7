import type { SiblingCall, Siblings } from '../../../gateway/api.ts';

const openedCall: SiblingCall<[key: string, openedAtMs: number], void> = { name: 'consumeStreamOpened' };

/**
 * The open consume streams of this server, by user and resume id. A new stream replaces the client's previous one, in whichever
 * process of the broker that is. The previous stream may be half-open, and would keep leasing messages that the client never receives.
 */
export class ResumableStreams {
  readonly #open = new Map<string, { readonly openedAtMs: number; readonly onReplaced: () => void }>();
  readonly #siblings: Siblings;

  constructor(siblings: Siblings) {
    this.#siblings = siblings;
    siblings.serve(openedCall, (key, openedAtMs) => {
      const stream = this.#open.get(key);
      // A late notice must not end a newer stream.
      if (stream !== undefined && stream.openedAtMs <= openedAtMs) stream.onReplaced();
    });
  }

  /** Returns a function that removes the stream again. */
  add(user: string, resumeId: string, onReplaced: () => void): () => void {
    const key = JSON.stringify([user, resumeId]);
    const stream = { openedAtMs: this.#siblings.machineMs(), onReplaced };
    this.#open.get(key)?.onReplaced();
    this.#open.set(key, stream);
    this.#siblings.tell(openedCall, key, stream.openedAtMs);
    return () => {
      if (this.#open.get(key) === stream) this.#open.delete(key);
    };
  }
}
