import { done, type Outcome } from '../../../errors/outcome.ts';
import type { ClientScope } from '../scope.ts';

const intervalTicks = 3;

/**
 * Reads an auto-delete topic periodically until the returned function is called. A subscriber without credit sends no requests, so
 * the leader would otherwise consider the topic unused.
 */
export function keepTopic(
  { reads, tickers, onInternalError }: ClientScope,
  topic: string,
): () => Promise<Outcome<null>> {
  let ticks = 0;
  const ticker = {
    tick(): void {
      if (++ticks % intervalTicks === 0)
        reads.histories(topic, [{ queueId: 0, queueOffset: 0 }]).catch(onInternalError);
    },
  };
  tickers.add(ticker);
  return () => {
    tickers.delete(ticker);
    return Promise.resolve(done(null));
  };
}
