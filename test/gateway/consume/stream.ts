import type { Client, Metadata, ServiceError } from '@grpc/grpc-js';
import type { ClientStream } from '../../../src/net/streams.ts';
import { consumeMethod } from '../../../src/proto/consume/method.ts';
import {
  encodeConsumeRequest,
  type ConsumeOpen,
  type ConsumeRequest,
  type Settlement,
} from '../../../src/proto/consume/requests.ts';
import {
  decodeConsumeResponse,
  type DeliveredRun,
  type Settled,
} from '../../../src/proto/consume/responses.ts';
import { errorCodeOf } from '../../../src/proto/error-trailer.ts';
import { dialLane, suite } from '../../support/lanes.ts';
import { headers } from '../harness.ts';
import { eventually } from '../wait.ts';

const plenty = { messages: 1000, bytes: 2 ** 30 };
const none = { messages: 0, bytes: 0 };

/** A consume stream and everything received on it. */
export class TestStream implements Disposable {
  readonly #stream: ClientStream;
  readonly #source: { pause(): unknown };
  readonly deliveries: DeliveredRun[] = [];
  readonly settled: Settled[] = [];
  /** Responses to settlements. */
  responseCount = 0;
  /** Empty responses, which serve as keepalives. */
  signs = 0;
  stopped = false;
  readonly batches: number[] = [];
  readonly warnings: string[] = [];
  /** The leader addresses that the server reported. */
  readonly leaders: string[] = [];
  /** The Flotilla error code with which the server ended the stream, or '' if there was no error. */
  end: string | undefined;
  #sequence = 0;

  constructor(client: Client, metadata: Metadata = headers()) {
    const { path, requestSerialize, responseDeserialize } = consumeMethod;
    if (suite.transport === 'lane') {
      const { lane, socket } = dialLane(client.getChannel().getTarget().replace(/^dns:/, ''));
      this.#stream = lane.call(path, metadata);
      this.#source = socket;
    } else
      this.#source = this.#stream = client.makeBidiStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        metadata,
      );
    this.#stream.on('data', (frame: Buffer) => this.#take(frame));
    this.#stream.on('error', (error: ServiceError) => (this.end = errorCodeOf(error) ?? String(error.code)));
    this.#stream.on('end', () => (this.end ??= ''));
  }

  /** Opens a stream for the group `workers` on `orders`, with ample credit. */
  static open(client: Client, open: Partial<ConsumeOpen> = {}, credit = plenty): TestStream {
    const stream = new TestStream(client);
    stream.send({
      open: { group: 'workers', topic: 'orders', tags: '', sql: '', leaseMs: 60_000, ...open },
      credit,
    });
    return stream;
  }

  send(request: Partial<ConsumeRequest>): void {
    this.#stream.write(encodeConsumeRequest({ credit: none, settlements: [], ...request }));
  }

  sendBytes(bytes: Buffer): void {
    this.#stream.write(bytes);
  }

  /** Settles the messages of the run (all by default) and returns the outcome. */
  async settle(
    action: Settlement['action'],
    { handle, singles }: DeliveredRun,
    change: Partial<Settlement> = {},
  ): Promise<Settled['outcome']> {
    this.#sequence += 1;
    const sequence = this.#sequence;
    const settlement = {
      sequence,
      action,
      handle,
      first: 0,
      count: singles.length,
      durationMs: 0,
      ...change,
    };
    this.send({ settlements: [settlement] });
    const findResponse = (): Settled | undefined => this.settled.find((one) => one.sequence === sequence);
    await eventually(() => findResponse() !== undefined);
    return findResponse()?.outcome ?? { kind: 'unknown', message: '' };
  }

  /** Returns the first `count` messages received, each with its run. */
  async messages(count: number): Promise<{ run: DeliveredRun; message: Buffer }[]> {
    const all = (): { run: DeliveredRun; message: Buffer }[] =>
      this.deliveries.flatMap((run) => run.singles.map(({ message }) => ({ run, message })));
    await eventually(() => all().length >= count);
    return all();
  }

  async ended(): Promise<string> {
    await eventually(() => this.end !== undefined);
    return this.end ?? '';
  }

  pause(): void {
    this.#source.pause();
  }

  halfClose(): void {
    this.#stream.end();
  }

  /** Breaks the stream as if the process had died. */
  [Symbol.dispose](): void {
    this.#stream.cancel();
  }

  #take(frame: Buffer): void {
    if (frame.length === 0) this.signs += 1;
    const {
      deliveries,
      settled,
      stopped = false,
      batch = 0,
      leader = '',
      warning,
    } = decodeConsumeResponse(frame);
    if (warning !== undefined) this.warnings.push(warning);
    if (batch > 0) this.batches.push(batch);
    if (leader !== '') this.leaders.push(leader);
    this.deliveries.push(...deliveries);
    this.settled.push(...settled);
    if (settled.length > 0) this.responseCount += 1;
    this.stopped ||= stopped;
  }
}
