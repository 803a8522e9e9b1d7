import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { done, mapDone, refused, type Outcome } from '../../src/errors/outcome.ts';
import type { Front } from '../../src/fronts/front.ts';
import {
  operationLimits,
  passwordCredentials,
  type Caller,
  type Gateway,
  type PollCall,
} from '../../src/gateway/api.ts';
import { MessageFields } from '../../src/model/message/decode-message.ts';
import { encodeMessage } from '../../src/model/message/encode-message.ts';
import { messageView } from '../../src/model/message/message-record.ts';
import { systemClock } from '../../src/runtime/clock.ts';

/**
 * An example front for a text protocol with one request per line: `AUTH user secret`, then `SEND topic body`, `RECV topic group` and
 * `ACK topic group handle`. Each response is `OK value`, or `ERR code message`.
 */
export function openLineFront(gateway: Gateway): Front {
  const sockets = new Set<Socket>();
  return {
    recognizes: (head) => head.toString('latin1') === 'AUTH',
    accept(socket) {
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket));
      serve(gateway, socket).catch((error: unknown) => {
        gateway.onInternalError(error);
        socket.destroy();
      });
    },
    close() {
      for (const socket of sockets) socket.destroy();
      return Promise.resolve();
    },
  };
}

async function serve(gateway: Gateway, socket: Socket): Promise<void> {
  const closed = new AbortController();
  socket.once('close', () => closed.abort());
  const { signal } = closed;
  const connection = `${socket.remoteAddress}:${socket.remotePort}`;
  const call: PollCall = { deadlineMs: Infinity, cancellation: signal, connection, authority: '' };
  const origin = { protocol: 'line', address: connection };
  let caller: Outcome<Caller> = refused('UNAUTHORIZED', 'send AUTH first');
  for await (const line of createInterface({ input: socket })) {
    const words = line.split(' ');
    const [verb, accessKey = '', secret = ''] = words;
    if (verb === 'AUTH' && caller.kind !== 'done') {
      caller = gateway.authenticate(
        passwordCredentials({ accessKey, secretKey: Buffer.from(secret) }),
        origin,
      );
      if (caller.kind === 'done')
        socket.once(
          'close',
          caller.value.bindConnection(() => void socket.destroy()),
        );
    }
    const outcome = caller.kind === 'done' ? await handle(caller.value, words, call) : caller;
    const code = outcome.kind === 'refused' ? outcome.code : 'OUTCOME_UNKNOWN';
    socket.write(outcome.kind === 'done' ? `OK ${outcome.value}\n` : `ERR ${code} ${outcome.message}\n`);
  }
}

async function handle(
  caller: Caller,
  [verb, topic = '', ...rest]: readonly string[],
  call: PollCall,
): Promise<Outcome<string>> {
  if (verb === 'AUTH') return done('');
  if (verb === 'SEND') {
    const { sender } = caller;
    const message = encodeMessage({ topic, id: randomUUID(), body: rest.join(' '), bornMs: Date.now() });
    const prepared = sender.prepareEncoded({ message }, { allowsEmptyBody: false });
    if (prepared.kind !== 'done') return prepared;
    return mapDone(
      await sender.send(prepared.value, operationLimits(systemClock, call)),
      ({ queueOffsets }) => queueOffsets.join(),
    );
  }
  const [group = '', receipt = ''] = rest;
  const subscription = caller.subscribe({ name: topic }, { name: group }, '');
  if (subscription.kind !== 'done') return subscription;
  if (verb === 'ACK')
    return mapDone(
      await subscription.value.ack([{ handle: receipt, messageId: '' }], operationLimits(systemClock, call)),
      (results) => results.join(),
    );
  if (verb !== 'RECV') return refused('INVALID_ARGUMENT', `unknown command ${verb}`);
  const filter = { kind: 'tag', expression: '*' } as const;
  const options = { clientId: call.connection, filter, batchSize: 1, invisibleMs: 30_000, pollMs: 5000 };
  return mapDone(await subscription.value.poll(options, call), ({ deliveries: [delivery], release }) => {
    release();
    if (delivery === undefined) return '';
    return `${delivery.handle} ${new MessageFields(messageView.message(delivery.record, 0)).body().toString()}`;
  });
}
