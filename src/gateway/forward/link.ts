import { mapDone, refused, unknown, type Outcome } from '../../errors/outcome.ts';
import { DecodeError } from '../../bytes/bytes.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import { leaseLimits } from '../../store/consumers/lease-limits.ts';
import { heldBytes, requiredFormat, type AnyOperation } from '../operations/operation.ts';
import { combinedBytesMax, combinedSendsCode, writeCombined } from './combined-sends.ts';
import {
  formatQueryId,
  FramePacker,
  noticeCode,
  readEntries,
  readFormat,
  readOutcome,
  whoLeadsCode,
  type Entry,
  type LeaderHint,
} from './frames.ts';
import { RequestBudget } from './request-budget.ts';
import type { ForwardLimits } from './service-deps.ts';
import type { Channel, OpenedStream } from './streams.ts';

/**
 * The callback that receives a forwarded request's outcome, at most once. Withdrawing a request normally suppresses the callback.
 * The exception is a long poll (`Operation.waits`) that was already sent, whose outcome is still delivered.
 */
export type LinkReply = (outcome: Outcome<unknown>, hint: LeaderHint | undefined) => void;

interface Request {
  readonly id: number;
  /** The operation to run, or undefined for a `whoLeads` request, which asks the broker for its leader. */
  readonly operation: AnyOperation | undefined;
  readonly request: unknown;
  readonly reply: LinkReply;
  readonly bytes: number;
  sent: boolean;
}
/** Queued requests that are sent as one (see `Operation.combiner` and `asSingleSend`). Each can still be withdrawn separately. */
interface Combination {
  readonly key: string;
  readonly members: Request[];
  bytes: number;
}
interface Notice {
  readonly code: number;
  /** What the notice refers to: a request id for `cancelReceive`, and a client id for the other notices. */
  readonly subject: number | string;
}

type Queued = Request | Combination | Notice;

const idsEnd = 0xffff_ffff;
const membersMax = 1024;
const noticesMax = leaseLimits.clients;
const pingIntervalMs = 1000;
/**
 * The link treats its stream as broken after this many seconds with pending requests but no incoming data. A large frame does not
 * trigger this timeout, because it is transferred in pieces and each piece counts as data.
 */
const silentSecondsMax = 10;

/**
 * The gateway's end of the stream on which it forwards requests to one broker. All requests from one event loop turn are sent in
 * one frame. The stream opens on demand, and the next request reopens it after a failure. When the stream breaks, requests that
 * were sent end with an unknown outcome, and requests that were not sent are refused.
 */
export class ForwardLink {
  readonly #channel: Channel;
  readonly #clock: Clock;
  readonly #budget: RequestBudget;
  readonly #packer: FramePacker;
  readonly #requests = new Map<number, Request>();
  /** The requests and notices that have not been sent yet, oldest first. */
  #queue: Queued[] = [];
  /** The queued combinations that later requests can join, by key. */
  readonly #joinable = new Map<string, Combination>();
  #notices = 0;
  #lastId = 0;
  #stream: OpenedStream | undefined;
  /** Whether the peer has confirmed that it is reading the stream. */
  #open = false;
  #blocked = false;
  /** The newest data format that the leader's version supports. */
  #format: number = dataFormats.first;
  #flushScheduled = false;
  #closed = false;
  #watch: Scheduled | undefined;
  /**
   * The number of seconds since data last arrived on the stream. The link counts timer ticks instead of reading a clock, so that
   * time during which this process was suspended does not count.
   */
  #silentSeconds = 0;

  /** The link takes ownership of `channel`, and closes it in `close`. */
  constructor(channel: Channel, options: { group: string; limits: ForwardLimits; clock: Clock }) {
    this.#channel = channel;
    this.#clock = options.clock;
    this.#budget = new RequestBudget(options.limits);
    this.#packer = new FramePacker(options.group);
  }

  get pending(): number {
    return this.#requests.size;
  }

  /** False if a ping has had no response for a second. */
  get isResponsive(): boolean {
    return this.#silentSeconds <= 1;
  }

