// The connections of the producers that have a window.
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { generate, parser } from 'mqtt-packet';
import { descriptors } from '../../src/fronts/amqp/codec/descriptors.ts';
import * as encode from '../../src/fronts/amqp/codec/encode.ts';
import { splitAddress } from '../../src/net/address.ts';
import { amqpAddressOf } from '../amqp/cluster.ts';
import { attach } from '../amqp/links.ts';
import { frame, openLink } from '../amqp/wire.ts';
import { mqttAddressOf } from '../mqtt/cluster.ts';
import { done, type Producer } from './client.ts';
import type { Channel, ChannelListener } from './windowed-client.ts';

/** It is short, so that a broker that takes its own pause in reading for a silent client closes the connection during a run. */
const keepAliveSeconds = 5;

/** MQTT 3.1.1 at QoS 1. A connection has enough packet ids for 65,535 messages. */
export function mqttChannel({ broker, topic, body }: Producer, listener: ChannelListener): Channel {
  const socket = connect({ ...splitAddress(mqttAddressOf(broker)), noDelay: true });
  const packets = parser().on('packet', (packet) => {
    if (packet.cmd === 'connack' && packet.returnCode === 0) listener.onReady();
    else if (packet.cmd === 'puback') listener.onSettled((packet.messageId ?? 0) - 1, done);
  });
  const pings = setInterval(() => socket.write(generate({ cmd: 'pingreq' })), keepAliveSeconds * 1000);
  socket.on('data', (chunk: Buffer) => packets.parse(chunk)).once('close', () => clearInterval(pings));
  socket.write(generate({ cmd: 'connect', clientId: randomUUID(), keepalive: keepAliveSeconds }));
  const publish = { cmd: 'publish', topic, payload: body, qos: 1, dup: false, retain: false } as const;
  return {
    socket,
    write(sequence) {
      socket.write(generate({ ...publish, messageId: sequence + 1 }));
      return true;
    },
  };
}

/** Sends durable messages to a queue, within the link's credit and the session's window. */
export function amqpChannel({ broker, topic, body }: Producer, listener: ChannelListener): Channel {
  const sections = [
    encode.composite(descriptors.header, [encode.boolean(true)]),
    encode.described(descriptors.data, encode.binary(body)),
  ];
  let [linkLimit, sessionLimit] = [0, 0];
  const socket = openLink(amqpAddressOf(broker), attach({ address: `/queue/${topic}` }, 'sender'), {
    onFrame(performative) {
      const uint = (field: number): number => performative.uint(field) ?? 0;
      if (performative.code === descriptors.flow) {
        sessionLimit = uint(0) + uint(1);
        if (performative.uint(4) === undefined) return;
        linkLimit = uint(5) + uint(6);
        listener.onReady();
      } else if (performative.code === descriptors.disposition) {
        const outcome = performative.described(4)?.code === descriptors.accepted ? done : 'rejected';
        for (let id = uint(1); id <= (performative.uint(2) ?? uint(1)); id++) listener.onSettled(id, outcome);
      }
    },
    onRead: () => undefined,
    onError: () => undefined,
  });
  return {
    socket,
    write(sequence) {
      if (sequence >= Math.min(linkLimit, sessionLimit)) return false;
      const tag = encode.binary(Buffer.from(String(sequence)));
      const fields = [encode.uint(0), encode.uint(sequence), tag, encode.uint(0), encode.boolean(false)];
      socket.write(frame('transfer', fields, ...sections));
      return true;
    },
  };
}

/** Sends to a queue, and requests a receipt for each message. */
export function stompChannel({ broker, topic, body }: Producer, listener: ChannelListener): Channel {
  if (broker.stompAddress === undefined) throw new Error(`${broker.name} does not serve STOMP`);
  const socket = connect({ ...splitAddress(broker.stompAddress), noDelay: true }).setEncoding('latin1');
  let unread = '';
  socket.on('data', (chunk: string) => {
    const frames = (unread + chunk).split('\0');
    unread = frames.pop() ?? '';
    for (const text of frames.map((each) => each.trimStart())) {
      const receipt = /^receipt-id:(\d+)/mu.exec(text)?.[1];
      if (text.startsWith('CONNECTED')) listener.onReady();
      else if (receipt !== undefined)
        listener.onSettled(Number(receipt), text.startsWith('RECEIPT') ? done : 'ERROR frame');
    }
  });
  socket.write('CONNECT\naccept-version:1.2\n\n\0');
  return {
    socket,
    write(sequence) {
      const head = `SEND\ndestination:/queue/${topic}\nreceipt:${sequence}\ncontent-length:${body.length}\n\n`;
      socket.write(Buffer.concat([Buffer.from(head), body, Buffer.of(0)]));
      return true;
    },
  };
}
