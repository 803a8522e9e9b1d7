import type { MqttMessage, Qos } from '../../../model/mqtt/message.ts';

/** The packet format: 4 is that of MQTT 3.1 and 3.1.1, and 5 is that of MQTT 5.0. */
export type Version = 4 | 5;

/** What the protocol name and level in a CONNECT declare. */
export interface Protocol {
  readonly version: Version;
  readonly versionName: '3.1' | '3.1.1' | '5.0';
  /** Whether the client is an MQTT 3 bridge, whose subscriptions have the options No Local and Retain As Published. */
  readonly isBridge: boolean;
}

/** The reason codes of MQTT 5. A `Link` translates them for MQTT 3.1.1. */
export const reason = {
  success: 0x00,
  disconnectWithWill: 0x04,
  noSubscriptionExisted: 0x11,
  unspecifiedError: 0x80,
  malformedPacket: 0x81,
  protocolError: 0x82,
  implementationSpecificError: 0x83,
  unsupportedProtocolVersion: 0x84,
  clientIdNotValid: 0x85,
  badUserNameOrPassword: 0x86,
  notAuthorized: 0x87,
  serverUnavailable: 0x88,
  serverBusy: 0x89,
  serverShuttingDown: 0x8b,
  badAuthenticationMethod: 0x8c,
  keepAliveTimeout: 0x8d,
  sessionTakenOver: 0x8e,
  topicFilterInvalid: 0x8f,
  topicNameInvalid: 0x90,
  packetIdNotFound: 0x92,
  topicAliasInvalid: 0x94,
  packetTooLarge: 0x95,
  quotaExceeded: 0x97,
  administrativeAction: 0x98,
  useAnotherServer: 0x9c,
} as const;

/** A reason code, and the text that MQTT 5 clients receive with it if they allow that. */
export interface Problem {
  readonly code: number;
  readonly text: string;
  /** Set if the access rules deny the request, and `mqtt.onDenied` applies to it. */
  readonly isDenial?: boolean;
  /** Set if the same CONNECT may succeed soon or at another broker, and `mqtt.onUnavailable` applies to it. */
  readonly isTransient?: boolean;
  /** Set if the connection closes without a packet, whatever `mqtt.onUnavailable` says. */
  readonly isSilent?: boolean;
}

/** A CONNECT packet. Properties that the client omitted have the defaults of the standard. */
export interface Connect {
  readonly type: 'connect';
  readonly version: Version;
  readonly clientId: string;
  readonly isClean: boolean;
  readonly keepAliveSeconds: number;
  readonly userName: string | undefined;
  readonly password: Buffer | undefined;
  readonly will: (MqttMessage & { readonly delaySeconds: number }) | undefined;
  /** In MQTT 3.1.1, this is 0 for a clean session and 0xffffffff otherwise. */
  readonly sessionExpirySeconds: number;
  readonly receiveMaximum: number;
}

/** A PUBLISH packet whose topic alias has been resolved. Its buffers may share memory with the socket's read buffer. */
export interface Publish extends MqttMessage {
  readonly type: 'publish';
  /** 0 at QoS 0. */
  readonly id: number;
}

export interface Acknowledgement {
  readonly type: 'puback' | 'pubrec' | 'pubrel' | 'pubcomp';
  readonly id: number;
  readonly code: number;
}

export interface SubscriptionRequest {
  readonly filter: string;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  readonly retainHandling: 0 | 1 | 2;
  /** 0 if the subscription has no identifier. */
  readonly identifier: number;
}

export interface Subscribe {
  readonly type: 'subscribe';
  readonly id: number;
  readonly subscriptions: readonly SubscriptionRequest[];
}

export interface Unsubscribe {
  readonly type: 'unsubscribe';
  readonly id: number;
  readonly filters: readonly string[];
}

export interface Disconnect {
  readonly type: 'disconnect';
  readonly code: number;
  readonly sessionExpirySeconds: number | undefined;
}

/** The packets that may follow CONNECT. A `Link` responds to PINGREQ itself. */
export type ClientPacket = Publish | Acknowledgement | Subscribe | Unsubscribe | Disconnect;
