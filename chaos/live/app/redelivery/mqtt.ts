import { SessionSubscriber } from '../../../../src/fronts/mqtt/delivery/session-subscriber.ts';
import type { Match, Window } from '../../../../src/fronts/mqtt/delivery/window.ts';
import { defaultMqttTopic } from '../../../../src/model/mqtt/inspection.ts';
import type { StoredMqttMessage } from '../../../../src/model/mqtt/message.ts';
import { getOrInsert } from '../../../history/get-or-insert.ts';
import type { Redelivery } from './journal.ts';
import type { KillRequests } from './kill-requests.ts';
import { isExempt } from './scope.ts';

/** What one client has received at QoS 1 from this broker. */
interface Received {
  /** The highest offset. */
  offset: number;
  /** The number of new messages since the last PUBACK. */
  uncounted: number;
}

/**
 * Follows each QoS 1 delivery with a copy, as a publisher's retry would. The copy has its own packet id, because MQTT 5 forbids
 * retransmissions within a connection. QoS 0 and QoS 2 allow no duplicates.
 */
export function duplicateQos1(record: (redelivery: Redelivery) => void, kills: KillRequests): void {
  const { prototype } = SessionSubscriber;
  const advance = Reflect.get(prototype, 'advance');
  const patched = new WeakSet<Window>();
  const clients = new Map<string, Received>();
  // A subscriber advances before its first delivery.
  prototype.advance = function (this: SessionSubscriber): void {
    const { clientId, isPersistent } = this.recipient;
    if (!patched.has(this.window) && !isExempt(clientId)) {
      patched.add(this.window);
      const received = getOrInsert(clients, clientId, () => ({ offset: -1, uncounted: 0 }));
      duplicateIn(this.window, ({ name, offset }) => {
        record({ topic: defaultMqttTopic, id: `${name} at offset ${offset}` });
        if (offset > received.offset) received.uncounted += 1;
        received.offset = Math.max(offset, received.offset);
      });
      // After a kill, only a persistent session gets its unacknowledged messages again.
      if (isPersistent) withholdPubacks(this, received, kills);
    }
    advance.call(this);
  };
}

function withholdPubacks(subscriber: SessionSubscriber, received: Received, kills: KillRequests): void {
  const { window, recipient } = subscriber;
  const [acknowledge, close] = [subscriber.acknowledge.bind(subscriber), window.close.bind(window)];
  let isClosed = false;
  window.close = () => {
    isClosed = true;
    close();
  };
  subscriber.acknowledge = (packet) => {
    if (packet.type !== 'puback') return acknowledge(packet);
    const withheld = kills.withhold(recipient.clientId, received.uncounted);
    received.uncounted = 0;
    if (withheld === undefined) return acknowledge(packet);
    // A client of the test command survives the kill.
    return void withheld.then(() => (isClosed ? undefined : acknowledge(packet)));
  };
}

/** @param onDuplicate is called for each message that gets a copy */
function duplicateIn(window: Window, onDuplicate: (message: StoredMqttMessage) => void): void {
  const [send, resend, flush] = [
    window.send.bind(window),
    window.resend.bind(window),
    window.flush.bind(window),
  ];
  /** The copies that wait for the client's Receive Maximum. */
  const copies: { readonly message: StoredMqttMessage; readonly match: Match }[] = [];
  const sendCopies = (): void => {
    for (let copy = copies[0]; copy !== undefined && window.hasRoom(1); copy = copies[0]) {
      copies.shift();
      // With a callback as its origin, the copy is not stored in the session.
      send(copy.message, copy.match, () => undefined);
    }
  };
  const duplicate = (message: StoredMqttMessage, { qos, retain, subscriptionIds }: Match): void => {
    if (qos === 1) {
      copies.push({ message, match: { qos, retain, subscriptionIds } });
      onDuplicate(message);
    }
    sendCopies();
  };
  window.send = (message, match, origin) => {
    send(message, match, origin);
    duplicate(message, match);
  };
  window.resend = (restored, message, match) => {
    resend(restored, message, match);
    duplicate(message, { ...match, qos: restored.qos });
  };
  window.flush = () => {
    flush();
    sendCopies();
  };
}
