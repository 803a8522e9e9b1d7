import { randomUUID } from 'node:crypto';
import { done, unknown, type Failure, type Outcome } from '../../../errors/outcome.ts';
import type { ConsumeOpen, ConsumeRequest, Settlement } from '../../../proto/consume/requests.ts';
import type { DeliveredRun, Settled, SettledRun } from '../../../proto/consume/responses.ts';
import type { ConsumeTransport, TransportListener } from './consume-transport.ts';
import {
  acknowledgeRequest,
  changeLeaseRequest,
  messagingMethod,
  readAcknowledged,
  readChanged,
  readReceived,
  suggestsRegistration,
  receiveMax,
  receiveRequest,
  rejectRequest,
  type ReceiveCall,
} from '../messaging-calls.ts';
import { Introduction } from '../introduction.ts';
import type { AttemptLimits, ClusterConnection } from '../cluster-connection.ts';
import { readResponse } from '../status.ts';

const waitMs = 5000;
/** The extra time that the client waits for a response after the server's long poll should have ended. */
const slackMs = 3000;
/**
 * The minimum timeout of a ReceiveMessage call. RocketMQ servers refuse shorter timeouts, because they enforce a minimum
 * long-poll time.
 */
const callMinMs = 6000;
const settleMs = 5000;
const noResponse = { deliveries: [], settled: [] } as const;

/**
 * Holds the id of the current ReceiveMessage request across reconnects. If a response is lost, the client retries with the same
 * id, and the server returns the same messages.
 */
export interface ReceiveAttempt {
  id: string;
}

/** What a consumer needs in order to call ReceiveMessage: its connection, its subscription and its registration with the server. */
export interface Receiving {
  readonly cluster: ClusterConnection;
  readonly open: ConsumeOpen;
  readonly introduction: Introduction;
}

/** Calls ReceiveMessage. If the server requires registration, registers the consumer and repeats the call. */
export async function receiveMessages(
  receiving: Receiving,
  call: ReceiveCall,
  limits: AttemptLimits,
): Promise<Outcome<readonly DeliveredRun[]>> {
  const { introduction } = receiving;
  const reply = await collectMessages(receiving, call, limits);
  const outcome = readResponse(reply, readReceived);
  const isUnregistered = reply.kind === 'done' && suggestsRegistration(outcome) && !introduction.isMade;
  if (!isUnregistered) return outcome;
  const failure = await introduction.make(limits);
  return failure ?? readResponse(await collectMessages(receiving, call, limits), readReceived);
}

function collectMessages(
  { cluster, open }: Receiving,
  call: ReceiveCall,
  { untilMs, signal }: AttemptLimits,
): Promise<Outcome<readonly Buffer[]>> {
  const callMs = Math.max(callMinMs, call.waitMs + slackMs);
  const limits = { untilMs, idleMs: callMs, signal };
  return cluster.collect(messagingMethod.receive, receiveRequest(open, call), limits);
}

/**
 * Emulates the `flotilla.v1.Consume` stream for servers that lack it, using only calls that every RocketMQ 5 server supports.
 * Each received message is reported as a separate batch of one.
 */
export class ConsumeCalls implements ConsumeTransport {
  readonly #cluster: ClusterConnection;
  readonly #open: ConsumeOpen;
  readonly #introduction: Introduction;
  readonly #listener: TransportListener;
  readonly #closed = new AbortController();
  readonly #stopped = new AbortController();
  #credit = 0;
  #isReceiving = false;
  readonly #attempt: ReceiveAttempt;

  constructor(
    cluster: ClusterConnection,
    open: ConsumeOpen,
    listener: TransportListener,
    attempt: ReceiveAttempt,
  ) {
    this.#cluster = cluster;
    this.#open = open;
    this.#introduction = new Introduction(cluster, open);
    this.#listener = listener;
    this.#attempt = attempt;
    const close = (): void => {
      this.#stopped.abort();
      this.#introduction[Symbol.dispose]();
    };
    this.#closed.signal.addEventListener('abort', close, { once: true });
  }

