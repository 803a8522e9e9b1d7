import { setImmediate as nextTurn } from 'node:timers/promises';
import { HistoryRecorder, type RecorderDeps } from '../../src/broker/time-series/recorder.ts';
import { mergeHistory } from '../../src/client/admin/merge-history.ts';
import { allRights } from '../../src/gateway/access/rights.ts';
import { DurationHistogram } from '../../src/metrics/duration-histogram.ts';
import { SendTimes } from '../../src/metrics/send-times.ts';
import { historyMs, historyStepMs, type History, type HistoryQuery } from '../../src/model/history.ts';
import { systemClock } from '../../src/runtime/clock.ts';

/** A history recorder whose samples the caller triggers, for tests and benchmarks. */
export class SteppedRecorder implements Disposable {
  readonly recorder: HistoryRecorder;
  readonly sendTimes = new SendTimes();
  readonly syncTimes = new DurationHistogram();
  source: ReturnType<RecorderDeps['source']> = 'follower';
  nowMs = 1_000_000;
  #due: (() => void) | undefined;

  constructor(store: RecorderDeps['store']) {
    const after = (_ms: number, run: () => void): Disposable => {
      this.#due = run;
      return { [Symbol.dispose]: () => undefined };
    };
    this.recorder = new HistoryRecorder({
      broker: 'broker-0',
      store,
      clock: { ...systemClock, after, wallMs: () => this.nowMs, monotonicMs: () => this.nowMs },
      view: () => ({ clusterName: 'c', groups: [] }),
      onViewChange: () => () => undefined,
      sendTimes: this.sendTimes,
      syncTimes: () => this.syncTimes,
      replicationLag: () => undefined,
      source: () => this.source,
      // A failed sample is otherwise only a warning.
      logger: {
        warn({ err }) {
          throw err;
        },
        error: () => undefined,
      },
      onFatal(error) {
        throw error;
      },
    });
  }

  /** Advances the time, takes a sample, and waits until the recorder has scheduled the next one. */
  async sample(elapsedMs = historyStepMs): Promise<void> {
    const run = this.#due;
    this.nowMs += elapsedMs;
    run?.();
    while (this.#due === run) await nextTurn();
  }

  history(query: HistoryQuery = {}, rights = allRights): History {
    const part = this.recorder.read(query, rights);
    const period = {
      lastStep: part.lastStep,
      sinceMs: query.sinceMs ?? historyMs,
      unrelated: new Set<string>(),
    };
    return { ...mergeHistory([part], period), missing: [] };
  }

  [Symbol.dispose](): void {
    this.recorder[Symbol.dispose]();
  }
}
