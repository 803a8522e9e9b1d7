import { DecodeError, type Reader, type Writer } from '../../bytes/bytes.ts';
import { assert } from '../../errors/flotilla-error.ts';
import type { CombinedSends, SendRequest } from '../../store/api.ts';
import { operationsByCode } from '../operations/by-code.ts';
import { maybeNumber } from '../operations/codecs.ts';
import type { AnyOperation, Placed } from '../operations/operation.ts';
import { recordEnd } from '../operations/records.ts';

/**
 * The entry code of several single-message sends to one topic. Each send keeps its request id and gets its own response, so
 * deadlines, cancellation and retries work as for any other request.
 */
export const combinedSendsCode = 68;

/** Limits the `heldBytes` of an entry's sends. The leader splits those that do not fit in a log entry, so this is much less than one. */
export const combinedBytesMax: number = 96 * 1024;
/** A request id and three varints. */
const sendBytesMin = 7;

/** Writes requests for one topic, all of which the operation's `asSingleSend` accepts. */
export function writeCombined(
  writer: Writer,
  operation: AnyOperation,
  members: readonly { readonly id: number; readonly request: unknown }[],
): void {
  const sends = members.map(({ id, request }) => {
    const send = operation.asSingleSend?.(request);
    assert(send !== undefined, 'only single sends can be combined');
    return { id, send };
  });
  writer
    .u8(operation.code)
    .string(sends[0]?.send.topic ?? '')
    .varint(sends.length);
  for (const { id, send } of sends) {
    writer.u32(id).varint(send.holdMs ?? 0);
    maybeNumber.write(writer, send.timeoutMs);
    maybeNumber.write(writer, send.queue);
  }
  for (const { send } of sends) writer.raw(send.records);
}

export interface ReceivedSends extends CombinedSends<Placed<SendRequest>> {
  readonly operation: AnyOperation;
  /** The request id of each send. */
  readonly ids: readonly number[];
}

/** Reads what `writeCombined` wrote. Throws `DecodeError` on malformed bytes. */
export function readCombined(reader: Reader, brokerGroup: string): ReceivedSends {
  const operation = operationsByCode.get(reader.u8());
  if (operation?.asSingleSend === undefined) throw new DecodeError('only sends can be combined');
  const topic = reader.string();
  const ids: number[] = [];
  const headers: Pick<SendRequest, 'holdMs' | 'timeoutMs' | 'queue'>[] = [];
  for (let left = reader.count(sendBytesMin); left > 0; left -= 1) {
    ids.push(reader.u32());
    headers.push({
      holdMs: reader.varint() || undefined,
      timeoutMs: maybeNumber.read(reader, brokerGroup),
      queue: maybeNumber.read(reader, brokerGroup),
    });
  }
  const all = reader.raw(reader.remaining);
  let end = 0;
  const requests = headers.map(({ holdMs, timeoutMs, queue }) => {
    const start = end;
    end = recordEnd(all, start);
    return { brokerGroup, topic, records: all.subarray(start, end), count: 1, queue, timeoutMs, holdMs };
  });
  if (end === 0 || end !== all.length) throw new DecodeError('the records do not match the combined sends');
  return { operation, ids, topic, records: all, requests };
}