  send({ credit, settlements, stop }: ConsumeRequest): void {
    this.#credit += credit.messages;
    if (settlements.length > 0) void this.#settle(settlements);
    if (stop === true) {
      this.#stopped.abort();
      if (!this.#isReceiving) this.#respond({ stopped: true });
    } else void this.#receive();
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
  }

  #respond(response: {
    deliveries?: readonly DeliveredRun[];
    settled?: readonly Settled[];
    stopped?: boolean;
  }): void {
    if (!this.#closed.signal.aborted) this.#listener.onResponse({ ...noResponse, ...response });
  }

  async #receive(): Promise<void> {
    const { signal } = this.#stopped;
    if (this.#isReceiving) return;
    this.#isReceiving = true;
    let failure: Failure | undefined;
    while (this.#credit > 0 && !signal.aborted && failure === undefined) {
      const batchSize = Math.min(receiveMax, this.#credit);
      const call = { batchSize, waitMs, attemptId: this.#attempt.id };
      const receiving = { cluster: this.#cluster, open: this.#open, introduction: this.#introduction };
      const outcome = await receiveMessages(receiving, call, { untilMs: Infinity, signal });
      if (outcome.kind === 'done') {
        this.#attempt.id = randomUUID();
        this.#credit -= outcome.value.length;
        if (outcome.value.length > 0) this.#respond({ deliveries: outcome.value });
      } else failure = outcome;
    }
    this.#isReceiving = false;
    if (signal.aborted) this.#respond({ stopped: true });
    else if (failure !== undefined) {
      this.#closed.abort();
      // Switch to the next address, because another server may be able to reach a leader.
      this.#cluster.turn(failure.message);
      this.#listener.onEnd(failure);
    }
  }

  async #settle(settlements: readonly Settlement[]): Promise<void> {
    const acks = settlements.filter(({ action }) => action === 'acknowledge');
    const others = settlements.filter(({ action }) => action !== 'acknowledge');
    await Promise.all([
      ...(acks.length > 0 ? [this.#acknowledge(acks)] : []),
      ...others.map(async (settlement) => {
        const outcome = await this.#change(settlement);
        this.#respond({ settled: [{ sequence: settlement.sequence, outcome }] });
      }),
    ]);
  }

  async #acknowledge(acks: readonly Settlement[]): Promise<void> {
    const request = acknowledgeRequest(
      this.#open,
      acks.map(({ handle }) => handle),
    );
    const reply = await this.#cluster.call(messagingMethod.acknowledge, request, this.#limits());
    const read = readResponse(reply, (bytes) => done(readAcknowledged(bytes, acks.length)));
    const settled = acks.map(({ sequence }, at) => {
      const outcome = read.kind === 'done' ? (read.value[at] ?? unknown('no response')) : read;
      return { sequence, outcome: settledOutcome(outcome, '') };
    });
    this.#respond({ settled });
  }

  async #change({ action, handle, durationMs }: Settlement): Promise<Outcome<SettledRun>> {
    if (action === 'check') return settledOutcome(done(null), '');
    const [method, request] =
      action === 'reject'
        ? [messagingMethod.reject, rejectRequest(this.#open, handle)]
        : [messagingMethod.changeLease, changeLeaseRequest(this.#open, handle, durationMs)];
    const outcome = readResponse(await this.#cluster.call(method, request, this.#limits()), readChanged);
    return settledOutcome(outcome, action === 'extend' && outcome.kind === 'done' ? outcome.value : '');
  }

  #limits(): AttemptLimits {
    return { untilMs: Date.now() + settleMs, signal: this.#closed.signal };
  }
}

/**
 * Converts the outcome of a RocketMQ ack, nack or lease change to the form that `flotilla.v1.Consume` uses. In that form, an
 * expired lease is not an error: the request succeeds, and lists the message in `lost`.
 */
function settledOutcome(outcome: Outcome<unknown>, handle: string): Outcome<SettledRun> {
  const handles = handle === '' ? [] : [handle];
  if (outcome.kind === 'done') return done({ lost: [], handles });
  const isLost = outcome.kind === 'refused' && outcome.code === 'RECEIPT_INVALID';
  return isLost ? done({ lost: [0, 1], handles: [] }) : outcome;
}
