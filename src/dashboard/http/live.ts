import type { ServerResponse } from 'node:http';
import { delay, type Clock } from '../../runtime/clock.ts';
import { headersOf } from './response.ts';

const watchersMax = 12;
const everyMs = 2000;
/** The interval between keepalive events. It must be shorter than the idle timeout of the admin port. */
const keepaliveMs = 10_000;

/**
 * The parts of a self-updating page, such as its title and its main content. Each part is sent as a separate server-sent event,
 * and its key is the event's name.
 */
export type LiveParts = Readonly<Record<string, string>>;

/** Streams page updates to browsers as server-sent events. */
export class LiveStreams {
  readonly #clock: Clock;
  readonly #closed = new AbortController();
  #watchers = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isFull(): boolean {
    return this.#watchers >= watchersMax;
  }

  /** Ends all streams. */
  close(): void {
    this.#closed.abort();
  }

  /**
   * Streams one page to a browser until the browser disconnects. Renders the page periodically and sends the parts that have
   * changed.
   * @param render renders the page, or returns undefined if the visitor may no longer see it
   */
  async serve(response: ServerResponse, render: () => Promise<LiveParts | undefined>): Promise<void> {
    const gone = new AbortController();
    response.on('close', () => gone.abort());
    const signal = AbortSignal.any([gone.signal, this.#closed.signal]);
    this.#watchers += 1;
    try {
      // `X-Accel-Buffering: no` stops nginx from buffering the event stream.
      response.writeHead(200, { ...headersOf('text/event-stream'), 'x-accel-buffering': 'no' });
      response.flushHeaders();
      await this.#send(response, render, signal);
    } finally {
      this.#watchers -= 1;
      response.end();
    }
  }

  async #send(
    response: ServerResponse,
    render: () => Promise<LiveParts | undefined>,
    signal: AbortSignal,
  ): Promise<void> {
    let shown: LiveParts = {};
    let sentMs = this.#clock.monotonicMs();
    while (!signal.aborted) {
      const now = response.writableNeedDrain ? shown : await render();
      if (now === undefined) {
        response.write('event: leave\ndata:\n\n');
        return;
      }
      const nowMs = this.#clock.monotonicMs();
      const events = eventsOf(now, shown);
      const isLate = nowMs - sentMs > keepaliveMs;
      if (events !== '' || isLate) {
        response.write(events === '' ? 'event: same\ndata:\n\n' : events);
        sentMs = nowMs;
      }
      shown = now;
      await delay(this.#clock, everyMs, signal);
    }
  }
}

/** Formats a server-sent event for each part of the page that differs from what the browser already shows. */
function eventsOf(now: LiveParts, shown: LiveParts): string {
  const changed = Object.entries(now).filter(([part, text]) => text !== shown[part]);
  return changed.map(([part, text]) => `event: ${part}\ndata: ${JSON.stringify(text)}\n\n`).join('');
}
