import { once, setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { toError } from '../../../../src/errors/flotilla-error.ts';
import { graceMs, testsExpiry } from '../../../checks/c46-token-expiry.ts';
import type { HistoryEvent } from '../../../history/events.ts';
import type { DeployedBroker } from '../../deployment/deployment.ts';
import { clockSkewMs, type LocalAuth } from '../../deployment/local-auth.ts';
import type { WorkloadDeps } from '../workload.ts';
import type { Protocol } from './protocol.ts';

const sendEveryMs = 500;
/** Nothing is sent from this long before the end of a token's validity until the grace period is over, so a long poll spans it. */
const quietMs = 1000;
/** The number of requests and messages that are sent after the grace period. */
const lateSends = 3;
/** How long a probe waits for the results of its last sends. */
const lingerMs = 1000;
/** How many more tokens a probe may use after the faults, if they have interrupted every earlier one. */
const extraTokensMax = 3;
const feederLifetimeMs = 60_000;
const timeDigits = 13;

/**
 * Keeps a sender and a receiver of one protocol connected beyond the expiry of their token, and records what still succeeds (C46).
 * It then starts again with a new token at the next broker.
 */
export class ExpiryProbe {
  readonly #deps: Pick<WorkloadDeps, 'recorder' | 'brokers'>;
  readonly #auth: LocalAuth;
  readonly #protocol: Protocol;

  constructor(deps: Pick<WorkloadDeps, 'recorder' | 'brokers'>, auth: LocalAuth, protocol: Protocol) {
    this.#deps = deps;
    this.#auth = auth;
    this.#protocol = protocol;
  }

  /** Runs until `loadEnds` is aborted and an expiry has been tested. */
  async run(firstBroker: number, loadEnds: AbortSignal): Promise<void> {
    const { brokers } = this.#deps;
    let hasTested = false;
    for (
      let turn = firstBroker, extra = 0;
      !loadEnds.aborted || (!hasTested && extra++ < extraTokensMax);
      turn++
    ) {
      const broker = brokers[turn % brokers.length];
      if (broker === undefined) throw new Error('a probe needs a broker');
      if (testsExpiry(await this.#useToken(broker))) hasTested = true;
    }
  }

  /** Returns the events that it has recorded. */
  async #useToken(broker: DeployedBroker): Promise<readonly HistoryEvent[]> {
    const protocol = this.#protocol;
    const { token, expiresAtMs } = this.#auth.issue(protocol.name);
    const validUntilMs = expiresAtMs + clockSkewMs;
    const events: HistoryEvent[] = [];
    const record = (f: HistoryEvent['f'], startedMs: number, err?: string): void => {
      const fields = { g: protocol.name, node: broker.name, token: { validUntilMs, startedMs }, err };
      events.push(this.#deps.recorder.write({ p: 'harness', ph: 'info', f, ...fields }));
    };
    const closing = new AbortController();
    const { signal } = closing;
    setMaxListeners(0, signal);
    const login = { broker, signal, token };
    const unanswered = once(signal, 'abort').then(() => 'no response');
    const receiving = protocol.receive(login, (value) => {
      if (!signal.aborted) record('token-delivery', Number(value.slice(0, timeDigits)));
    });
    const senders = [
      ['token-request', protocol.sender(login)],
      [
        'token-feed',
        protocol.sender({ ...login, token: this.#auth.issue('feeder', feederLifetimeMs).token }),
      ],
    ] as const;
    const sends: Promise<void>[] = [];
    const sendAndWait = async (): Promise<void> => {
      for (const [at, [f, send]] of senders.entries()) {
        const startedMs = Date.now();
        // A value has the length of a message id, and tells its receiver when it was sent.
        const failure = send(`${startedMs}-s${at}`).then(
          () => undefined,
          (error: unknown) => toError(error).message,
        );
        sends.push(Promise.race([failure, unanswered]).then((err) => record(f, startedMs, err)));
      }
      await sleep(sendEveryMs);
    };
    while (Date.now() < validUntilMs - quietMs) await sendAndWait();
    while (Date.now() <= validUntilMs + graceMs) await sleep(validUntilMs + graceMs + 1 - Date.now());
    for (let sent = 0; sent < lateSends; sent++) await sendAndWait();
    await sleep(lingerMs);
    closing.abort();
    await Promise.all([receiving, ...sends]);
    return events;
  }
}
