import { dataFormats } from '../../model/data-formats.ts';
import type {
  DelayedListing,
  DelayedRecord,
  DelayedRecords,
  DuePlace,
} from '../../model/delayed-messages.ts';
import {
  searchOrders,
  type FoundRecord,
  type FoundRecords,
  type LogPlace,
  type MessageScan,
  type MessageSearch,
  type ScannedRecords,
  type ScanStart,
} from '../../model/message-search.ts';
import {
  consumptionStates,
  traceStepNames,
  type Consumption,
  type MessageTrace,
  type TracedPlace,
  type TraceStep,
} from '../../model/message-trace.ts';
import { pick } from '../../bytes/bytes.ts';
import { listOf, maybe, maybeNumber, text } from './codecs.ts';
import type { Codec, Operation, Placed } from './operation.ts';

/** A request to search one broker group's log for messages. `from` is the log position at which the previous page of results ended. */
export type PlacedSearch = Placed<{ readonly wanted: MessageSearch; readonly from: LogPlace }>;

const logPlace: Codec<LogPlace> = {
  write: (writer, { position, passed }) => void writer.varint(position).varint(passed),
  read: (reader) => ({ position: reader.varint(), passed: reader.varint() }),
};

const foundRecords = listOf<FoundRecord>(
  {
    write(writer, { record, next }) {
      writer.bytes(record);
      logPlace.write(writer, next);
    },
    read: (reader, brokerGroup) => ({ record: reader.bytes(), next: logPlace.read(reader, brokerGroup) }),
  },
  3,
);

export const searchMessages: Operation<PlacedSearch, FoundRecords> = {
  name: 'searchMessages',
  code: 31,
  since: dataFormats.packs,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  parks: true,
  request: {
    write(writer, { wanted, from }) {
      const { topic, messageId, key, tag, fromMs, toMs, max } = wanted;
      writer.string(topic).string(messageId).string(key).string(tag);
      writer.varint(fromMs).varint(toMs).varint(max);
      logPlace.write(writer, from);
    },
    read: (reader, brokerGroup) => ({
      brokerGroup,
      wanted: {
        topic: reader.string(),
        messageId: reader.string(),
        key: reader.string(),
        tag: reader.string(),
        fromMs: reader.varint(),
        toMs: reader.varint(),
        max: reader.varint(),
      },
      from: logPlace.read(reader, brokerGroup),
    }),
  },
  result: {
    write(writer, { found, next }) {
      foundRecords.write(writer, found);
      if (next !== undefined) logPlace.write(writer, next);
    },
    read: (reader, brokerGroup) => ({
      found: foundRecords.read(reader, brokerGroup),
      next: reader.remaining > 0 ? logPlace.read(reader, brokerGroup) : undefined,
    }),
  },
  run: ({ history }, { wanted, from }, reply) => history.search(wanted, from, reply),
};

type PlacedScan = Placed<ScanStart & { readonly wanted: MessageScan }>;

export const scanMessages: Operation<PlacedScan, ScannedRecords> = {
  name: 'scanMessages',
  code: 70,
  since: dataFormats.scans,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  parks: true,
  extraBytes: ({ wanted }) => wanted.sql.length + wanted.text.length,
  request: {
    write(writer, request) {
      const { order, sql, text: body } = request.wanted;
      searchMessages.request.write(writer, request);
      writer.u8(searchOrders.indexOf(order)).string(sql).string(body);
      logPlace.write(writer, request.since);
    },
    read(reader, brokerGroup) {
      const { wanted, from } = searchMessages.request.read(reader, brokerGroup);
      const scan = { order: pick(searchOrders, reader.u8()), sql: reader.string(), text: reader.string() };
      return { brokerGroup, wanted: { ...wanted, ...scan }, from, since: logPlace.read(reader, brokerGroup) };
    },
  },
  result: {
    write(writer, result) {
      writer.varint(result.scanned).varint(result.end);
      maybeNumber.write(writer, result.reachedMs);
      searchMessages.result.write(writer, result);
    },
    read: (reader, brokerGroup) => ({
      scanned: reader.varint(),
      end: reader.varint(),
      reachedMs: maybeNumber.read(reader, brokerGroup),
      ...searchMessages.result.read(reader, brokerGroup),
    }),
  },
  run: ({ history }, request, reply) => history.scan(request.wanted, request, reply),
};

