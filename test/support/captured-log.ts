import { pino, type Logger } from 'pino';
import { within } from './wait.ts';

/** A logger whose warnings and errors a test can wait for. */
export class CapturedLog {
  readonly lines: string[] = [];
  readonly logger: Logger = pino({ level: 'warn' }, { write: (line) => void this.lines.push(line) });

  expect(pattern: RegExp): Promise<void> {
    return within(
      60_000,
      () => this.lines.some((line) => pattern.test(line)),
      () => `${pattern} in:\n${this.lines.join('')}`,
    );
  }
}
