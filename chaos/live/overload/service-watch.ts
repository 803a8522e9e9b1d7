import { setTimeout as sleep } from 'node:timers/promises';
import { resumedCalls } from '../../checks/c67-service-resumes.ts';
import type { EventDraft, HistoryWriter } from '../../history/recorder.ts';
import { allEnded, waitFor } from '../../host/wait.ts';
import type { DeployedBroker } from '../deployment/deployment.ts';
import { settleMs } from '../round.ts';
import { withTimeout } from '../workloads/clients/protocol-client.ts';
import type { Service } from './services.ts';

const intervalMs = 1000;
const retryMs = 100;
const defaultTimeoutMs = 5000;

type Call = Pick<EventDraft, 'node' | 'err'> & { readonly ms: number };

/** Calls services around one fault, at each broker in turn, and records the outcomes for C67. */
export class ServiceWatch {
  readonly #recorder: HistoryWriter;
  readonly #fault: string;
  readonly #brokers: () => readonly DeployedBroker[];

  /** @param brokers returns the brokers that are running */
  constructor(recorder: HistoryWriter, fault: string, brokers: () => readonly DeployedBroker[]) {
    this.#recorder = recorder;
    this.#fault = fault;
    this.#brokers = brokers;
  }

  /** Waits until each service works, so that the long-lived clients are connected when the fault begins. */
  async before(services: readonly Service[]): Promise<void> {
    await allEnded(
      services.map(async (service) => {
        let err: string | undefined;
        const works = async (): Promise<boolean> => {
          ({ err } = await this.#call(service, 0));
          return err === undefined;
        };
        const what = (): string => `${service.name} before ${this.#fault} (last error: ${err})`;
        await waitFor(what, works, { timeoutMs: settleMs, everyMs: retryMs });
      }),
    );
  }

  /**
   * Calls each service once per second, and waits for the last outcome.
   * @param timeoutMs the promised response time. If it is undefined, the calls may fail and are not recorded.
   */
  async during(services: readonly Service[], seconds: number, timeoutMs?: number): Promise<void> {
    await allEnded(
      services.map(async (service, index) => {
        const record = timeoutMs === undefined ? undefined : this.#series(service, 'during', timeoutMs);
        const calls = Array.from({ length: seconds }, async (_, turn) => {
          await sleep((turn + index / services.length) * intervalMs);
          const call = await this.#call(service, turn, timeoutMs);
          record?.(call);
        });
        await allEnded(calls);
      }),
    );
  }

  /** Calls each service until it has resumed, or until that is too late. */
  async after(services: readonly Service[]): Promise<void> {
    const deadline = performance.now() + settleMs;
    await allEnded(
      services.map(async (service) => {
        const record = this.#series(service, 'after', settleMs);
        for (let turn = 0, successes = 0; successes < resumedCalls; turn++) {
          const call = await this.#call(service, turn);
          record(call);
          successes = call.err === undefined ? successes + 1 : 0;
          if (successes === 0 && performance.now() > deadline) return;
          await sleep(retryMs);
        }
      }),
    );
  }

  #series({ name }: Service, kind: 'during' | 'after', limit: number): (call: Call) => void {
    const series = { p: this.#recorder.nextProcessId('s'), g: name, v: [this.#fault], kind };
    return ({ ms, ...call }) =>
      void this.#recorder.write({ ...series, ph: 'info', f: 'service-call', ...call, r: { ms, limit } });
  }

  async #call(service: Service, turn: number, timeoutMs = defaultTimeoutMs): Promise<Call> {
    const brokers = this.#brokers();
    const broker = brokers[turn % brokers.length];
    if (broker === undefined) throw new Error('no broker is running');
    const startMs = performance.now();
    const id = this.#recorder.nextProcessId('s');
    const err = await withTimeout(timeoutMs, async (signal) => {
      await service.call({ broker, signal }, id);
    }).then(() => undefined, String);
    return { node: broker.name, ms: Math.round(performance.now() - startMs), err };
  }
}