  /** Queues a request and returns its id for `withdraw`. `reply` may be called before this method returns. */
  request(operation: AnyOperation | undefined, request: unknown, reply: LinkReply): number {
    const bytes = operation === undefined ? 0 : heldBytes(operation, request);
    const id = this.#nextId();
    const filed: Request = { id, operation, request, reply, bytes, sent: false };
    if (this.#closed) reply(refused('UNREACHABLE', 'the stream to the leader is closed'), undefined);
    else if (!this.#budget.hasRoom(filed))
      reply(refused('OVERLOADED', 'too many requests are waiting for the leader; retry later'), undefined);
    else {
      this.#file(filed);
      this.#enqueueRequest(filed);
    }
    return id;
  }

  /**
   * Withdraws a request, and returns true if the request definitely never left this process. If the request is a long poll
   * (`Operation.waits`) that was already sent, the link cancels it but still waits for the response. The response may contain
   * messages that were leased just before the cancellation, which the gateway then gives back.
   */
  withdraw(id: number): boolean {
    const request = this.#requests.get(id);
    if (request === undefined) return true;
    if (request.sent && request.operation?.waits === true)
      this.#enqueue({ code: noticeCode.cancelReceive, subject: id });
    else this.#forget(request);
    return !request.sent;
  }

  /**
   * Sends a one-way notice that a client is alive or gone. The notice is dropped if the stream is down or too many notices are
   * queued.
   */
  notify(code: number, clientId: string): void {
    if (this.#closed || this.#notices >= noticesMax) return;
    this.#enqueue({ code, subject: clientId });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stream?.cancel();
    this.#break('the gateway closed the stream');
    this.#channel.close();
  }

  #nextId(): number {
    do this.#lastId = this.#lastId === idsEnd ? 1 : this.#lastId + 1;
    while (this.#requests.has(this.#lastId));
    return this.#lastId;
  }

  /** A combination keeps the place of its first member, so no request waits longer or is overtaken because it was combined. */
  #enqueueRequest(filed: Request): void {
    const { operation, bytes } = filed;
    const key = keyOf(filed);
    if (key === undefined) {
      if (this.#joinable.size > 0 && isBarrier(operation)) this.#joinable.clear();
      this.#enqueue(filed);
      return;
    }
    const open = this.#joinable.get(key);
    if (open !== undefined && mayJoin(open, filed)) {
      open.members.push(filed);
      open.bytes += bytes;
    } else {
      const combination = { key, members: [filed], bytes };
      this.#joinable.set(key, combination);
      this.#enqueue(combination);
    }
  }

  #enqueue(item: Queued): void {
    if ('code' in item) this.#notices += 1;
    this.#queue.push(item);
    if (this.#stream === undefined && !this.#closed) this.#connect();
    this.#schedule();
  }

  #connect(): void {
    this.#silentSeconds = 0;
    this.#watch = this.#clock.every(pingIntervalMs, () => this.#checkLiveness());
    this.#stream = this.#channel.open({
      opened: (format) => (format > dataFormats.first ? this.#onOpen(format) : this.#queryFormat()),
      moved: () => {
        this.#silentSeconds = 0;
      },
      frame: (message) => this.#onFrame(message),
      drained: () => {
        this.#blocked = false;
        this.#schedule();
      },
      ended: (reason) => this.#break(reason),
    });
  }

  #onOpen(format: number): void {
    this.#format = format;
    this.#open = true;
    this.#schedule();
  }

