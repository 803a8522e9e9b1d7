import type { ClassicRequest } from '../../../src/classic-client/request.ts';
import { pullMessages } from '../../../src/classic-client/requests/consume.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { responseCodes } from '../../../src/proto/remoting/codes.ts';
import {
  decodeCommand,
  encodeCommand,
  frameSize,
  headerSize,
  prefixBytes,
  type Command,
} from '../../../src/proto/remoting/command.ts';
import { classicHeader } from '../../support/classic-header.ts';
import { SlowLink } from '../slow-link.ts';
import type { Protocol } from './protocol.ts';

export const classic: Protocol = {
  address: 'clientAddress',
  async *send({ id, socket, pace, topic, body }) {
    const link = new SlowLink(socket, pace);
    for (;;) {
      await call(link, sendMessage({ producerGroup: id, topic, queueId: 0 }, { body }));
      yield;
    }
  },
  async *receive({ id, socket, pace, topic }) {
    const link = new SlowLink(socket, pace);
    for (let offset = 0; ;) {
      const { code, fields } = await call(
        link,
        pullMessages(id, { topic, queueId: 0 }, { offset, waitMs: 15_000 }),
      );
      offset = Number(fields['nextBeginOffset']);
      if (code === responseCodes.success) yield;
    }
  },
};

/** Returns the response without its body. */
async function call(link: SlowLink, request: ClassicRequest<unknown>): Promise<Command> {
  const { code, fields, body } = request;
  await link.write(encodeCommand({ ...classicHeader, code, opaque: 1, fields, body }), body);
  const prefix = await link.read(prefixBytes);
  const head = Buffer.concat([prefix, await link.read(headerSize(prefix, 0))]);
  await link.skip(frameSize(prefix, 0) - head.length);
  head.writeUInt32BE(head.length - 4);
  const response = decodeCommand(head);
  if (!request.accepts(response.code)) throw new Error(`response code ${response.code}`);
  return response;
}
