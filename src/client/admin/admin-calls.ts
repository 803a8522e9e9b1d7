import { status, type Client, type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import { errorCodes, type ErrorCode } from '../../errors/codes.ts';
import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { done, refused, unknown, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { openClient } from '../../net/channel.ts';
import { cappedDeadline } from '../../net/grpc-deadline.ts';
import { plainDialer, type Dialer } from '../../net/dialer.ts';
import { ReusedClient } from '../../net/reused-client.ts';
import { relayPath, relayTargetHeader } from '../../proto/admin-relay.ts';
import { errorCodeOf } from '../../proto/error-trailer.ts';
import type { CallOptions } from '../arguments/options.ts';
import { offAbort, onAbort, sleep, unlessAborted } from '../../net/aborts.ts';
import { explainRefusal } from '../wire/credentials/reauthentication.ts';
import { keepalive, LinkWatch } from '../wire/link-watch.ts';
import { headStartMs, Relays, type Link } from './relays.ts';
import type { RetryKind } from './retry-kinds.ts';
import type { ChangeId } from '../../model/change-ids.ts';
import { writeChangeId } from '../../proto/change-headers.ts';
import type { ChangeAttempts } from './change-attempts.ts';

export interface AdminClientOptions {
  /** The client addresses of brokers or NameServers, which are tried in turn. */
  readonly addresses: readonly string[];
  /**
   * The number of addresses at the end of `addresses` that are only fallbacks. A call divides its timeout among the other
   * addresses, and tries a fallback address only if time is left.
   * @default 0
   */
  readonly fallbacks?: number;
  /** Whether every call starts at the first address, instead of the address that last responded. @default false */
  readonly prefersFirst?: boolean;
  /**
   * The addresses of servers that relay a call if the client cannot connect to the broker itself, typically the addresses that the
   * user configured. Each entry of `addresses` must then be a broker's client address as the cluster status reports it.
   */
  readonly relays?: readonly string[] | undefined;
  /** Reports the address of the server that has relayed a call. */
  readonly onRelay?: (address: string) => void;
  /** The timeout for one call, across all addresses. @default 10000 */
  readonly timeoutMs?: number | undefined;
  /** Aborts this client's calls, as described for `CallOptions.signal`. */
  readonly signal?: AbortSignal | undefined;
  /** Provides the TLS settings and signs the requests. @default plaintext, unsigned */
  readonly dialer?: Dialer;
  /**
   * Whether to retry until the timeout, so that a call survives restarts and elections. If false, each address is tried at most
   * twice.
   * @default false
   */
  readonly persistent?: boolean;
  /**
   * Reports that a call has failed at every address and is about to try all addresses again. `reason` is the last error message.
   * This callback runs at most once per call, and only if `persistent` is set.
   */
  readonly onSilence?: (reason: string) => void;
}

/**
 * If the retry of a change fails with the error code `provenBy`, such as TOPIC_NOT_FOUND for a deletion, an earlier attempt must
 * have made the change. The call then succeeds and returns `value`.
 */
export interface ProofOfChange<Res> {
  readonly provenBy: ErrorCode;
  readonly value: Res;
}

interface Call<Res> {
  readonly method: MethodDefinition<Buffer, Res>;
  readonly request: Buffer;
  readonly retryKind: RetryKind;
  readonly proof: ProofOfChange<Res> | undefined;
  /** Undefined if the call changes nothing. */
  readonly change?: ChangeAttempts | undefined;
  /** The id for the current attempt. */
  readonly changeId?: ChangeId;
}

const attemptsPerAddress = 2;
const roundPauseMs = 100;
/**
 * The timeout for connecting to one address. Without this limit, a hung server that never completes the connection would use up
 * the whole timeout of the call.
 */
const connectMaxMs = 2000;
/** A retry starts only if at least this much time is left. A shorter attempt would probably time out with an unknown outcome. */
const attemptMinMs = 250;
/**
 * How long a connection may ignore pings. The limit is higher than for other calls, because some admin calls cannot be retried, but it leaves
 * time for a retry within the default timeout.
 */
const silentSecondsMax = 5;

interface Connections {
  readonly clients: readonly ReusedClient[];
  readonly relays: Relays | undefined;
  /** The index in `clients` of the gRPC client that the next call tries first, which is usually the last one that responded. */
  preferred: number;
}

/** One attempt of an admin call: `at` is the index of the address to try, and `untilMs` is the attempt's deadline. */
interface Turn {
  readonly at: number;
  readonly untilMs: number;
  /** Whether this is the call's final attempt. */
  readonly isLast: boolean;
}

/** The state of a call across its attempts. */
interface Progress {
  /** The latest refusal from a server, or UNREACHABLE if no server has responded. */
  refusal: Refusal;
  /** True if an attempt was sent but got no response, so the server may have made the requested change. */
  maybeDone: boolean;
}

/**
 * Sends admin calls, trying the addresses in turn until one responds. The next call starts with the address that responded. A
 * call is retried only if it is idempotent or was definitely not sent.
 */
export class AdminCalls implements Disposable {
  readonly #options: AdminClientOptions;
  readonly #connections: Connections;
  readonly #dialer: Dialer;

  /** @param connections one gRPC client for each entry of `options.addresses`, in the same order */
  constructor(options: AdminClientOptions, connections = openAll(options)) {
    this.#options = options;
    this.#dialer = options.dialer ?? plainDialer;
    this.#connections = connections;
  }

  /**
   * Returns a copy with a different signal or timeout. The copy shares this instance's connections, so it must not outlive this
   * instance.
   */
  within(limits: CallOptions): AdminCalls {
    return new AdminCalls({ ...this.#options, ...limits }, this.#connections);
  }

  /**
   * Sends the admin call, with retries, and returns the response.
   * @throws FlotillaError the server's refusal; UNREACHABLE if no server responded and nothing changed; OUTCOME_UNKNOWN if the
   * change may have been made; the signal's reason if the call was aborted without effect
   */
  async run<Res>(call: Call<Res>): Promise<Res> {
    if (this.#dialer.refresh !== undefined) await unlessAborted(this.#dialer.refresh(), this.#options.signal);
    return this.#run(call);
  }

  async #run<Res>(call: Call<Res>): Promise<Res> {
    this.#options.signal?.throwIfAborted();
    const progress: Progress = { refusal: refused('UNREACHABLE', 'the call timed out'), maybeDone: false };
    for await (const turn of this.#turns(progress)) {
      if (this.#options.signal?.aborted === true) break;
      const outcome = await this.#attempt(turn, call);
      this.#choosePreferred(turn, outcome);
      if (outcome.kind === 'done') return outcome.value;
      if (outcome.kind === 'unknown') {
        progress.maybeDone ||= call.retryKind !== 'read';
        recordRefusal(progress, refused('UNREACHABLE', outcome.message));
        if (call.retryKind === 'never') break;
      } else {
        recordRefusal(progress, outcome);
        if (isFinal(progress)) return afterRefusal(call.proof, progress);
      }
    }
    throw this.#failure(progress);
  }

  [Symbol.dispose](): void {
    for (const client of this.#connections.clients) client.close();
    this.#connections.relays?.[Symbol.dispose]();
  }

  /** A call with a short timeout may end at a silent server, so the next call must start at another one. */
  #choosePreferred({ at }: Turn, outcome: Outcome<unknown>): void {
    if (this.#options.prefersFirst === true) return;
    const connections = this.#connections;
    const isSilent =
      outcome.kind === 'unknown' || (outcome.kind === 'refused' && outcome.code === 'UNREACHABLE');
    if (outcome.kind === 'done') connections.preferred = at;
    else if (isSilent && at === connections.preferred)
      connections.preferred = (at + 1) % connections.clients.length;
  }

  async *#turns(progress: Progress): AsyncGenerator<Turn> {
    const { preferred: first, clients } = this.#connections;
    const { length } = clients;
    const { timeoutMs = 10_000, persistent = false } = this.#options;
    const roundsMax = persistent ? Infinity : attemptsPerAddress;
    const deadlineMs = Date.now() + timeoutMs;
    for (let round = 0; round < roundsMax; round += 1) {
      if (round > 0 && progress.refusal.code === 'UNSUPPORTED') return;
      if (round > 0) await this.#pause(round, progress);
      for (let turn = 0; turn < length; turn += 1) {
        const remainingMs = deadlineMs - Date.now();
        if (round + turn > 0 && remainingMs < attemptMinMs) return;
        // Divide the remaining time equally among this address and the untried addresses of this round, not counting fallbacks.
        const untilMs = Date.now() + remainingMs / (1 + this.#givenAfter(first, turn));
        const isLast = round === roundsMax - 1 && turn === length - 1;
        yield { at: (first + turn) % length, untilMs, isLast };
      }
    }
  }

  /**
   * Counts the addresses that are still untried in the current round, excluding fallback addresses. A round is one pass through
   * all addresses.
   * @param first the index of the address at which the round started
   * @param turn the number of the current attempt within the round, starting at 0
   */
  #givenAfter(first: number, turn: number): number {
    const { length } = this.#connections.clients;
    const later = Array.from({ length: length - turn - 1 }, (_, step) => (first + turn + 1 + step) % length);
    return later.filter((at) => at < length - (this.#options.fallbacks ?? 0)).length;
  }

  async #pause(round: number, { refusal }: Progress): Promise<void> {
    const { persistent = false, onSilence, signal } = this.#options;
    if (round === 1 && persistent) onSilence?.(refusal.message);
    await sleep(roundPauseMs, signal);
  }

  #failure({ refusal: { code, message }, maybeDone }: Progress): unknown {
    const { signal } = this.#options;
    if (signal?.aborted === true) {
      if (!maybeDone) return signal.reason;
      return new FlotillaError('OUTCOME_UNKNOWN', 'the call was aborted', { cause: signal.reason });
    }
    if (maybeDone) return new FlotillaError('OUTCOME_UNKNOWN', `a response was lost: ${message}`);
    if (code !== 'UNREACHABLE') return new FlotillaError(code, message);
    const all = this.#options.addresses.join(', ');
    return new FlotillaError('UNREACHABLE', `no response from ${all}; last error: ${message}`);
  }

  #attempt<Res>(turn: Turn, call: Call<Res>): Promise<Outcome<Res>> {
    return (
      call.change?.attempt((changeId) => this.#try(turn, { ...call, changeId })) ?? this.#try(turn, call)
    );
  }

  async #try<Res>({ at, untilMs, isLast }: Turn, call: Call<Res>): Promise<Outcome<Res>> {
    const { clients, relays } = this.#connections;
    const client = clients[at];
    assert(client !== undefined, `no address ${at}`);
    const address = this.#options.addresses[at] ?? '';
    // A fallback address may be unreachable from this network, so it gets little time. Its connection attempt continues in the
    // background, and the next round uses the result.
    const isFallback = at >= clients.length - (this.#options.fallbacks ?? 0);
    const connectMs = isFallback ? headStartMs : connectMaxMs;
    const connectByMs = isLast ? untilMs : Math.min(untilMs, Date.now() + connectMs);
    let relayProblem = '';
    for await (const relay of relays?.insteadOf({ address, client }, connectByMs) ?? []) {
      const outcome = await this.#send(relay, call, untilMs, address);
      if (outcome.kind !== 'refused' || outcome.code !== 'UNREACHABLE') {
        this.#options.onRelay?.(relay.address);
        return outcome;
      }
      relayProblem = `; relaying through ${relay.address} also failed: ${outcome.message}`;
    }
    const fault = await unlessAborted(client.problem(connectByMs), this.#options.signal);
    if (fault !== undefined) return refused('UNREACHABLE', `${address}: ${fault}${relayProblem}`);
    return this.#send({ address, client }, call, untilMs);
  }

  /** @param target the address of the broker to which the server should relay the call, or undefined for a direct call */
  async #send<Res>(
    { address, client }: Link,
    { method, request, changeId }: Call<Res>,
    untilMs: number,
    target?: string,
  ): Promise<Outcome<Res>> {
    const { signal } = this.#options;
    if (signal?.aborted === true) return refused('UNREACHABLE', 'the call was aborted');
    const headers = this.#dialer.metadata();
    if (changeId !== undefined) writeChangeId(headers, changeId);
    if (target !== undefined) headers.set(relayTargetHeader, target);
    return new Promise((resolve) => {
      const sent = client.call((current) =>
        current.makeUnaryRequest(
          target === undefined ? method.path : relayPath(method.path),
          method.requestSerialize,
          method.responseDeserialize,
          request,
          headers,
          { deadline: cappedDeadline(untilMs) },
          (error, value) => {
            offAbort(signal, cancel);
            if (target !== undefined && error?.code === status.UNIMPLEMENTED)
              resolve(refused('UNREACHABLE', 'the server runs an older release that cannot relay this call'));
            else if (error !== null) resolve(failureOf(error, target ?? address));
            else if (value !== undefined) resolve(done(value));
          },
        ),
      );
      const cancel = (): void => sent.cancel();
      onAbort(signal, cancel);
    });
  }
}

function openAll({ addresses, relays, dialer = plainDialer }: AdminClientOptions): Connections {
  assert(addresses.length > 0, 'an admin client needs an address');
  const open = (address: string): ReusedClient => new ReusedClient(() => openWatched(address, dialer));
  return { clients: addresses.map(open), relays: relays && new Relays(relays, open), preferred: 0 };
}

function openWatched(address: string, { credentials }: Dialer): Client {
  const client = openClient(address, credentials, {
    ...keepalive,
    'grpc.initial_reconnect_backoff_ms': 50,
    'grpc.max_reconnect_backoff_ms': 500,
  });
  void new LinkWatch(client, true, silentSecondsMax);
  return client;
}

function failureOf(error: ServiceError, address: string): Outcome<never> {
  const code = errorCodeOf(error);
  const message = `${address}: ${error.details}`;
  if (code === 'OUTCOME_UNKNOWN') return unknown(error.details);
  if (code !== undefined)
    return refused(code, errorCodes[code].retry === 'elsewhere' ? message : error.details);
  return error.code === status.UNIMPLEMENTED ? refused('UNSUPPORTED', message) : unknown(message);
}

/**
 * Records the error that the call will report if it fails. UNREACHABLE does not replace an earlier refusal from a server, because
 * the refusal is more informative.
 */
function recordRefusal(progress: Progress, refusal: Refusal): void {
  if (refusal.code !== 'UNREACHABLE' || progress.refusal.code === 'UNREACHABLE') progress.refusal = refusal;
}

/**
 * Returns whether the call should give up after its latest refusal. A temporary refusal such as OVERLOADED normally ends the
 * call. If an earlier response was lost, the call keeps retrying instead, to find out whether the server made the change.
 */
function isFinal({ refusal: { code }, maybeDone }: Progress): boolean {
  if (code === 'UNREACHABLE' || code === 'NO_LEADER') return false;
  // The server at another address may run a newer release that supports the call.
  if (code === 'UNSUPPORTED') return false;
  const { retry } = errorCodes[code];
  return retry !== 'elsewhere' && !(maybeDone && retry === 'yes');
}

/**
 * Decides the result of a call whose last attempt was refused:
 * - If no response was lost, throws the refusal.
 * - If a response was lost and the refusal proves that the earlier attempt made the change, returns `proof.value`.
 * - Otherwise throws OUTCOME_UNKNOWN.
 */
function afterRefusal<Res>(
  proof: ProofOfChange<Res> | undefined,
  { refusal: { code, message }, maybeDone }: Progress,
): Res {
  if (!maybeDone) throw new FlotillaError(code, explainRefusal(message));
  if (proof?.provenBy === code) return proof.value;
  throw new FlotillaError(
    'OUTCOME_UNKNOWN',
    `a response was lost, and the retry failed with ${code}: ${message}`,
  );
}
