import type { Discard, DiscardSink } from '../../../model/discards.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { method } from '../link/link.ts';
import type { CoreLink, Workers } from '../link/sides.ts';

const recordDiscards = method<[discards: readonly Discard[]]>('recordDiscards');

/** Makes the core count and log the discards of its workers' fronts. */
export function collectDiscards(pool: Workers, sink: DiscardSink): void {
  pool.onStart(({ link }) =>
    link.serve(recordDiscards, (discards) => {
      for (const discard of discards) sink.record(discard);
    }),
  );
}

/** Returns a sink that sends the discards of each event loop turn to the core in one message. Disposing it sends the rest. */
export function reportDiscards({ link }: CoreLink, clock: Pick<Clock, 'soon'>): DiscardSink & Disposable {
  const batch = new Map<string, Discard>();
  const flush = (): void => {
    if (batch.size > 0) link.notify(recordDiscards, [...batch.values()]);
    batch.clear();
  };
  return {
    record({ topic, reader, reason, count }) {
      if (batch.size === 0) clock.soon(flush);
      const key = `${reason} ${topic} ${reader}`;
      batch.set(key, { topic, reader, reason, count: count + (batch.get(key)?.count ?? 0) });
    },
    [Symbol.dispose]: flush,
  };
}
