import { SlowLink } from '../slow-link.ts';
import type { Client, Protocol } from './protocol.ts';

export const stomp: Protocol = {
  address: 'stompAddress',
  async *send(client) {
    const { topic, body } = client;
    const link = await logIn(client);
    const head = Buffer.from(
      `SEND\ndestination:/topic/${topic}\nreceipt:1\ncontent-length:${body.length}\n\n`,
    );
    for (;;) {
      await link.write(head, body, Buffer.of(0));
      await expect(link, 'RECEIPT');
      yield;
    }
  },
  async *receive(client) {
    const link = await logIn(client);
    await link.write(Buffer.from(`SUBSCRIBE\nid:1\ndestination:/topic/${client.topic}\n\n\0`));
    for (;;) {
      await expect(link, 'MESSAGE', client.body.length);
      yield;
    }
  },
};

async function logIn({ socket, pace }: Client): Promise<SlowLink> {
  const link = new SlowLink(socket, pace);
  await link.write(Buffer.from('CONNECT\naccept-version:1.2\n\n\0'));
  await expect(link, 'CONNECTED');
  return link;
}

async function expect(link: SlowLink, command: string, bodyBytes = 0): Promise<void> {
  const head = (await link.readUntil('\n\n')).trim();
  if (!head.startsWith(command)) throw new Error(/^error-code:(.*)/mu.exec(head)?.[1] ?? head);
  await link.skip(bodyBytes + 1);
}
