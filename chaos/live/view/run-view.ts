import { count } from '../../../src/cli/shared/table.ts';
import type { HistoryEvent } from '../../history/events.ts';
import { families } from '../../history/families.ts';
import { RunProgress } from './progress.ts';

const redrawMs = 500;
/** Number of redraws over which the acknowledgement rate is averaged. */
const rateWindow = 6;
const nameWidth = 11;

const phaseTexts: Readonly<Record<string, string>> = {
  heal: 'faults ended; waiting until every message is received',
  drain: 'reading every replica and its files',
  end: 'checking the history',
};

/** An output stream such as `process.stdout`. */
interface Screen {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/**
 * Shows a run's progress. On a terminal, status lines are redrawn at the bottom while log lines scroll above them. Otherwise, a
 * progress line is logged every 15 s.
 */
export class RunView implements Disposable {
  /** Whether the status includes the harness's own messages, which a user could mistake for an application's. */
  showsMessages = true;
  readonly #screen: Screen;
  readonly #durationMs: number;
  readonly #isLive: boolean;
  readonly #progress = new RunProgress();
  readonly #timer: NodeJS.Timeout;
  readonly #counts: { readonly at: number; readonly acknowledged: number }[] = [];
  /** Number of status lines that the next output overwrites. */
  #drawn = 0;

  /**
   * @param durationMs duration of the load and faults
   * @param progressMs interval between progress lines if the output is not a terminal
   */
  constructor(screen: Screen, durationMs: number, progressMs = 15_000) {
    this.#screen = screen;
    this.#durationMs = durationMs;
    this.#isLive = screen.isTTY === true && process.env['TERM'] !== 'dumb';
    this.#timer = setInterval(() => this.#renew(), this.#isLive ? redrawMs : progressMs).unref();
  }

  /** Processes a history event. */
  see(event: HistoryEvent): void {
    this.#progress.see(event);
    // Take a sample, so that the rate is measured from the start of the phase.
    if (event.f === 'phase') this.#count();
  }

  /** Prints a permanent line above the status. */
  line(text: string): void {
    this.#replace([text], this.#drawn > 0 ? this.#status() : []);
  }

  /** Removes the status lines and stops redrawing. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#replace([], []);
  }

  #renew(): void {
    this.#count();
    if (this.#isLive) this.#replace([], this.#status());
    else if (this.#progress.phase !== undefined) {
      const parts = this.#status().map(([name, text]) => `${name}: ${text}`);
      this.line(`progress  ${parts.join('; ')}`);
    }
  }

  #count(): void {
    this.#counts.push({ at: performance.now(), acknowledged: this.#progress.acknowledged });
    if (this.#counts.length > (this.#isLive ? rateWindow : 2)) this.#counts.shift();
  }

  #replace(lines: readonly string[], below: readonly (readonly [string, string])[]): void {
    const clear = this.#drawn > 0 ? `\u001B[${this.#drawn}A\u001B[J` : '';
    const { columns = 0 } = this.#screen;
    const width = (columns > 0 ? columns : 80) - 1;
    const status = below.map(([name, text]) => `  ${name.padEnd(nameWidth)}${text}`.slice(0, width));
    this.#drawn = below.length;
    const text = [...lines, ...status].map((line) => `${line}\n`).join('');
    if (clear + text !== '') this.#screen.write(clear + text);
  }

  /** Returns the label and text of each status line. */
  #status(): [string, string][] {
    const { phase, leadership } = this.#progress;
    if (phase === undefined) return [['starting', 'the cluster']];
    const { term, leader = 'none' } = leadership ?? {};
    const messages: [string, string][] = this.showsMessages ? [['messages', this.#sends()]] : [];
    return [
      ['run', phaseTexts[phase] ?? this.#timeLeft()],
      ['leader', term === undefined ? 'no replica has responded yet' : `${leader}, term ${term}`],
      ...messages,
      ...this.#faults(),
    ];
  }

  #timeLeft(): string {
    const elapsedMs = performance.now() - (this.#progress.loadedAt ?? 0);
    return `${clock(Math.max(0, this.#durationMs - elapsedMs))} left of ${clock(this.#durationMs)}`;
  }

  #sends(): string {
    const { acknowledged, open, unknown } = this.#progress;
    const [first, last] = [this.#counts[0], this.#counts.at(-1)];
    const passedMs = (last?.at ?? 0) - (first?.at ?? 0);
    const more = (last?.acknowledged ?? 0) - (first?.acknowledged ?? 0);
    const rate = passedMs > 0 ? Math.round((more * 1000) / passedMs) : 0;
    return `${count(acknowledged)} acknowledged, ${count(rate)}/s, ${count(open)} open, ${count(unknown)} unknown`;
  }

  #faults(): [string, string][] {
    const { faults, active } = this.#progress;
    const now = active.map(({ name, node }) => (node === undefined ? name : `${name} ${node}`));
    const done = families.flatMap((family) => {
      const counts = faults.get(family);
      return counts === undefined ? [] : [`${family} ${counts.effective}/${counts.injected}`];
    });
    return [
      ['fault', now.length === 0 ? 'none now' : now.join(', ')],
      ['effective', done.length === 0 ? 'none yet' : done.join(', ')],
    ];
  }
}

/** Formats a duration as `4:05`. */
function clock(ms: number): string {
  const seconds = Math.ceil(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}
