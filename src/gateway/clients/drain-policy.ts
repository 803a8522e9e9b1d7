import type { MemberMode } from '../../model/members.ts';

const clientsMax = 100_000;

/**
 * Decides which SDK clients must leave a drained broker. The broker ends each client's `flotilla.v1` stream once, so that the
 * client moves to its next address. A client that reconnects evidently has no other address, so it may stay unless the broker's
 * mode is `closed`. Official RocketMQ clients need no such push, because they leave when the broker disappears from their routes.
 */
export class DrainPolicy {
  readonly #mode: () => MemberMode;
  readonly #asked = new Set<string>();

  /**
   * @param mode returns this broker's mode. It must return `open` while no other broker of the broker group is available to
   * clients
   */
  constructor(mode: () => MemberMode = () => 'open') {
    this.#mode = mode;
  }

  /** Whether this broker is in the mode `closed`, in which all clients must retry their calls on another broker. */
  get isClosed(): boolean {
    return this.#mode() === 'closed';
  }

  /**
   * Whether the client should move to another broker now. Unless the broker is closed, this method returns true only once per
   * client and drain.
   */
  shouldLeave(clientId: string): boolean {
    const mode = this.#mode();
    if (mode === 'closed') return true;
    if (mode === 'open') {
      this.#asked.clear();
      return false;
    }
    if (this.#asked.has(clientId) || this.#asked.size >= clientsMax) return false;
    this.#asked.add(clientId);
    return true;
  }
}
