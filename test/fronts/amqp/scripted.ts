// A real connection over a stream in memory, whose destinations the test controls.
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { pino } from 'pino';
import { done, type Outcome, type Refusal } from '../../../src/errors/outcome.ts';
import { Connection } from '../../../src/fronts/amqp/connection/connection.ts';
import type {
  Client,
  ClientListener,
  Consumer,
  ConsumerListener,
  SendCallback,
} from '../../../src/fronts/destinations/contracts.ts';
import { ConnectionSet } from '../../../src/fronts/transport/connection-set.ts';
import { Wire } from '../../../src/fronts/transport/wire.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';
import { ProtocolMetrics } from '../../../src/metrics/protocols.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { Peer } from './peer.ts';

/** The errors that the front did not expect. */
export const internalErrors: string[] = [];
const logger = pino({ level: 'error' }, { write: (line) => void internalErrors.push(line) });
const gateway = new Gateway({ backend: new FakeBackend([]), logger });
const ok = Promise.resolve(done(null));

function refusingLogins(refusal: Refusal): Gateway {
  return Object.assign(new Gateway({ backend: new FakeBackend([]), logger }), {
    authenticate: () => refusal,
  });
}

export class Scripted {
  /** What the front asked the destinations to do. */
  readonly calls: string[] = [];
  readonly warnings: string[] = [];
  readonly metrics = new ProtocolMetrics();
  /** The bodies that consumers will receive. */
  backlog: Buffer[] = [];
  /** Makes all deliveries redeliveries of one message. */
  messageId: string | undefined;
  onSend = (then: SendCallback): void => then(done(null));
  nowMs = 0;
  commit: Promise<Outcome<null>> = ok;
  listener: ClientListener | undefined;
  readonly peer = new Peer({ write: (bytes: unknown) => this.stream.push(bytes) });
  readonly stream: Duplex = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, written) => {
      this.peer.receive(chunk);
      if (this.#unread === undefined) process.nextTick(written);
      else this.#unread.push(written);
    },
  });
  readonly client: Client & { isFull: boolean } = {
    isFull: false,
    wallMs: () => Date.now(),
    openProducer: () => ok,
    send: ({ name }, { body }, then) => {
      this.calls.push(`send ${name} ${body.toString()}`);
      this.onSend(then);
    },
    openConsumer: (_options, listener) => Promise.resolve(done(this.#consumer(listener))),
    begin: () =>
      done({
        commit: () => this.#record('commit').then(() => this.commit),
        rollBack: () => this.#record('rollBack'),
      }),
    createTemporary: (kind) => Promise.resolve(done({ kind, name: 'temporary' })),
    deleteTemporary: () => ok,
    findSubscription: () => Promise.resolve(done(undefined)),
    unsubscribe: () => ok,
    close: (leftovers) => this.#record(`close ${leftovers}`),
  };
  readonly wire: Wire;
  #unread: (() => void)[] | undefined;

  constructor(refusals: { login?: Refusal; connect?: Refusal } = {}) {
    const channel = { stream: this.stream, remoteAddress: 'memory', transport: 'tcp', waitedMs: 0 } as const;
    const connect = (_options: unknown, listener: ClientListener): Promise<Outcome<Client>> => {
      this.listener = listener;
      return Promise.resolve(refusals.connect ?? done(this.client));
    };
    const options = {
      gateway: refusals.login === undefined ? gateway : refusingLogins(refusals.login),
      destinations: { connect },
      brokerName: 'a',
      clock: { ...systemClock, monotonicMs: () => this.nowMs },
      metrics: this.metrics,
      warn: (_client: string, { message }: Error) => void this.warnings.push(message),
    };
    this.wire = new Wire(channel, new ConnectionSet(logger), (wire) => new Connection(wire, options));
  }

  /** Sends frames, and lets the front respond. Nothing here depends on time, so a fixed number of turns is enough. */
  async send(...frames: Buffer[]): Promise<void> {
    this.peer.send(...frames);
    for (let turn = 0; turn < 4; turn++) await setImmediate();
  }

  stopReading(): void {
    this.#unread = [];
  }

  resumeReading(): void {
    const unread = this.#unread ?? [];
    this.#unread = undefined;
    for (const written of unread) written();
  }

  #record(call: string): Promise<Outcome<null>> {
    this.calls.push(call);
    return ok;
  }

  #consumer(listener: ConsumerListener): Consumer {
    let credit = 0;
    let nextId = 0;
    const absent = {
      amqp: undefined,
      messageGroup: undefined,
      deliverAtMs: undefined,
      expiresAtMs: undefined,
    };
    const resume = (): void => {
      while (credit > 0 && this.backlog.length > 0 && !listener.isFull()) {
        const bodies = this.backlog.splice(0, Math.min(credit, 4));
        credit -= bodies.length;
        listener.deliver(
          bodies.map((body) => ({
            id: this.messageId ?? String(nextId++),
            bornMs: 1,
            attempt: 1,
            message: { body, properties: {}, ...absent },
          })),
        );
      }
    };
    return {
      resume,
      setCredit(granted) {
        credit = granted;
        resume();
      },
      drain: (then) =>
        queueMicrotask(() => {
          credit = 0;
          then();
        }),
      settle: ({ id }, settlement) =>
        void this.calls.push(`${typeof settlement === 'string' ? settlement : settlement.error} ${id}`),
      flush: () => ok,
      close: (leftovers) => this.#record(`leftovers ${leftovers}`),
    };
  }
}
