import { Caller } from './caller.ts';
import type { GatewayState } from './gateway-state.ts';
import { HostedConsumer, type ConsumerHost } from './receive/hosted-consumer.ts';
import { DestinationStore } from './sessions/destination-store.ts';
import type { SessionStore } from './sessions/session-store.ts';
import { shareRegistration } from './sessions/shared-consumer.ts';
import { TopicSessions } from './sessions/topic-sessions.ts';

/**
 * The requests that have no user, because they serve many clients at once or outlive a client. The gateway cannot authorize them,
 * so the front must make the checks that docs/internals/adding-a-front.md lists. Any other request belongs in `Caller`.
 */
export class TrustedAccess {
  /** MQTT sessions, messages and retained messages. */
  readonly sessions: SessionStore;
  /** The claims and shared reads of JMS destinations. */
  readonly destinations: DestinationStore;
  readonly #state: GatewayState;
  readonly #topic: string;

  constructor(state: GatewayState, topic: string) {
    this.#state = state;
    this.#topic = topic;
    this.sessions = new TopicSessions(state, topic);
    this.destinations = new DestinationStore(state, topic);
  }

  /** Returns a caller that may also send to the front's topic while `authorizeMessaging` allows it. Clients must not be able to name the topic. */
  allowSends(caller: Caller): Caller {
    return Caller.withPublicTopic(caller, this.#topic);
  }

  /** Returns a new consumer for the MQTT filter `$share/NAME/FILTER`. */
  sharedConsumer(filter: string, host: ConsumerHost, user = ''): HostedConsumer {
    return new HostedConsumer(shareRegistration(this.#state, this.#topic, filter, user), host);
  }
}