const duePlace: Codec<DuePlace> = {
  write: (writer, { dueMs, number }) => void writer.varint(dueMs).varint(number),
  read: (reader) => ({ dueMs: reader.varint(), number: reader.varint() }),
};

const delayedRecords = listOf<DelayedRecord>(
  {
    write: (writer, found) => duePlace.write(writer.bytes(found.record), found),
    read: (reader, brokerGroup) => ({ record: reader.bytes(), ...duePlace.read(reader, brokerGroup) }),
  },
  3,
);

export const listDelayedMessages: Operation<Placed<DelayedListing>, DelayedRecords> = {
  name: 'listDelayedMessages',
  code: 71,
  since: dataFormats.scans,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  parks: true,
  request: {
    write: (writer, { topic, max, after }) => duePlace.write(writer.string(topic).varint(max), after),
    read: (reader, brokerGroup) => ({
      brokerGroup,
      topic: reader.string(),
      max: reader.varint(),
      after: duePlace.read(reader, brokerGroup),
    }),
  },
  result: {
    write(writer, { total, found, next }) {
      delayedRecords.write(writer.varint(total), found);
      maybe(duePlace).write(writer, next ?? null);
    },
    read: (reader, brokerGroup) => ({
      total: reader.varint(),
      found: delayedRecords.read(reader, brokerGroup),
      next: maybe(duePlace).read(reader, brokerGroup) ?? undefined,
    }),
  },
  run: ({ history }, listing, reply) => history.listDelayed(listing, reply),
};

type PlacedTrace = Placed<{ readonly messageId: string; readonly topic: string }>;

const tracedPlace: Codec<TracedPlace> = {
  write(writer, { topic, queueId, queueOffset }) {
    writer.string(topic);
    maybeNumber.write(writer, queueId);
    maybeNumber.write(writer, queueOffset);
  },
  read: (reader, brokerGroup) => ({
    topic: reader.string(),
    queueId: maybeNumber.read(reader, brokerGroup),
    queueOffset: maybeNumber.read(reader, brokerGroup),
  }),
};

const traceSteps = listOf<TraceStep>(
  {
    write(writer, step) {
      tracedPlace.write(writer, step);
      writer.u8(traceStepNames.indexOf(step.step)).string(step.group).string(step.clientId);
      writer.varint(step.attempt).string(step.broker).varint(step.term).varint(step.position);
      maybeNumber.write(writer, step.atMs);
      maybeNumber.write(writer, step.untilMs);
    },
    read: (reader, brokerGroup) => ({
      ...tracedPlace.read(reader, brokerGroup),
      brokerGroup,
      step: pick(traceStepNames, reader.u8()),
      group: reader.string(),
      clientId: reader.string(),
      attempt: reader.varint(),
      broker: reader.string(),
      term: reader.varint(),
      position: reader.varint(),
      atMs: maybeNumber.read(reader, brokerGroup),
      untilMs: maybeNumber.read(reader, brokerGroup),
    }),
  },
  12,
);

const consumptions = listOf<Consumption>(
  {
    write(writer, consumption) {
      tracedPlace.write(writer, consumption);
      const { group, state, attempts } = consumption;
      writer.string(group).u8(consumptionStates.indexOf(state)).varint(attempts);
    },
    read: (reader, brokerGroup) => ({
      ...tracedPlace.read(reader, brokerGroup),
      group: reader.string(),
      state: pick(consumptionStates, reader.u8()),
      attempts: reader.varint(),
    }),
  },
  6,
);

const sentences = listOf(text, 1);

export const traceMessage: Operation<PlacedTrace, MessageTrace> = {
  name: 'traceMessage',
  code: 32,
  since: dataFormats.packs,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  parks: true,
  request: {
    write: (writer, { messageId, topic }) => void writer.string(messageId).string(topic),
    read: (reader, brokerGroup) => ({ brokerGroup, messageId: reader.string(), topic: reader.string() }),
  },
  result: {
    write(writer, { steps, consumption, gaps }) {
      traceSteps.write(writer, steps);
      consumptions.write(writer, consumption);
      sentences.write(writer, gaps);
    },
    read: (reader, brokerGroup) => ({
      steps: traceSteps.read(reader, brokerGroup),
      consumption: consumptions.read(reader, brokerGroup),
      gaps: sentences.read(reader, brokerGroup),
    }),
  },
  run: ({ history }, { messageId, topic }, reply) => history.trace(messageId, topic, reply),
};
