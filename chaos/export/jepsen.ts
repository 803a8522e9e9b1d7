import { getOrInsert } from '../history/get-or-insert.ts';
import { Facts } from '../checks/facts.ts';
import type { HistoryEvent } from '../history/events.ts';
import { positions } from '../checks/replica-log.ts';
import { placeOf } from './places.ts';

/**
 * Converts sends, receives and faults to EDN for `jepsen.tests.kafka`, one operation per line. That checker requires integer
 * values, so values are numbered in send order.
 */
export function* jepsenLines(events: readonly HistoryEvent[]): Generator<string> {
  const facts = new Facts(events);
  const numbers = new Map([...facts.sendOf.keys()].map((value, number) => [value, number] as const));
  const processes = new Map<string, number>();
  const started = new Map<string, HistoryEvent>();
  let index = 0;
  for (const event of events) {
    if (event.f !== 'send' && event.f !== 'poll' && event.f !== 'nemesis') continue;
    if (event.ph === 'inv') started.set(event.p, event);
    const process = getOrInsert(processes, event.p, () => processes.size);
    const value = valueOf({ begin: started.get(event.p) ?? event, event }, { facts, numbers });
    const who = event.f === 'nemesis' ? ':nemesis' : process;
    const type = event.f === 'nemesis' ? ':info' : types[event.ph];
    yield `{:index ${index++} :time ${event.t} :process ${who} :type ${type} :f :${event.f} :value ${value}}`;
  }
}

const types = { inv: ':invoke', ok: ':ok', fail: ':fail', info: ':info' } as const;

function valueOf(
  { begin, event }: { readonly begin: HistoryEvent; readonly event: HistoryEvent },
  { facts, numbers }: { readonly facts: Facts; readonly numbers: ReadonlyMap<string, number> },
): string {
  if (event.f === 'nemesis') return JSON.stringify([...(begin.v ?? []), begin.node ?? ''].join(' '));
  if (event.f === 'poll') return `[[:poll {${event.ph === 'ok' ? polled(event, numbers) : ''}}]]`;
  const reported = event.ph === 'ok' ? positions(event, begin.v?.length ?? 0) : [];
  const sends = (begin.v ?? []).map((value, at) => {
    const place = placeOf(facts, value, reported[at]);
    const number = numbers.get(value) ?? -1;
    const result = reported[at] === undefined || place === undefined ? number : `[${place.offset} ${number}]`;
    return `[:send ${place?.queue ?? 'nil'} ${result}]`;
  });
  return `[${sends.join(' ')}]`;
}

function polled(event: HistoryEvent, numbers: ReadonlyMap<string, number>): string {
  const values = event.r?.v ?? [];
  const byQueue = new Map<number, string[]>();
  for (const [at, { queue, offset }] of positions(event, values.length).entries()) {
    const pair = `[${offset} ${numbers.get(values[at] ?? '') ?? -1}]`;
    getOrInsert(byQueue, queue, () => []).push(pair);
  }
  return [...byQueue].map(([queue, pairs]) => `${queue} [${pairs.join(' ')}]`).join(' ');
}
