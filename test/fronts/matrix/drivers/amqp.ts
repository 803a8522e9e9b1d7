import type { EventContext } from 'rhea';
import { within } from '../../../support/wait.ts';
import { open } from '../../amqp/rhea-client.ts';
import { destinationOf, waitMs, type Driver } from './driver.ts';

export const amqp: Driver = {
  address: 'amqpAddress',
  authenticates: 'connection',
  async connect(t, login, listener) {
    const { address, accessKey, secretKey, clientId } = login;
    const connection = open(t, address, {
      username: accessKey,
      password: secretKey,
      container_id: clientId,
      // This capability makes the container id an exclusive client id, as in JMS.
      desired_capabilities: ['sole-connection-for-container'],
    });
    let hasEnded = false;
    for (const name of ['connection_error', 'connection_close', 'disconnected'])
      connection.on(name, () => {
        hasEnded = true;
        listener.ended();
      });
    async function until(isDone: () => boolean, what: string): Promise<void> {
      await within(waitMs, () => hasEnded || isDone(), what);
      if (hasEnded) throw new Error('the broker closed the connection');
    }
    await until(() => connection.is_open(), 'the connection opens');
    return {
      async send(body) {
        const sender = connection.open_sender({ target: {} });
        await until(() => sender.sendable(), 'the sender has credit');
        const delivery = sender.send({ to: destinationOf(login, 'private'), body });
        await until(() => delivery.remote_settled, 'the send is settled');
        if (delivery.remote_state?.['error'] !== undefined)
          throw new Error('the broker rejected the message');
      },
      subscribe(sharing) {
        const receiver = connection.open_receiver({
          source: destinationOf(login, sharing),
          autoaccept: false,
        });
        receiver.on('message', ({ message }: EventContext) => {
          const body: unknown = message?.body;
          listener.message(Buffer.isBuffer(body) ? body : Buffer.of(), (message?.delivery_count ?? 0) > 0);
        });
        return until(() => receiver.is_open(), 'the receiver opens');
      },
      leave() {
        connection.close();
        return within(waitMs, () => hasEnded, 'the connection closes');
      },
    };
  },
};
