import { MessageStamp } from '../../chaos/client/messages.ts';
import { bodyBytes, busyTopic, type CappedCluster } from '../queue-files/capped-cluster.ts';
import { Http2Sender } from '../support/http2-unary.ts';
import { fixedRate, percentiles } from '../support/load.ts';

export const singlesPerSecond = 1000;

/** Sends single messages at a fixed rate, and resolves when all are acknowledged. */
export async function sendSingles(capped: CappedCluster, ms: number): Promise<{ sent: number; p99: number }> {
  using sender = new Http2Sender(await capped.leaderAddress(), 'bench@archive');
  const stamp = new MessageStamp(busyTopic, bodyBytes);
  const send = (): Promise<boolean> => sender.send(stamp.request([capped.ids.next()]));
  const { sent, failed, latency } = await fixedRate(singlesPerSecond, ms, send);
  if (failed > 0) throw new Error(`${failed} sends failed`);
  return { sent, p99: percentiles(latency).p99 };
}
