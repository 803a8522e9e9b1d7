import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { DecodeError, Reader, Writer } from '../../../bytes/bytes.ts';
import { skipField } from '../../../bytes/protobuf.ts';
import { keyIn, readResource, resourceField, splitKey } from '../../../model/resource-key.ts';
import { offAbort, onAbort } from '../../../net/aborts.ts';
import { Reauthentication } from '../../wire/credentials/reauthentication.ts';
import { outcomeOf, readStatus } from '../../wire/status.ts';
import type { Session } from '../../wire/session.ts';
import { telemetryMethod } from '../../wire/introduction.ts';
import { MessageFields } from '../../../model/message/decode-message.ts';
import type { Verdict } from './transactions.ts';

const commandField = { status: 0x0a, settings: 0x12, recoverOrphanedTransaction: 0x2a } as const;
const settingsField = { clientType: 0x08, publishing: 0x2a } as const;
const publishingField = { topic: 0x0a } as const;
const checkField = { message: 0x0a, transactionId: 0x12 } as const;
const topicField = 0x0a;
const producerClient = 1;
const pauseMs = 500;
const connectMs = 5000;

/** A transaction check: the cluster's request to decide whether an unfinished transaction should be committed or rolled back. */
export interface CheckRequest {
  readonly message: MessageFields;
  readonly transactionId: string;
}

/**
 * Handles the cluster's transaction checks on behalf of one `Transactions` object. `judge` decides the outcome, and `resolve`
 * sends it to the cluster. The returned promises must never reject.
 */
export interface Checker {
  judge(request: CheckRequest): Promise<Verdict>;
  resolve(request: CheckRequest, resolution: 'commit' | 'rollback'): Promise<void>;
}

/**
 * Receives the cluster's transaction checks, which are requests to decide the outcome of unfinished transactions. The client
 * registers its TRANSACTION topics on one RocketMQ Telemetry stream, and reopens that stream whenever it breaks or the
 * credentials are replaced.
 */
export class CheckStream implements Disposable {
  readonly #session: Session;
  readonly #closed = new AbortController();
  /** The handlers for transaction checks, keyed by topic (`name` or `namespace%name`). */
  readonly #checkers = new Map<string, Set<Checker>>();
  #stream: ClientDuplexStream<Buffer, Buffer> | undefined;
  #isRunning = false;
  /** Why the server has refused the credentials of the latest stream, if it has. */
  #refusal: string | undefined;

  constructor(session: Session) {
    this.#session = session;
  }

  add(topic: string, checker: Checker): void {
    const known = this.#checkers.get(topic);
    this.#checkers.set(topic, (known ?? new Set()).add(checker));
    if (known === undefined) this.#stream?.write(this.#settings());
    if (!this.#isRunning) void this.#run();
  }

  remove(topic: string, checker: Checker): void {
    const checkers = this.#checkers.get(topic);
    if (checkers?.delete(checker) !== true || checkers.size > 0) return;
    this.#checkers.delete(topic);
    this.#stream?.write(this.#settings());
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#stream?.cancel();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closed;
    this.#isRunning = true;
    const { source } = this.#session.identity;
    let reauthentication = new Reauthentication(source);
    while (!signal.aborted) {
      const replaced = source?.replaced;
      this.#refusal = undefined;
      const opened = await this.#session.cluster.stream(telemetryMethod, {
        untilMs: Date.now() + connectMs,
        signal,
      });
      const refusal = opened.kind === 'done' ? await this.#listen(opened.value.stream, replaced) : undefined;
      if (refusal === undefined) reauthentication = new Reauthentication(source);
      // The stream is reopened even if the credentials cannot be renewed now.
      else await reauthentication.shouldRetry(refusal, { untilMs: Infinity, signal }).catch(() => false);
      if (replaced?.aborted !== true)
        await sleep(pauseMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  /**
   * Registers the client's TRANSACTION topics on the stream, and handles the transaction checks that arrive. Resolves when the
   * stream has ended, with the server's message if it has refused the credentials.
   */
  #listen(
    stream: ClientDuplexStream<Buffer, Buffer>,
    replaced: AbortSignal | undefined,
  ): Promise<string | undefined> {
    return new Promise((resolve) => {
      this.#stream = stream;
      const finish = (): void => {
        this.#stream = undefined;
        stream.end();
      };
      const end = (): void => {
        if (this.#stream === stream) this.#stream = undefined;
        offAbort(replaced, finish);
        resolve(this.#refusal);
      };
      stream.on('data', (command: Buffer) => this.#onCommand(command, stream));
      stream.on('error', end);
      stream.on('end', end);
      if (this.#closed.signal.aborted) stream.cancel();
      else stream.write(this.#settings());
      if (replaced?.aborted === true) finish();
      onAbort(replaced, finish);
    });
  }

  #onCommand(bytes: Buffer, stream: ClientDuplexStream<Buffer, Buffer>): void {
    try {
      const reader = new Reader(bytes);
      while (reader.remaining > 0) {
        const tag = reader.varint();
        if (tag === commandField.recoverOrphanedTransaction) this.#onCheck(reader.sub(reader.varint()));
        else if (tag === commandField.status) this.#onStatus(reader.bytes());
        else skipField(reader, tag);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      stream.cancel();
    }
  }

  #onStatus(bytes: Buffer): void {
    const outcome = outcomeOf(readStatus(bytes));
    if (outcome.kind === 'refused' && outcome.code === 'UNAUTHORIZED') this.#refusal = outcome.message;
  }

  #onCheck(reader: Reader): void {
    let message: Buffer = Buffer.alloc(0);
    let transactionId = '';
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === checkField.message) message = reader.bytes();
      else if (tag === checkField.transactionId) transactionId = reader.string();
      else skipField(reader, tag);
    }
    const checkers = this.#checkers.get(keyIn(this.#session.namespace, topicOf(message))) ?? [];
    void respond([...checkers], { message: new MessageFields(message), transactionId });
  }

  #settings(): Buffer {
    const publishing = new Writer();
    for (const topic of this.#checkers.keys())
      publishing.varint(publishingField.topic).bytes(resourceField(splitKey(topic)));
    const settings = new Writer().varint(settingsField.clientType).varint(producerClient);
    settings.varint(settingsField.publishing).bytes(publishing.finish());
    return new Writer().varint(commandField.settings).bytes(settings.finish()).finish();
  }
}

/**
 * Responds to a transaction check by calling the `check` functions that the application has registered for the message's topic.
 * The transaction is committed if any function returns `commit`, and rolled back only if all of them return `rollback`. A single
 * `rollback` is not enough, because a `check` function may recognize only its own transactions.
 */
async function respond(checkers: readonly Checker[], request: CheckRequest): Promise<void> {
  let isUnknown = false;
  for (const checker of checkers) {
    const verdict = await checker.judge(request);
    if (verdict === 'commit') return checker.resolve(request, verdict);
    isUnknown ||= verdict === 'unknown';
  }
  if (!isUnknown) await checkers[0]?.resolve(request, 'rollback');
}

/** Reads the topic from an encoded protobuf message, and returns it as `name` or `namespace%name`. */
function topicOf(message: Buffer): string {
  const reader = new Reader(message);
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === topicField) return readResource(reader.bytes());
    skipField(reader, tag);
  }
  return '';
}
