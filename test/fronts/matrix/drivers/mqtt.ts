import type { Packet } from 'mqtt-packet';
import { within } from '../../../support/wait.ts';
import { RawClient } from '../../mqtt/raw-client.ts';
import { waitMs, type Driver } from './driver.ts';

const firstErrorCode = 0x80;

export const mqtt: Driver = {
  address: 'mqttAddress',
  authenticates: 'connection',
  hasGlobalClientIds: true,
  webSocket: 'mqtt',
  async connect(t, { address, accessKey, secretKey, clientId, topic }, listener) {
    const client = new RawClient(t, address);
    const { reasonCode } = await client.connect({
      clientId,
      username: accessKey,
      password: Buffer.from(secretKey),
    });
    if (reasonCode !== 0) throw new Error(`CONNACK has the reason code ${reasonCode}`);
    const codes: number[] = [];
    async function read(): Promise<void> {
      for (let packet = await client.read(); packet !== undefined; packet = await client.read()) {
        if (packet.cmd === 'publish') listener.message(Buffer.from(packet.payload), packet.dup);
        else if (packet.cmd === 'puback') codes.push(packet.reasonCode ?? 0);
        else if (packet.cmd === 'suback') codes.push(Number(packet.granted[0]));
      }
      listener.ended();
    }
    async function request(packet: Packet): Promise<void> {
      client.send(packet);
      await within(waitMs, () => codes.length > 0 || client.socket.closed, `a response to ${packet.cmd}`);
      if ((codes.shift() ?? firstErrorCode) >= firstErrorCode)
        throw new Error(`the broker refused the ${packet.cmd}`);
    }
    read().catch(t.log);
    return {
      send: (payload) =>
        request({ cmd: 'publish', topic, payload, qos: 1, messageId: 1, dup: false, retain: false }),
      subscribe(sharing) {
        const filter = sharing === 'shared' ? `$share/workers/${topic}` : topic;
        return request({ cmd: 'subscribe', messageId: 2, subscriptions: [{ topic: filter, qos: 1 }] });
      },
      leave() {
        client.send({ cmd: 'disconnect' });
        return within(waitMs, () => client.socket.closed, 'the connection closes');
      },
    };
  },
};