  /**
   * Asks the leader for its newest data format, when the stream's response headers imply format 1. Headers have no checksum and
   * may be corrupt, so the link confirms the format in a checksummed frame. If the link wrongly assumed format 1, it would retry
   * a pack as single messages, and the leader would not recognize them as duplicates.
   */
  #queryFormat(): void {
    this.#packer.end(this.#packer.begin(whoLeadsCode, formatQueryId));
    this.#send();
  }

  /**
   * Detects a stream that is open but stalled, for example because of corrupted data. Runs every second. While requests are
   * pending, it sends a `whoLeads` request as a ping, to which a running broker responds immediately.
   */
  #checkLiveness(): void {
    if (this.#requests.size === 0) return;
    this.#silentSeconds++;
    if (this.#silentSeconds <= silentSecondsMax) {
      this.request(undefined, undefined, () => undefined);
      return;
    }
    this.#stream?.cancel();
    this.#break(`the leader has not responded for ${silentSecondsMax} s`);
  }

  #schedule(): void {
    if (this.#flushScheduled || !this.#open || this.#blocked || this.#queue.length === 0) return;
    this.#flushScheduled = true;
    this.#clock.soon(() => {
      this.#flushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    let taken = 0;
    for (const item of this.#queue) {
      if (!this.#open || this.#blocked) break;
      taken += 1;
      if ('members' in item) this.#packCombination(item);
      else this.#pack(item);
      if (this.#packer.full) this.#send();
    }
    this.#queue.splice(0, taken);
    this.#send();
  }

  #packCombination(combination: Combination): void {
    if (this.#joinable.get(combination.key) === combination) this.#joinable.delete(combination.key);
    const members = combination.members.filter((member) => this.#isPending(member));
    const [first, ...others] = members;
    if (first === undefined) return;
    const { operation } = first;
    if (others.length === 0 || operation?.combiner === undefined) {
      if (!this.#packSends(operation, members)) for (const member of members) this.#pack(member);
      return;
    }
    const combined = operation.combiner.combine([first.request, ...others.map(({ request }) => request)]);
    const reply: LinkReply = (outcome, hint) =>
      members.forEach((member, index) => {
        if (!this.#isPending(member)) return;
        this.#forget(member);
        member.reply(
          mapDone(outcome, (result) => combined.resultOf(result, index)),
          hint,
        );
      });
    const whole: Request = {
      id: this.#nextId(),
      operation,
      request: combined.request,
      reply,
      bytes: 0,
      sent: false,
    };
    this.#file(whole);
    this.#pack(whole);
    for (const member of members) member.sent = whole.sent;
  }

  /** Writes several sends as one entry. Returns false if each needs its own. */
  #packSends(operation: AnyOperation | undefined, members: readonly Request[]): boolean {
    if (operation === undefined || members.length < 2 || this.#format < dataFormats.combinedSends)
      return false;
    const entry = this.#packer.begin(combinedSendsCode, 0);
    try {
      writeCombined(entry.writer, operation, members);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      // An out-of-range number must fail only its own send.
      this.#packer.drop(entry);
      return false;
    }
    this.#packer.end(entry);
    for (const member of members) member.sent = true;
    return true;
  }

  #pack(item: Request | Notice): void {
    if ('code' in item) {
      this.#notices -= 1;
      const entry = this.#packer.begin(item.code, 0);
      if (typeof item.subject === 'number') entry.writer.u32(item.subject);
      else entry.writer.string(item.subject);
      this.#packer.end(entry);
      return;
    }
    if (!this.#isPending(item)) return; // withdrawn before it was sent
    if (item.operation !== undefined && requiredFormat(item.operation, item.request) > this.#format) {
      this.#forget(item);
      item.reply(
        refused('UNSUPPORTED', 'the leader runs an older version that does not support this operation'),
        undefined,
      );
      return;
    }
    const entry = this.#packer.begin(item.operation?.code ?? whoLeadsCode, item.id);
    try {
      item.operation?.request.write(entry.writer, item.request, this.#format);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      // An out-of-range number that validation missed must fail only this request, not the whole process.
      this.#packer.drop(entry);
      this.#forget(item);
      item.reply(refused('INVALID_ARGUMENT', error.message), undefined);
      return;
    }
    item.sent = true;
    this.#packer.end(entry);
  }

  #send(): void {
    const frame = this.#packer.take();
    if (frame !== undefined && this.#stream !== undefined) this.#blocked = !this.#stream.write(frame);
  }

  #onFrame(message: Buffer): void {
    this.#silentSeconds = 0;
    try {
      readEntries(message, (group, entry) => this.#onReply(group, entry));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#stream?.cancel();
      this.#break(`malformed reply: ${error.message}`);
    }
  }

  /**
   * Passes a reply from the leader to the callback of the matching request. The reply is ignored if the request was withdrawn and
   * is no longer tracked.
   */
  #onReply(group: string, entry: Entry): void {
    if (entry.id === formatQueryId) return this.#onOpen(readFormat(entry));
    const request = this.#requests.get(entry.id);
    if (request === undefined) return;
    const { outcome, hint } = readOutcome(entry, request.operation, group);
    this.#forget(request);
    request.reply(outcome, hint);
  }

  #file(request: Request): void {
    this.#requests.set(request.id, request);
    this.#budget.add(request, 1);
  }

  #isPending(request: Request): boolean {
    return this.#requests.get(request.id) === request;
  }

  #forget(request: Request): void {
    this.#requests.delete(request.id);
    this.#budget.add(request, -1);
  }

  #break(reason: string): void {
    this.#watch?.[Symbol.dispose]();
    this.#stream = undefined;
    this.#open = false;
    this.#blocked = false;
    this.#queue = [];
    this.#joinable.clear();
    this.#notices = 0;
    this.#packer.take();
    const requests = [...this.#requests.values()];
    for (const request of requests) this.#forget(request);
    for (const { sent, reply } of requests) {
      reply(sent ? unknown(reason) : refused('UNREACHABLE', reason), undefined);
    }
  }
}

/** Requests with the same key can be combined. All sends to a topic share a key, so that they stay in order. */
function keyOf({ operation, request }: Request): string | undefined {
  if (operation === undefined) return undefined;
  const send = operation.asSingleSend?.(request);
  if (send !== undefined) return `send ${send.topic}`;
  const subject = operation.combiner?.keyOf(request);
  return subject === undefined ? undefined : `${operation.code} ${subject}`;
}

function mayJoin({ members, bytes }: Combination, { operation, bytes: more }: Request): boolean {
  if (members[0]?.operation !== operation) return false;
  return operation?.asSingleSend === undefined
    ? members.length < membersMax
    : bytes + more <= combinedBytesMax;
}

/** Whether later requests must not overtake this one by joining an earlier combination. It may concern the same lease or producer. */
function isBarrier(operation: AnyOperation | undefined): boolean {
  return operation?.route.to === 'handle' || (operation?.changes === true && operation.waits !== true);
}
