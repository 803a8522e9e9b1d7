// A client that sends single frames, for what rhea cannot send or does not show.
import type { Duplex } from 'node:stream';
import { descriptors } from '../../../src/fronts/amqp/codec/descriptors.ts';
import {
  binary,
  boolean,
  composite,
  described,
  map,
  none,
  string,
  symbol,
  ubyte,
  uint,
} from '../../../src/fronts/amqp/codec/encode.ts';
import { FrameReader } from '../../../src/fronts/amqp/codec/frame-reader.ts';
import { encodeFrame } from '../../../src/fronts/amqp/codec/frame-writer.ts';
import { mandatory, type Described } from '../../../src/fronts/amqp/codec/values.ts';
import { amqpHeader } from '../../../src/fronts/amqp/connection/handshake.ts';
import { within } from '../../support/wait.ts';

type Name = keyof typeof descriptors;

export const yes = boolean(true);
export const type = (name: Name, ...fields: Buffer[]): Buffer => composite(descriptors[name], fields);
export const frame = (name: Name, ...fields: Buffer[]): Buffer => encodeFrame(0, type(name, ...fields));
export const sasl = (name: Name, ...fields: Buffer[]): Buffer => encodeFrame(0, type(name, ...fields), 1);
export const plain = (response: string): Buffer =>
  sasl('saslInit', symbol('PLAIN'), binary(Buffer.from(response)));
export const value = (encoded: Buffer): Buffer => described(descriptors.amqpValue, encoded);
export const text = (body: string): Buffer => value(string(body));
/** A connection numbers its transactions from 1. */
const transactionId = (id: number): Buffer => binary(Buffer.from(String(id)));
export const enlisted = (id: number, outcome = none): Buffer =>
  type('transactionalState', transactionId(id), outcome);
export const declare = value(type('declare'));
export const discharge = (id: number, fail = false): Buffer =>
  value(type('discharge', transactionId(id), boolean(fail)));

/** Opens a connection and a session on channel 0. */
export function opening({ frameBytes = 65_536, window = 1_000_000, idleMs = 0, product = '' } = {}): Buffer {
  const properties =
    product === '' ? [] : [none, none, none, none, map([[symbol('product'), string(product)]])];
  const open = frame('open', string('peer'), none, uint(frameBytes), none, uint(idleMs), ...properties);
  return Buffer.concat([amqpHeader, open, frame('begin', none, uint(0), uint(window), uint(0))]);
}

export function sender(handle: number, target = type('target', string('q'))): Buffer {
  return frame(
    'attach',
    string(`link-${handle}`),
    uint(handle),
    boolean(false),
    none,
    none,
    type('source'),
    target,
  );
}

export function receiver(handle: number, address = 'q', settleMode = 0): Buffer {
  return frame(
    'attach',
    string(`link-${handle}`),
    uint(handle),
    yes,
    ubyte(settleMode),
    none,
    type('source', string(address)),
    type('target'),
  );
}

export function flow(
  handle: number,
  credit: number,
  { count = 0, drain = false, window = 1_000_000 } = {},
): Buffer {
  return frame(
    'flow',
    uint(0),
    uint(window),
    uint(0),
    uint(0),
    uint(handle),
    uint(count),
    uint(credit),
    none,
    boolean(drain),
  );
}

export function transfer(
  handle: number,
  id: number,
  payload: Buffer,
  { settled = false, more = false, state = none, aborted = false } = {},
): Buffer {
  const fields = [
    uint(handle),
    uint(id),
    binary(Buffer.of(id)),
    uint(0),
    boolean(settled),
    boolean(more),
    none,
    state,
    none,
    boolean(aborted),
  ];
  return encodeFrame(0, Buffer.concat([type('transfer', ...fields), payload]));
}

export function disposition(first: number, last: number, state: Buffer): Buffer {
  return frame('disposition', yes, uint(first), uint(last), yes, state);
}

export class Peer {
  readonly payloads: Buffer[] = [];
  readonly headers: Buffer[] = [];
  heartbeats = 0;
  readonly #stream: Pick<Duplex, 'write'>;
  readonly #input = new FrameReader();
  readonly #frames: Described[] = [];
  #expectsHeader = true;

  constructor(stream: Pick<Duplex, 'write'>) {
    this.#stream = stream;
  }

  send(...frames: Buffer[]): void {
    this.#stream.write(Buffer.concat(frames));
  }

  receive(chunk: Buffer): void {
    this.#input.push(chunk);
    for (;;) {
      const next = this.#expectsHeader ? this.#input.protocolHeader() : this.#input.frame();
      if (next === undefined) return;
      this.#expectsHeader = false;
      if (Buffer.isBuffer(next)) this.headers.push(next);
      else if (next.body === undefined) this.heartbeats += 1;
      else {
        const fields = next.body.described();
        this.#frames.push(fields);
        if (fields.code === descriptors.transfer) this.payloads.push(next.body.rest());
        this.#expectsHeader = fields.code === descriptors.saslOutcome;
      }
    }
  }

  all(name: Name): Described[] {
    return this.#frames.filter(({ code }) => code === descriptors[name]);
  }

  /** Waits for the frame of this type with the given index. */
  async nth(name: Name, index = 0): Promise<Described> {
    await within(60_000, () => this.all(name).length > index, `${name} ${index}`);
    return mandatory(this.all(name)[index], name);
  }

  /** Waits for the broker's `close`, and returns its error condition. */
  async closed(): Promise<string | undefined> {
    return (await this.nth('close')).described(0)?.text(0);
  }

  /** Waits for a delivery's outcome, and returns `accepted`, `declared` or the condition of the rejection. */
  async outcome(id: number): Promise<string | undefined> {
    const find = (): Described | undefined =>
      this.all('disposition')
        .find((fields) => (fields.uint(1) ?? 0) <= id && id <= (fields.uint(2) ?? 0))
        ?.described(4);
    await within(60_000, () => find() !== undefined, `the outcome of delivery ${id}`);
    const state = find()?.code === descriptors.transactionalState ? find()?.described(1) : find();
    if (state?.code === descriptors.rejected) return state.described(0)?.text(0);
    return Object.entries(descriptors).find(([, code]) => code === state?.code)?.[0];
  }
}
