import { join } from 'node:path';
import { createHistogram, type RecordableHistogram } from 'node:perf_hooks';
import { MessageStamp } from '../../chaos/client/messages.ts';
import { Http2Sender } from '../support/http2-unary.ts';
import type { MessageIds } from '../support/ids.ts';
import { fixedRate, percentiles } from '../support/load.ts';
import { diskReadBytes } from '../support/proc.ts';
import { target, type CaseResult } from '../support/result.ts';
import { backlogTopic, bodyBytes, type Backlog } from './backlog.ts';
import { DiskProbe } from './disk-probe.ts';
import { BacklogReader, type ReadResult } from './reader.ts';

/** The topic of the fixed-rate sends. */
export const liveTopic = 'live';

const sendsPerSecond = 1000;
const rounds = 4;
const warmUpCalls = 8000;
const warmUpInFlight = 4;

/** The totals over all rounds for one kind of reader. */
class Phase {
  readonly latency: RecordableHistogram = createHistogram();
  messages = 0;
  readMs = 0;
  diskBytes = 0;
  /** The longest synced write of the disk probe. */
  diskStallMs = 0;

  get perSecond(): number {
    return (this.messages / this.readMs) * 1000;
  }
}

/**
 * Measures the latency of fixed-rate sends without a reader, with a reader whose messages are not in the page cache, and with a
 * reader whose messages are. The last shows how much of the delay is due to the CPU and not the disk. The three alternate in
 * short rounds, so that changes in the host's speed affect them equally.
 */
export async function measureColdReads(
  backlog: Backlog,
  { measureMs, ids }: { readonly measureMs: number; readonly ids: MessageIds },
): Promise<Pick<CaseResult, 'numbers' | 'targets'>> {
  const { clientAddress: address, pid, dataDir } = backlog.broker;
  const ms = measureMs / rounds;
  const stamp = new MessageStamp(liveTopic, bodyBytes);
  using sender = new Http2Sender(address, 'bench@deep-backlog');
  await using reader = new BacklogReader({ address, topic: backlogTopic });
  await using probe = new DiskProbe(join(dataDir, '..', 'disk-probe'));
  const send = (): Promise<boolean> => sender.send(stamp.request([ids.next()]));
  const sendDuring = async (phase: Phase, reading: Promise<ReadResult>): Promise<number> => {
    const before = diskReadBytes(pid);
    const [{ latency, failed }, read, stallMs] = await Promise.all([
      fixedRate(sendsPerSecond, ms, send),
      reading,
      probe.longestSync(ms),
    ]);
    if (failed > 0) throw new Error(`${failed} fixed-rate sends failed`);
    phase.latency.add(latency);
    phase.diskStallMs = Math.max(phase.diskStallMs, stallMs);
    phase.messages += read.messages;
    phase.readMs += read.ms;
    phase.diskBytes += diskReadBytes(pid) - before;
    return read.messages;
  };

  await Promise.all([warmUp(send), reader.read({ ms })]);
  const [alone, cold, warm] = [new Phase(), new Phase(), new Phase()];
  for (let round = 0; round < rounds; round += 1) {
    await backlog.evictOld();
    await sendDuring(alone, Promise.resolve({ messages: 0, ms }));
    const repeatAfter = await sendDuring(cold, reader.read({ ms }));
    await sendDuring(warm, reader.read({ ms, repeatAfter }));
  }

  const p99 = ({ latency }: Phase): number => percentiles(latency).p99;
  const p50 = ({ latency }: Phase): number => percentiles(latency).p50;
  const isCold = cold.diskBytes / cold.messages >= (await backlog.logBytes()) / backlog.messages;
  return {
    numbers: {
      'cold msg/s': cold.perSecond,
      'warm msg/s': warm.perSecond,
      'cold disk B/msg': cold.diskBytes / cold.messages,
      'warm disk B/msg': warm.diskBytes / warm.messages,
      'send p50 ms alone': p50(alone),
      'p50 ms cold': p50(cold),
      'p50 ms warm': p50(warm),
      'send p99 ms alone': p99(alone),
      'p99 ms cold': p99(cold),
      'p99 ms warm': p99(warm),
      'disk stall ms alone': alone.diskStallMs,
      'stall ms cold': cold.diskStallMs,
      'stall ms warm': warm.diskStallMs,
    },
    targets: [
      target('cold reader', 'send p99 <= 1.5 x without a reader', p99(cold) <= 1.5 * p99(alone)),
      target('valid run', 'read from disk for the whole time', isCold && cold.readMs >= measureMs),
    ],
  };
}

/** Sends enough messages for V8 to optimize the broker's path for single sends. */
async function warmUp(send: () => Promise<boolean>): Promise<void> {
  const sendMany = async (): Promise<void> => {
    for (let n = 0; n < warmUpCalls / warmUpInFlight; n += 1) await send();
  };
  await Promise.all(Array.from({ length: warmUpInFlight }, sendMany));
}
