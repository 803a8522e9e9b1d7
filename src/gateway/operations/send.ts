import { keep } from '../../bytes/slabs.ts';
import type { RecallRequest, SendRequest, SendResult } from '../../store/api.ts';
import { idHash, nothing, numbers, struct, text } from './codecs.ts';
import type { Operation, Placed } from './operation.ts';
import { sliceOf } from '../../model/placement.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { sliceOfRecord } from '../../model/message/pack/slice.ts';
import { unpacked } from '../../store/messages/packed-message.ts';
import { isPack } from '../../model/message/pack/layout.ts';
import { sendElsewhere, sliceMoved } from '../../store/leader/refusals.ts';
import { queryDuplicate } from '../../store/leader/send/duplicate-query.ts';
import { checkRecords, isOneSmallMessage, unassigned } from './records.ts';
import { timeoutAfter, withTimeout } from './send-timeout.ts';
import { slicesInOrder } from './slices.ts';
import { formatOfRecipients } from '../../model/message/recipient.ts';

/** The wire format and retry behavior shared by the send operations. */
const sendCodecs: Pick<
  Operation<SendRequest, SendResult>,
  'request' | 'result' | 'extraBytes' | 'forRetry' | 'outcomeOfRetry'
> = {
  request: withTimeout<SendRequest>({
    write(
      writer,
      { topic, count, records, placement, isRedirectable, checksIds },
      format = dataFormats.first,
    ) {
      // Split a pack into individual messages if the leader is too old to support packs.
      const singles = isPack(records) && format < dataFormats.packs ? unpacked(records) : undefined;
      // To signal `checksIds`, write an empty string before the topic name. This is unambiguous, because topic names are never
      // empty.
      if (checksIds === true && format >= dataFormats.releases) writer.string('');
      writer.string(topic);
      // Two optional fields precede the message count, which is never 0. A 0 announces a placement version, and another 0 after
      // the version means that the leader may redirect the send.
      if (placement !== undefined) writer.varint(0).varint(placement);
      if (placement !== undefined && isRedirectable === true) writer.varint(0);
      writer.varint(count).raw(singles ?? records);
    },
    read(reader) {
      const name = reader.string();
      const head = name === '' ? { topic: reader.string(), checksIds: true } : { topic: name };
      const first = reader.varint();
      const placement = first === 0 ? reader.varint() : undefined;
      const second = first === 0 ? reader.varint() : first;
      const isRedirectable = second === 0;
      const count = isRedirectable ? reader.varint() : second;
      const records = reader.raw(reader.remaining);
      checkRecords(records, count);
      if (placement === undefined) return { count, records, ...head };
      return isRedirectable
        ? { count, records, placement, isRedirectable, ...head }
        : { count, records, placement, ...head };
    },
  }),
  result: {
    write(writer, { queueIds, queueOffsets, duplicates }) {
      writer.varint(queueIds.length);
      for (let at = 0; at < queueIds.length; at++) writer.u32(queueIds[at] ?? 0).u64(queueOffsets[at] ?? 0);
      if (duplicates !== undefined) numbers.write(writer, duplicates);
    },
    read(reader, brokerGroup) {
      const queueIds: number[] = [];
      const queueOffsets: number[] = [];
      for (let left = reader.count(12); left > 0; left -= 1) {
        queueIds.push(reader.u32());
        queueOffsets.push(reader.u64());
      }
      if (reader.remaining === 0) return { queueIds, queueOffsets };
      return { queueIds, queueOffsets, duplicates: numbers.read(reader, brokerGroup) };
    },
  },
  extraBytes: ({ records }) => records.length,
  // An abandoned attempt may still use the records after the retry has succeeded.
  forRetry: (request, elapsedMs) => ({
    ...request,
    ...timeoutAfter(request, elapsedMs),
    records: unassigned(keep(request.records)),
  }),
  // A leader checks for duplicates before it refuses with SLICE_MOVED or SEND_ELSEWHERE. Either code therefore proves that the
  // broker group did not store an earlier attempt.
  outcomeOfRetry: (code) => [sliceMoved, sendElsewhere].find((refusal) => refusal.code === code),
};

/**
 * Asks a broker group whether it stored an earlier attempt of a send, without storing anything. The result has the stored
 * messages' queues and offsets, or is empty if the messages were not stored. Gateways check a slice's former owner, and any
 * broker group to which the earlier attempt may have been diverted.
 */
export const duplicateSend: Operation<SendRequest, SendResult> = {
  ...sendCodecs,
  name: 'duplicateSend',
  code: 37,
  since: dataFormats.spread,
  route: { to: 'topic', topic: ({ topic }) => topic },
  changes: true,
  run: ({ sends }, request, reply) => queryDuplicate(sends, request, reply),
};

/** Stores messages that another broker group hands over during its decommissioning. */
export const acceptMigrated: Operation<Placed<SendRequest>, SendResult> = {
  name: 'acceptMigrated',
  code: 42,
  since: dataFormats.moves,
  // The messages of a redrive share their recipient, so the first record decides.
  formatOf: ({ records }) => formatOfRecipients([records]),
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: true,
  request: {
    write: (writer, request, format) => sendCodecs.request.write(writer, request, format),
    read: (reader, brokerGroup) => ({ ...sendCodecs.request.read(reader, brokerGroup), brokerGroup }),
  },
  result: sendCodecs.result,
  extraBytes: ({ records }) => records.length,
  forRetry: ({ records, ...request }) => ({ ...request, records: unassigned(records) }),
  run: ({ migrations }, request, reply) => migrations.take(request, reply),
};

export const send: Operation<SendRequest, SendResult> = {
  ...sendCodecs,
  name: 'send',
  code: 1,
  route: {
    to: 'topic',
    topic: ({ topic }) => topic,
    // The first message determines the slice, so a retry of the request goes to the same slice.
    multiGroup: {
      to: 'write target',
      slice: ({ records }) => sliceOfRecord(records),
      slicesInOrder,
      chosenBy: (request, placement, isRedirectable) => ({ ...request, placement, isRedirectable }),
      duplicateCheck: duplicateSend,
      isKnown: ({ queueIds }) => queueIds.length > 0,
    },
  },
  changes: true,
  run({ sends, redirects }, request, reply) {
    if (request.isRedirectable === true) redirects.sendOrRedirect(request, reply);
    else sends.send(request, reply);
  },
  asSingleSend(request) {
    const { placement = 0, isRedirectable, checksIds } = request;
    const isPlain = placement === 0 && isRedirectable !== true && checksIds !== true;
    return isPlain && isOneSmallMessage(request) ? request : undefined;
  },
  runCombined: ({ sends }, combined, reply) => sends.sendCombined(combined, reply),
};

export const recall: Operation<RecallRequest, null> = {
  name: 'recall',
  code: 17,
  route: {
    to: 'topic',
    topic: ({ topic }) => topic,
    multiGroup: { to: 'holder', slice: (request) => sliceOf(request.idHash, 0), denial: 'RECALL_INVALID' },
  },
  changes: true,
  expires: true,
  request: struct({ topic: text, idHash }),
  result: nothing,
  run: ({ recalls }, request, reply) => recalls.recall(request, reply),
};
