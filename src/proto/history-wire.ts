import { brokerMeasures, trafficMeasures, type BrokerHistory } from '../model/history.ts';
import type { HistoryResponse, HistoryResponse__Output } from './gen/flotilla/v1/HistoryResponse.ts';

const measures = [...trafficMeasures, ...brokerMeasures];
const eventKinds = ['election', 'drain', 'failure', 'change'] as const;
const floatBytes = 4;

export function historyMessage(history: BrokerHistory): HistoryResponse {
  return {
    ...history,
    series: history.series.map((series) => ({ ...series, values: encodeFloats(series.values) })),
    unlistedLag: encodeFloats(history.unlistedLag),
    events: history.events.map((event) => ({ ...event, atMs: Math.round(event.atMs) })),
    brokerGroups: [...history.brokerGroups],
  };
}

/** Converts a response. A series whose measure was added by a newer release is skipped. */
export function historyFrom(response: HistoryResponse__Output): BrokerHistory {
  return {
    ...response,
    series: response.series.flatMap(({ measure: text, name, values }) => {
      const measure = measures.find((known) => known === text);
      return measure === undefined ? [] : [{ measure, name, values: decodeFloats(values) }];
    }),
    unlistedLag: decodeFloats(response.unlistedLag),
    events: response.events.map((event) => ({
      ...event,
      kind: eventKinds.find((known) => known === event.kind) ?? 'change',
    })),
  };
}

function encodeFloats(values: Float32Array): Buffer {
  const bytes = Buffer.alloc(values.length * floatBytes);
  for (const [at, value] of values.entries()) bytes.writeFloatLE(value, at * floatBytes);
  return bytes;
}

function decodeFloats(bytes: Buffer): Float32Array {
  const length = Math.floor(bytes.length / floatBytes);
  return Float32Array.from({ length }, (_, at) => bytes.readFloatLE(at * floatBytes));
}
