import type { MemberMode } from '../../model/members.ts';
import { Siblings, type SiblingCall } from '../siblings.ts';

const clientsMax = 100_000;

const askedCall: SiblingCall<[clientIds: readonly string[]], void> = { name: 'askedToLeave' };

/**
 * Decides which SDK clients must leave a drained broker. The broker ends each client's `flotilla.v1` stream once, so that the
 * client tries the next broker address that it knows. If the client reconnects here, it has no alternative, so it may stay unless
 * the broker's mode is `closed`. Official RocketMQ clients leave on their own when the broker disappears from their routes.
 */
export class DrainPolicy {
  readonly #mode: () => MemberMode;
  readonly #asked = new Set<string>();
  readonly #siblings: Siblings;
  /** The asked clients that the broker's other processes do not know yet. A client may reconnect to any of them. */
  readonly #unshared: string[] = [];

  /**
   * @param mode returns this broker's mode. If no other broker in the broker group can serve clients, it must return `open`,
   * because the clients would have nowhere to go
   */
  constructor(mode: () => MemberMode = () => 'open', siblings = new Siblings()) {
    this.#mode = mode;
    this.#siblings = siblings;
    siblings.serve(askedCall, (clientIds) => {
      for (const clientId of clientIds) if (this.#asked.size < clientsMax) this.#asked.add(clientId);
    });
  }

  /** Whether this broker is in the mode `closed`, in which all clients must retry their calls on another broker. */
  get isClosed(): boolean {
    return this.#mode() === 'closed';
  }

  /**
   * Whether the client should move to another broker now. In the mode `closed`, the result is always true. Otherwise, each client
   * is asked to move only once during a drain.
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
    if (this.#unshared.push(clientId) === 1)
      queueMicrotask(() => this.#siblings.tell(askedCall, this.#unshared.splice(0)));
    return true;
  }
}
