import type { Qos } from './message.ts';
import { sessionField } from './session-fields.ts';

/** The default and the maximum of `mqtt.maxSubscriptions`. */
export const subscriptionsPerSession = { byDefault: 20_000, max: 50_000 } as const;

/** A subscription as its session stores it. */
export interface StoredSubscription {
  readonly filter: string;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  /** 0 if the subscription has no identifier. */
  readonly identifier: number;
  /** The queue offset of the first message that the subscription can receive. */
  readonly from: number;
  /** The client has yet to acknowledge the retained messages below this offset. It is 0 if none are owed. */
  readonly retainedBelow: number;
}

type Row = readonly [
  filter: string,
  qos: Qos,
  flags: number,
  identifier: number,
  from: number,
  retainedBelow: number,
];

const noLocalFlag = 1;
const retainAsPublishedFlag = 2;

/** Encodes subscriptions as a JSON array of `Row`s. */
export function encodeSubscriptions(subscriptions: readonly StoredSubscription[]): Buffer {
  const rows = subscriptions.map((each): Row => {
    const flags = (each.noLocal ? noLocalFlag : 0) | (each.retainAsPublished ? retainAsPublishedFlag : 0);
    return [each.filter, each.qos, flags, each.identifier, each.from, each.retainedBelow];
  });
  return Buffer.from(JSON.stringify(rows));
}

function isRow(value: unknown): value is Row {
  return (
    Array.isArray(value) &&
    value.length >= 6 &&
    value.slice(0, 6).every((cell, index) => typeof cell === (index === 0 ? 'string' : 'number'))
  );
}

/** The first page is larger, because data format 6 stores all subscriptions in it. */
export function pageCapacity(page: number): number {
  return page === 0 ? 256 : 64;
}

export function fieldOfPage(page: number): number {
  return page === 0 ? sessionField.subscriptions : sessionField.moreSubscriptions + page - 1;
}

/** Returns those of a session's fields that are pages of subscriptions. */
export function subscriptionPages<Field>(fields: readonly Field[]): Field[] {
  return fields.filter((_, at) => at === sessionField.subscriptions || at >= sessionField.moreSubscriptions);
}

export function subscriptionsOf(fields: readonly Buffer[]): StoredSubscription[] {
  return subscriptionPages(fields).flatMap(decodeSubscriptions);
}

/** Decodes one page. */
export function decodeSubscriptions(field: Buffer | undefined): StoredSubscription[] {
  if (field === undefined || field.length === 0) return [];
  const rows: unknown = JSON.parse(field.toString());
  if (!Array.isArray(rows) || !rows.every(isRow)) throw new Error("a session's subscriptions are malformed");
  return rows.map(([filter, qos, flags, identifier, from, retainedBelow]) => ({
    filter,
    qos,
    noLocal: (flags & noLocalFlag) !== 0,
    retainAsPublished: (flags & retainAsPublishedFlag) !== 0,
    identifier,
    from,
    retainedBelow,
  }));
}
