import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ExecutionContext } from 'ava';
import { splitAddress } from '../../../src/net/address.ts';
import { within } from '../../support/wait.ts';

export type Headers = Readonly<Record<string, string | number | undefined>>;

/** A server's frame: its headers, still escaped, together with its command and its body in Latin-1. */
export interface Received extends Readonly<Record<string, string>> {
  readonly command: string;
  readonly body: string;
}

export function frame(command: string, headers: Headers = {}, body = ''): string {
  const lines = Object.entries(headers).map(([name, value]) =>
    value === undefined ? '' : `${name}:${value}\n`,
  );
  return `${command}\n${lines.join('')}\n${body}\0`;
}

/** Parses complete frames without using the product's code, and returns them with the remaining text and the length that it must exceed. */
export function parseFrames(text: string): [frames: Received[], rest: string, end: number] {
  const frames: Received[] = [];
  for (let rest = text.trimStart(); ;) {
    const headEnd = rest.indexOf('\n\n');
    const [command = '', ...lines] = rest.slice(0, headEnd).split('\n');
    const pairs = lines.map(
      (line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)] as const,
    );
    const headers = Object.fromEntries(pairs.reverse());
    const end = headEnd + 2 + Number(headers['content-length'] ?? 0);
    if (headEnd === -1 || end >= rest.length) return [frames, rest, headEnd === -1 ? 0 : end];
    if (rest[end] !== '\0') throw new Error(`${command} does not end with NUL`);
    frames.push({ ...headers, command, body: rest.slice(headEnd + 2, end) });
    rest = rest.slice(end + 1).trimStart();
  }
}

const waitMs = 60_000;

/** A minimal STOMP client. It writes and reads Latin-1, so that tests control every byte. */
export class StompClient {
  readonly stream: Duplex;
  /** The frames that no call has returned yet. */
  readonly frames: Received[] = [];
  #rest = '';
  #end = 0;

  constructor(t: ExecutionContext, to: string | Duplex) {
    this.stream = typeof to === 'string' ? connect(splitAddress(to)).setNoDelay() : to;
    t.teardown(() => void this.stream.destroy());
    this.stream
      .on('error', () => undefined)
      .on('data', (chunk: Buffer) => {
        this.#rest += chunk.toString('latin1');
        if (this.#rest.length <= this.#end) return;
        const [frames, rest, end] = parseFrames(this.#rest);
        this.frames.push(...frames);
        [this.#rest, this.#end] = [rest, end];
      });
  }

  static async connect(
    t: ExecutionContext,
    to: string | Duplex,
    headers: Headers = {},
  ): Promise<StompClient> {
    const client = new StompClient(t, to).send('CONNECT', { 'accept-version': '1.2', ...headers });
    await client.next('CONNECTED');
    return client;
  }

  send(command: string, headers: Headers = {}, body = ''): this {
    this.stream.write(Buffer.from(frame(command, headers, body), 'latin1'));
    return this;
  }

  /** Sends a frame, and waits for its receipt. */
  async request(command: string, headers: Headers = {}, body = ''): Promise<void> {
    await this.send(command, { receipt: 'r', ...headers }, body).next('RECEIPT');
  }

  async next(command = 'MESSAGE'): Promise<Received> {
    const find = (): Received | undefined => this.frames.find((one) => one.command === command);
    await within(waitMs, () => find() !== undefined || this.stream.destroyed, `${command} arrives`);
    const found = find();
    if (found === undefined) throw new Error(`closed before ${command}: ${JSON.stringify(this.frames)}`);
    this.frames.splice(this.frames.indexOf(found), 1);
    return found;
  }

  async bodies(count: number): Promise<readonly string[]> {
    const bodies: string[] = [];
    while (bodies.length < count) bodies.push((await this.next()).body);
    return bodies;
  }
}
