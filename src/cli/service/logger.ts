import { pino, type Logger } from 'pino';
import { LogOutput, writerOf } from './log-output.ts';
import { LogTail } from './log-tail.ts';

/**
 * Creates a logger that writes JSON lines to stdout synchronously, so that no line is lost if the process exits abruptly. A
 * blocked or closed stdout does not stop the process.
 * @param tail receives a copy of each line
 */
export function createLogger(
  level: string,
  base: Readonly<Record<string, string>>,
  tail = new LogTail(),
): Logger {
  const output = new LogOutput({
    write: writerOf(process.stdout),
    lostLine: (lost) =>
      `${JSON.stringify({
        level: pino.levels.values['warn'],
        time: Date.now(),
        ...base,
        lost,
        msg: 'log lines were dropped here because stdout was blocked',
      })}\n`,
    lastWords: writerOf(process.stderr),
  });
  process.once('exit', () => output.end());
  const write = (line: string): void => {
    tail.add(line);
    output.write(line);
  };
  const destination = { write, flushSync: () => output.flushSync() };
  return pino({ level, base }, destination);
}

/** Returns the logger for audit records. It ignores `log.level`, because the process log may hold the only copy of a record. */
export function auditLoggerOf(logger: Logger): Logger {
  return logger.child({}, { level: 'info' });
}
