import type { HistoryEvent } from '../history/events.ts';
import { groupBy } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';

/** How long after a token's expiry and clock skew a request or a message may start and still succeed. */
export const graceMs = 1000;
/** A success within this time before the expiry shows that the connection was still open when its token expired. */
const finalMs = 4000;

/**
 * Only start times count, never the time of a response or a delivery. A slow broker or harness can only delay the moment at which
 * the broker checks the token, so it cannot cause a violation.
 */
export const tokenExpiry: HistoryCheck = {
  id: 'C46',
  title: 'an expired token allows no request and no delivery',
  run({ tokens: events }) {
    const list = new ViolationList();
    const [requests, deliveries] = [successes(events, 'token-request'), successes(events, 'token-delivery')];
    const [lateRequests, lateDeliveries] = [requests.filter(isLate), deliveries.filter(isLate)];
    const report = (event: HistoryEvent, what: string): void =>
      list.add(
        `${event.g} at ${event.node}: ${what} ${lateness(event)} ms after the token's expiry and skew`,
        [event.i],
      );
    for (const event of lateRequests) report(event, 'a request succeeded that started');
    for (const event of lateDeliveries) report(event, 'a message was delivered that was sent');
    const longest = (f: HistoryEvent['f']): number =>
      Math.max(0, ...successes(events, f).map(({ r }) => r?.ms ?? 0));
    return list.result({
      expiries: [...byToken(events).values()].filter(testsExpiry).length,
      requests: requests.length,
      deliveries: deliveries.length,
      lateRequests: lateRequests.length,
      lateDeliveries: lateDeliveries.length,
      newKeyMs: longest('key-accepted'),
      providerBackMs: longest('provider-back'),
    });
  },
};

/**
 * Returns whether the events of one probe's token could have shown a violation: requests and deliveries succeeded until shortly
 * before the expiry, and both were attempted after it.
 */
export function testsExpiry(events: readonly HistoryEvent[]): boolean {
  const isFinal = (event: HistoryEvent): boolean => lateness(event) >= -finalMs && lateness(event) < 0;
  return (
    successes(events, 'token-request').some(isFinal) &&
    successes(events, 'token-delivery').some(isFinal) &&
    events.some((event) => event.f === 'token-request' && isLate(event)) &&
    successes(events, 'token-feed').some(isLate)
  );
}

/** Returns a reason for each protocol whose probe never tested an expiry. Such a run is inconclusive. */
export function untestedProtocols(events: readonly HistoryEvent[]): string[] {
  const tokens = [...byToken(events).values()];
  return [...groupBy(tokens, ([first]) => first?.g)]
    .filter(([, ofProtocol]) => !ofProtocol.some(testsExpiry))
    .map(([protocol]) => `no ${protocol} probe was active both before and after its token expired`);
}

function byToken(events: readonly HistoryEvent[]): ReadonlyMap<string, readonly HistoryEvent[]> {
  const uses = events.filter(({ token }) => token !== undefined);
  return groupBy(uses, ({ g, token }) => `${g} ${token?.validUntilMs}`);
}

function successes(events: readonly HistoryEvent[], f: HistoryEvent['f']): readonly HistoryEvent[] {
  return events.filter((event) => event.f === f && event.err === undefined);
}

/** Returns how long after the end of the token's validity the request or the message started, in ms. */
function lateness({ token }: HistoryEvent): number {
  return token === undefined ? -Infinity : token.startedMs - token.validUntilMs;
}

function isLate(event: HistoryEvent): boolean {
  return lateness(event) > graceMs;
}
