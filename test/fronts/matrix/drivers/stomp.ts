import { StompClient } from '../../stomp/client.ts';
import { destinationOf, type Driver } from './driver.ts';

export const stomp: Driver = {
  address: 'stompAddress',
  authenticates: 'connection',
  webSocket: 'v12.stomp',
  async connect(t, login, listener) {
    const { address, accessKey, secretKey, clientId } = login;
    const client = await StompClient.connect(t, address, {
      login: accessKey,
      passcode: secretKey,
      'client-id': clientId,
    });
    client.stream.on('close', () => listener.ended());
    client.stream.on('data', () => {
      for (const frame of client.frames.splice(0)) {
        if (frame.command === 'MESSAGE')
          listener.message(Buffer.from(frame.body, 'latin1'), frame['redelivered'] === 'true');
        else client.frames.push(frame);
      }
    });
    return {
      send: (body) =>
        client.request(
          'SEND',
          { destination: destinationOf(login, 'private'), 'content-length': body.length },
          body.toString('latin1'),
        ),
      subscribe: (sharing) =>
        client.request('SUBSCRIBE', {
          id: 1,
          destination: destinationOf(login, sharing),
          ack: 'client-individual',
        }),
      leave: () => client.request('DISCONNECT'),
    };
  },
};
