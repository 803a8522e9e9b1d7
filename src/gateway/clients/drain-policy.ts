import type { ServingMode } from '../../model/members.ts';

const clientsMax = 100_000;

/**
 * Decides which SDK clients must leave a drained broker. The broker ends each client's `flotilla.v1` stream once, so that the
 * client tries the next broker address that it knows. If the client reconnects here, it has no alternative, so it may stay unless
 * the broker's mode is `closed`. Official RocketMQ clients leave on their own when the broker disappears from their routes.
 */
export class DrainPolicy {
  readonly #mode: () => ServingMode;
  readonly #asked = new Set<string>();

  /**
   * @param mode returns this broker's mode. If no other broker in the broker group can serve clients, it must return `open`,
   * because the clients would have nowhere to go
   */
  constructor(mode: () => ServingMode = () => 'open') {
    this.#mode = mode;
  }

  /** Why all clients must retry their calls on another broker, or undefined if this broker serves them. */
  get closedReason(): string | undefined {
    const mode = this.#mode();
    if (mode === 'retired')
      return "this broker's group has left the cluster; connect to a broker of another group";
    return mode === 'closed'
      ? 'this broker is drained and refuses clients; retry on another broker'
      : undefined;
  }

  /**
   * Whether the client should move to another broker now. In the modes `closed` and `retired`, the result is always true.
   * Otherwise, each client is asked to move only once during a drain.
   */
  shouldLeave(clientId: string): boolean {
    const mode = this.#mode();
    if (mode === 'closed' || mode === 'retired') return true;
    if (mode === 'open') {
      this.#asked.clear();
      return false;
    }
    if (this.#asked.has(clientId) || this.#asked.size >= clientsMax) return false;
    this.#asked.add(clientId);
    return true;
  }
}
