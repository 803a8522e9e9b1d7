import type { Qos, StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { SocketSecurity } from '../../../net/socket-security.ts';
import type {
  Acknowledgement,
  ClientPacket,
  Connect,
  Problem,
  Protocol,
  Subscribe,
  Unsubscribe,
  Version,
} from './packets.ts';

export interface Acceptance {
  readonly isSessionPresent: boolean;
  /** Set if the server chose the client id. */
  readonly assignedClientId: string | undefined;
  /** Set if the server shortened the requested expiry. */
  readonly sessionExpirySeconds: number | undefined;
  /** The longest keep-alive interval of an MQTT 5 client. MQTT 3 cannot announce one. @default no limit */
  readonly maxKeepAliveSeconds?: number | undefined;
}

/** How one client receives a message. */
export interface DeliveryOptions {
  readonly qos: Qos;
  /** 0 at QoS 0. */
  readonly id: number;
  readonly isDuplicate: boolean;
  readonly retain: boolean;
  readonly subscriptionIds: readonly number[];
  /** The time from which the message's remaining expiry interval counts. @default the message's store time */
  readonly sentMs?: number;
}

/**
 * One client's connection over TCP, TLS or WebSocket, as a stream of well-formed packets. It enforces the packet limits and the
 * keep-alive interval, hides the differences between protocol versions, and writes to the socket once per turn of the event loop.
 * After it has closed, its methods do nothing.
 */
export interface Link {
  readonly version: Version;
  readonly versionName: Protocol['versionName'];
  readonly remoteAddress: string;
  readonly security?: SocketSecurity | undefined;
  readonly transport: 'tcp' | 'tls' | 'ws' | 'wss';
  /** Whether the client has too many unread bytes, or waits for memory. The listener's `onDrain` follows when that ends. */
  readonly isFull: boolean;
  /** Returns whether a payload fits the memory budget. If not, the link is full until memory is reserved for it. */
  admit(payload: Buffer): boolean;
  /** Whether a DISCONNECT with reason code 0 is among the packets that wait for `resume`. */
  readonly hasPendingDisconnect: boolean;
  /** Sends a successful CONNACK, and starts to pass on the packets that followed CONNECT. */
  accept(acceptance: Acceptance): void;
  /** Returns false, and sends nothing, if the packet would exceed the client's Maximum Packet Size. */
  publish(message: StoredMqttMessage, options: DeliveryOptions): boolean;
  /** MQTT 3.1.1 cannot report a problem in these packets, so a problem with a PUBLISH closes the connection instead. */
  acknowledge(type: Acknowledgement['type'], id: number, problem?: Problem): void;
  /** Each result is the granted QoS, the reason code of an UNSUBACK, or a problem. */
  respond(type: 'suback' | 'unsuback', id: number, results: readonly (number | Problem)[]): void;
  /**
   * Consumes the next packet if it is a SUBSCRIBE or UNSUBSCRIBE that has fully arrived. Only `onPacket` may call this, because a
   * malformed packet throws an error that the link must catch.
   */
  takeSubscriptionChange(): Subscribe | Unsubscribe | undefined;
  /** Stops passing on packets, which also suspends the keep-alive check. The link still responds to PINGREQ. */
  pause(): void;
  resume(): void;
  /** Reports the problem in a CONNACK, or after `accept` in a DISCONNECT, and closes the connection. */
  close(problem?: Problem): void;
}

export interface LinkListener {
  onPacket(packet: ClientPacket): void;
  onDrain(): void;
  /**
   * Called exactly once, and never from within a call to the link. The link closes itself after a DISCONNECT.
   * If the client closed the connection, the packets that it had sent are passed on first, even if that has
   * to wait for `accept` or `resume`.
   * @param problem why the server closed the connection, if it did
   */
  onClose(problem: Problem | undefined): void;
}

/** Called when a connection has sent a well-formed CONNECT. It must not call `accept` or `close` before it returns. */
export type OnConnect = (link: Link, connect: Connect) => LinkListener;

/** Called when a connection is refused before it has sent a well-formed CONNECT. */
export type OnInvalidConnect = (remoteAddress: string, problem: Problem) => void;

export interface LinkOptions {
  readonly onInvalid?: OnInvalidConnect;
  /** Called when a client that has sent only its CONNECT leaves before the CONNACK. The link then closes at once. */
  readonly onAbandoned?: () => void;
  /** Whether a CONNACK reports a transient problem. MQTT.js stops reconnecting after any CONNACK that refuses it. @default false */
  readonly reportsTransient?: boolean;
}
