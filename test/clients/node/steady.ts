/** The `spread` and `groups` cases of ../README.md, for clients that run on Node.js. */
import { setTimeout as sleep } from 'node:timers/promises';

export interface Sent {
  readonly topic: string;
  readonly tag: string;
  readonly body: string;
  /** Set only for messages to a FIFO topic. */
  readonly messageGroup?: string;
}

/** The client operations that the cases use. */
export interface Client {
  send(message: Sent): Promise<unknown>;
  /** Starts consuming the messages with a tag, and acknowledges each one. */
  listen(topic: string, tag: string, take: (body: string) => void): Promise<void>;
}

interface Plan {
  readonly seconds: number;
  /** The cues to print, by second. */
  readonly lines: ReadonlyMap<number, string>;
}

const plans: Readonly<Record<string, Plan>> = {
  spread: {
    seconds: 90,
    lines: new Map([
      [5, 'spread'],
      [70, 'gather'],
    ]),
  },
  groups: {
    seconds: 330,
    lines: new Map([
      [20, 'add'],
      [95, 'drain'],
      [170, 'undrain'],
      [245, 'decommission'],
    ]),
  },
};
const perSecond = 50;
/** One FIFO message is sent for every five normal messages. */
const fifoEvery = 5;
const messageGroups = 20;
/** The first sends are slow, because Node.js has not compiled the hot paths yet. */
const warmUpSeconds = 5;
const windowMs = 15_000;
const lateMs = 75_000;

/** Tracks acknowledged and received messages, each identified as `topic number`. */
class Ledger {
  readonly #missing = new Set<string>();
  readonly #received = new Set<string>();
  readonly #newest = new Map<number, number>();
  readonly errors: string[] = [];

  stored(message: string): void {
    if (!this.#received.has(message)) this.#missing.add(message);
  }
  take(message: string): void {
    this.#received.add(message);
    this.#missing.delete(message);
  }
  /** Numbers increase within a message group, so a redelivery must arrive before the group's next message. */
  takeInOrder(message: string, number: number): void {
    const messageGroup = number % messageGroups;
    const newest = this.#newest.get(messageGroup) ?? -1;
    if (number < newest) this.errors.push(`${message} came after ${newest} of its message group`);
    this.#newest.set(messageGroup, Math.max(newest, number));
    this.take(message);
  }
  get missing(): readonly string[] {
    return [...this.#missing];
  }
}

/** Records the maximum send latency in each window after a cue. Latency unrelated to the cluster change appears in all windows. */
class Pauses {
  /** The maximum latency of each window in milliseconds, by step and message kind. */
  readonly #longest = new Map<string, number[]>();
  #step = '';
  #beganMs = 0;

  begin(step: string): void {
    this.#step = step;
    this.#beganMs = performance.now();
  }
  /** Starts timing a send that is due now. Call the returned function when the send is acknowledged. */
  note(kind: string): () => void {
    const startMs = performance.now();
    const longest = this.#longest.get(`${this.#step}, ${kind}`) ?? [];
    this.#longest.set(`${this.#step}, ${kind}`, longest);
    const window = Math.floor((startMs - this.#beganMs) / windowMs);
    return () => {
      longest[window] = Math.max(longest[window] ?? 0, Math.round(performance.now() - startMs));
    };
  }
  print(): void {
    for (const [key, longest] of this.#longest)
      print(`longest sends after ${key}, each ${windowMs / 1000} s: ${longest.join(', ')} ms`);
  }
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** @throws Error if a send fails, or if a message is lost or arrives out of order */
async function steady(client: Client, name: string, tag: string, { seconds, lines }: Plan): Promise<void> {
  const ledger = new Ledger();
  const pauses = new Pauses();
  const [normal, fifo] = [`${name}-normal`, `${name}-fifo`];
  await client.listen(normal, tag, (body) => ledger.take(`normal ${body}`));
  await client.listen(fifo, tag, (body) => ledger.takeInOrder(`fifo ${body}`, Number(body)));
  const sending: Promise<void>[] = [];
  const send = async (kind: string, message: Sent, earlier?: Promise<void>): Promise<void> => {
    // Latency is measured from the scheduled send time, so a pause counts against every send that it delays.
    const end = pauses.note(kind);
    await earlier;
    try {
      await client.send(message);
      ledger.stored(`${kind} ${message.body}`);
    } catch (error) {
      ledger.errors.push(`${kind} ${message.body}: ${String(error)}`);
    }
    end();
  };
  const last = new Map<string, Promise<void>>();
  const sendInOrder = (number: number): Promise<void> => {
    const messageGroup = String(number % messageGroups);
    const message = { topic: fifo, tag, body: String(number), messageGroup };
    const sent = send('fifo', message, last.get(messageGroup));
    last.set(messageGroup, sent);
    return sent;
  };
  const startMs = performance.now();
  pauses.begin('the start');
  for (let n = 0; n < seconds * perSecond; n++) {
    const second = n / perSecond;
    const line = lines.get(second);
    if (second === warmUpSeconds) pauses.begin('the warm-up');
    if (line !== undefined) {
      pauses.begin(line);
      print(line);
    }
    sending.push(send('normal', { topic: normal, tag, body: String(n) }));
    if (n % fifoEvery === 0) sending.push(sendInOrder(n / fifoEvery));
    await sleep(Math.max(0, startMs + ((n + 1) * 1000) / perSecond - performance.now()));
  }
  await Promise.all(sending);
  pauses.print();
  const deadline = performance.now() + lateMs;
  while (ledger.missing.length > 0 && performance.now() < deadline) await sleep(100);
  const { errors, missing } = ledger;
  if (errors.length > 0) throw new Error(`${errors.length} errors: ${errors[0]}`);
  if (missing.length > 0) throw new Error(`acknowledged, but not delivered: ${missing.join()}`);
}

/** Runs the cases named on the command line, then exits the process. */
export async function tour(start: (endpoints: string, name: string) => Promise<Client>): Promise<never> {
  const [endpoints = '', name = '', ...chosen] = process.argv.slice(2);
  const client = await start(endpoints, name);
  let good = true;
  for (const [tag, plan] of Object.entries(plans)) {
    if (chosen.length > 0 && !chosen.includes(tag)) continue;
    try {
      await steady(client, name, tag, plan);
      print(`ok ${tag}`);
    } catch (error) {
      good = false;
      print(`failed ${tag}: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
  // The official client keeps sockets and timers open.
  return process.exit(good ? 0 : 1);
}
